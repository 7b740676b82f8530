/** PARTITION BY and FOR VALUES as PostgreSQL writes them back: pg_get_partkeydef, pg_class.relpartbound. */

import type { Value } from '../../types/value.ts'
import type { PartitionBound, Partitioning, PartitionKey, RangeEnd, RelationRow } from '../catalog.ts'
import type { NameScope } from '../names.ts'
import { classText, keyText, systemScope } from './deparse.ts'
import { printConst } from './deparse-expression.ts'
import { printQuery } from './deparse-query.ts'
import { Printer } from './printer.ts'

/** 'RANGE (day, lower(name))' */
export function partitioningText(scope: NameScope, table: RelationRow, pretty = false): string {
  const { strategy, keys } = table.partitioning!
  const shown = keys.map((key) => keyText(scope, table, key, pretty) + classText(scope, table, key))
  return `${strategy.toUpperCase()} (${shown.join(', ')})`
}

/** "FOR VALUES FROM (1) TO (10)", 'DEFAULT'; `keys` of the parent. */
export function boundText(scope: NameScope, bound: PartitionBound, keys: readonly PartitionKey[]): string {
  switch (bound.kind) {
    case 'default':
      return 'DEFAULT'
    case 'list':
      return `FOR VALUES IN (${bound.values.map((value) => valueText(scope, keys[0]!, value)).join(', ')})`
    case 'range':
      return `FOR VALUES FROM ${endsText(scope, keys, bound.from)} TO ${endsText(scope, keys, bound.to)}`
    case 'hash':
      return `FOR VALUES WITH (modulus ${bound.modulus}, remainder ${bound.remainder})`
  }
}

/** '(1, MINVALUE)' */
export const partitionKeyTexts = (
  catalog: NameScope['catalog'],
  { keys }: Partitioning,
  ends: readonly RangeEnd[],
): string => endsText(systemScope(catalog), keys, ends)

const INFINITE = { min: 'MINVALUE', max: 'MAXVALUE' } as const

const endsText = (scope: NameScope, keys: readonly PartitionKey[], ends: readonly RangeEnd[]): string =>
  `(${ends.map((end, i) => (typeof end === 'string' ? INFINITE[end] : valueText(scope, keys[i]!, end.value))).join(', ')})`

function valueText(scope: NameScope, { type, typmod }: PartitionKey, value: Value): string {
  const p = new Printer(scope, { pretty: false, indent: true }, [], printQuery)
  printConst(p, { kind: 'const', value, type, typmod }, 'never')
  return p.text
}
