/** RAISE, ASSERT and GET DIAGNOSTICS (PostgreSQL 15 manual, 43.9 and 43.5.5). */
import { type ErrorFields, type Notice, type SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { conditionCodes } from '../conditions.ts'
import { assignValue } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import type { RaiseLevel, RaiseOption } from './tree.ts'

export function compileMessage(c: Compiler, statement: StatementOf<'raise' | 'assert' | 'diagnostics'>): void {
  switch (statement.kind) {
    case 'raise':
      compileRaise(c, statement)
      break
    case 'assert':
      compileAssert(c, statement)
      break
    case 'diagnostics':
      compileDiagnostics(c, statement)
      break
  }
}

const SEVERITIES: Readonly<Record<Exclude<RaiseLevel, 'exception'>, Notice['severity']>> = {
  debug: 'DEBUG',
  log: 'LOG',
  info: 'INFO',
  notice: 'NOTICE',
  warning: 'WARNING',
}

const FIELDS: Readonly<Partial<Record<RaiseOption, keyof ErrorFields>>> = {
  detail: 'detail',
  hint: 'hint',
  column: 'column',
  constraint: 'constraint',
  datatype: 'dataType',
  table: 'table',
  schema: 'schema',
}

function compileRaise(c: Compiler, statement: StatementOf<'raise'>): void {
  const { line, level, message, condition } = statement
  c.place(line, 'at RAISE')
  if (message === undefined && condition === undefined && statement.options.length === 0) {
    c.emit(() => (frame) => {
      const error = frame.handling.at(-1)
      if (error === undefined)
        throw sqlError('0Z002', 'RAISE without parameters cannot be used outside an exception handler')
      throw error
    })
    return
  }
  const code = condition === undefined ? undefined : codeOf(condition)
  const parameters = statement.parameters.map((each) => c.text(each))
  const options = statement.options.map(({ name, value }) => ({ name, evaluate: c.text(value) }))
  const all = [...(message === undefined ? [] : ['message']), ...(condition === undefined ? [] : ['errcode'])]
  for (const { name } of options) all.push(name)
  const twice = all.find((name, i) => all.indexOf(name) < i)
  c.emit((next) => (frame) => {
    if (twice !== undefined) throw sqlError('42601', `RAISE option already specified: ${twice.toUpperCase()}`)
    const texts = parameters.map((each) => each(frame) ?? '<NULL>')
    const given = new Map<RaiseOption, string>()
    for (const { name, evaluate } of options) {
      const text = evaluate(frame)
      if (text === null) throw sqlError('22004', 'RAISE statement option cannot be null')
      given.set(name, text)
    }
    const stated = (given.has('errcode') ? codeOf(given.get('errcode')!) : code) ?? '00000'
    const state = stated === '00000' ? undefined : stated
    const words = message?.replaceAll(/%%|%/g, (sign) => (sign === '%%' ? '%' : texts.shift()!))
    const shown =
      words ?? given.get('message') ?? condition ?? given.get('errcode') ?? (level === 'exception' ? 'P0001' : stated)
    const fields: ErrorFields = Object.fromEntries(
      Object.entries(FIELDS).flatMap(([option, field]) => {
        const text = given.get(option as RaiseOption)
        return text === undefined ? [] : [[field, text]]
      }),
    )
    if (level === 'exception') throw sqlError(state ?? 'P0001', shown, fields)
    const usual = level === 'warning' ? '01000' : '00000'
    frame.session.notice({ severity: SEVERITIES[level], code: state ?? usual, message: shown, fields })
    return next
  })
}

/** A condition's name, or five characters that are a code themselves. */
function codeOf(name: string): string {
  const codes = conditionCodes(name)
  if (codes !== undefined) return codes[0]!
  if (/^[0-9A-Z]{5}$/.test(name)) return name
  throw sqlError('42704', `unrecognized exception condition "${name}"`)
}

function compileAssert(c: Compiler, { line, condition, message }: StatementOf<'assert'>): void {
  c.place(line, 'at ASSERT')
  const holds = c.isTrue(condition)
  const text = message === undefined ? undefined : c.text(message)
  c.emit((next) => (frame) => {
    if (frame.session.settings.get('plpgsql.check_asserts') === 'off' || holds(frame) === true) return next
    throw sqlError('P0004', text?.(frame) ?? 'assertion failed')
  })
}

// ── GET DIAGNOSTICS ────────────────────────────────────────────────────────────────────────────────────────────

const STACKED: Readonly<Record<string, (error: SqlError) => string | undefined>> = {
  returned_sqlstate: ({ code }) => code,
  message_text: ({ message }) => message,
  pg_exception_detail: ({ fields }) => fields.detail,
  pg_exception_hint: ({ fields }) => fields.hint,
  pg_exception_context: ({ fields }) => fields.context,
  column_name: ({ fields }) => fields.column,
  constraint_name: ({ fields }) => fields.constraint,
  pg_datatype_name: ({ fields }) => fields.dataType,
  table_name: ({ fields }) => fields.table,
  schema_name: ({ fields }) => fields.schema,
}

function compileDiagnostics(c: Compiler, { line, stacked, items }: StatementOf<'diagnostics'>): void {
  c.place(line, stacked ? 'at GET STACKED DIAGNOSTICS' : 'at GET DIAGNOSTICS')
  const all = items.map(({ target, item }) => ({ target: c.target(target), item }))
  c.emit((next) => (frame) => {
    const error = frame.handling.at(-1)
    if (stacked && error === undefined)
      throw sqlError('0Z002', 'GET STACKED DIAGNOSTICS cannot be used outside an exception handler')
    for (const { target, item } of all) {
      if (item === 'row_count') {
        assignValue(frame, target, frame.rowCount, OID.int8)
        continue
      }
      const value: Value =
        item === 'pg_context' ? frame.session.contextNow().join('\n') : (STACKED[item]!(error!) ?? '')
      assignValue(frame, target, value, OID.text)
    }
    return next
  })
}
