/** The two rules by which `UPDATE pg_settings SET setting = …` is a SET (PostgreSQL manual, 54.24). */
import { oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { OID } from '../../types/oids.ts'
import type { RuleRow } from '../catalog.ts'

export const PG_SETTINGS = 12104

const [OLD, NEW] = [0, 1]
const TEXT_EQUALS = { operator: oid(98), function: oid(67) }
const nameIn = (relation: number): Expression => ({
  kind: 'var',
  level: 0,
  relation,
  column: 1,
  type: OID.text,
  typmod: -1,
})
const ON_UPDATE = { event: 'update', enabled: 'O', uses: [] } as const

export const SETTINGS_RULES: readonly RuleRow[] = [
  { ...ON_UPDATE, oid: oid(12109), name: 'pg_settings_n', instead: true, actions: [] },
  {
    ...ON_UPDATE,
    oid: oid(12108),
    name: 'pg_settings_u',
    instead: false,
    when: {
      kind: 'call',
      ...TEXT_EQUALS,
      args: [nameIn(NEW), nameIn(OLD)],
      display: 'operator',
      variadic: false,
      setReturning: false,
      type: OID.bool,
      typmod: -1,
    },
    actions: ['SELECT pg_catalog.set_config(old.name, new.setting, false) AS set_config'],
  },
]
