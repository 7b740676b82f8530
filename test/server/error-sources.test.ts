/** The fields File, Line and Routine of errors, as PostgreSQL 15 sends them. */
import { expect, test } from 'vitest'
import { errorSource } from '../../server/pgwire/error-sources.ts'

const routine = (code: string, message: string, hasPosition = false) => {
  const source = errorSource(code, message, hasPosition)
  return source && `${source.routine} ${source.file}`
}

test.each([
  ['0A000', 'cached plan must not change result type', false, 'RevalidateCachedQuery plancache.c'],
  [
    '42804',
    'column "a" is of type integer but expression is of type text',
    true,
    'transformAssignedExpr parse_target.c',
  ],
  ['42P01', 'relation "a" does not exist', true, 'parserOpenTable parse_relation.c'],
  ['42P01', 'relation "a" does not exist', false, 'RangeVarGetRelidExtended namespace.c'],
  ['23505', 'duplicate key value violates unique constraint "a_pkey"', false, '_bt_check_unique nbtinsert.c'],
  ['42883', 'function f(integer, text) does not exist', true, 'ParseFuncOrColumn parse_func.c'],
  ['42601', 'syntax error at or near "a % b"', true, 'scanner_yyerror scan.l'],
  ['42P07', 'relation "a" already exists', false, 'heap_create_with_catalog heap.c'],
  ['42704', 'type "a" does not exist', false, 'typenameType parse_type.c'],
  ['P0001', 'anything', false, 'exec_stmt_raise pl_exec.c'],
  ['57014', 'canceling statement due to user request', false, 'ProcessInterrupts postgres.c'],
  [
    '22P05',
    'character with byte sequence 0xc3 0xa9 in encoding "UTF8" has no equivalent in encoding "WIN1251"',
    false,
    'report_untranslatable_char mbutils.c',
  ],
  ['0A000', 'input of anonymous composite types is not implemented', true, 'record_in rowtypes.c'],
] as const)('%s: %s', (code, message, hasPosition, expected) => {
  expect(routine(code, message, hasPosition)).toBe(expected)
})

test('what PostgreSQL does not say has none', () => {
  expect(routine('0A000', 'index access method "gin" is not supported')).toBeUndefined()
  expect(routine('XX000', 'internal error: column')).toBeUndefined()
})

test('RAISE is the source of its notices and errors, whatever their code', () => {
  const context = 'PL/pgSQL function f() line 2 at RAISE'
  for (const code of ['00000', '01000', 'U0001'])
    expect(errorSource(code, 'anything', false, context)?.routine).toBe('exec_stmt_raise')
  expect(errorSource('XX000', 'anything', false, `SQL function "g"\n${context}`)).toBeUndefined()
})
