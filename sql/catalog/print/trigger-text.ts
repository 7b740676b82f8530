/** CREATE TRIGGER as pg_get_triggerdef prints it. */
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type Relation } from '../../plan/query.ts'
import type { RelationRow, TriggerRow } from '../catalog.ts'
import { columnInfo, presentExpression } from '../descriptors/stored-query.ts'
import { type NameScope, quoteIdentifier } from '../names.ts'
import { printExpression } from './deparse-expression.ts'
import { printQuery } from './deparse-query.ts'
import { Printer } from './printer.ts'

/** A condition over OLD and NEW. */
export function triggerCondition(scope: NameScope, table: RelationRow, when: Expression, pretty: boolean): string {
  const relation = (alias: string): Relation => ({
    kind: 'table',
    oid: table.oid,
    only: false,
    alias,
    aliased: true,
    columns: table.columns.map((column) => columnInfo(column)),
    lateral: false,
  })
  const query = { ...EMPTY_QUERY, relations: [relation('old'), relation('new')] }
  const level = { kind: 'query', query, names: ['old', 'new'], prefix: true } as const
  const p = new Printer(scope, { pretty, indent: false }, [level], printQuery)
  printExpression(p, presentExpression(scope.catalog, when), false)
  return p.text
}

const TIMING = { before: 'BEFORE', after: 'AFTER', instead: 'INSTEAD OF' } as const
const WORDS = { insert: 'INSERT', delete: 'DELETE', update: 'UPDATE', truncate: 'TRUNCATE' } as const

/** `names`: as the reader needs them, with a schema or without; `from` is the table that a constraint trigger names. */
export function triggerText(
  scope: NameScope,
  table: RelationRow,
  trigger: TriggerRow,
  names: { readonly table: string; readonly function: string; readonly from: string | undefined },
  pretty: boolean,
): string {
  const columns = trigger.columns.map((column) => quoteIdentifier(table.columns[column - 1]!.name))
  const operations = trigger.operations.map((operation) =>
    operation === 'update' && columns.length > 0 ? `UPDATE OF ${columns.join(', ')}` : WORDS[operation],
  )
  const when = trigger.when === undefined ? '' : ` WHEN (${triggerCondition(scope, table, trigger.when, pretty)})`
  const args = trigger.args.map((arg) => `'${arg.replaceAll("'", "''")}'`).join(', ')
  const { constraint, oldTable, newTable } = trigger
  const deferral =
    constraint === undefined
      ? ''
      : `${names.from === undefined ? '' : ` FROM ${names.from}`}${constraint.deferrable ? '' : ' NOT'} DEFERRABLE` +
        ` INITIALLY ${constraint.initiallyDeferred ? 'DEFERRED' : 'IMMEDIATE'}`
  const transitions =
    (oldTable === undefined ? '' : ` OLD TABLE AS ${quoteIdentifier(oldTable)}`) +
    (newTable === undefined ? '' : ` NEW TABLE AS ${quoteIdentifier(newTable)}`)
  return (
    `CREATE ${constraint === undefined ? '' : 'CONSTRAINT '}TRIGGER ${quoteIdentifier(trigger.name)}` +
    ` ${TIMING[trigger.timing]} ${operations.join(' OR ')} ON ${names.table}${deferral}` +
    `${transitions === '' ? '' : ` REFERENCING${transitions}`} FOR EACH ${trigger.level.toUpperCase()}${when} EXECUTE FUNCTION ${names.function}(${args})`
  )
}
