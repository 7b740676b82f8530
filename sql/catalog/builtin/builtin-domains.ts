/**
 * information_schema's five domains and earthdistance's one, with their rules as bound expressions: column 1 of relation 0 stands for VALUE.
 * (Their names are PostgreSQL's; the data files hold the rules as text, which nothing below the binder can read.)
 */

import { oid } from '../../../storage/keys/brand.ts'
import { comparison, functionCall } from '../../plan/calls.ts'
import type { Expression } from '../../plan/expression.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, Figure, type Value } from '../../types/value.ts'
import type { TypeRow } from '../catalog.ts'

type Domain = NonNullable<TypeRow['domain']>

const check = (name: string, number: number, expression: Expression): Domain => ({
  checks: [{ oid: oid(number), name, check: expression, validated: true }],
})

const INT4_GE = { oid: oid(525), function: oid(150) }
const TEXT_EQ = { operator: oid(98), function: oid(67) }
const C_COLLATION = oid(950)

const CUBE = oid(15220)
const FUNCTION = {
  isPoint: 15252,
  dimensions: 15243,
  distance: 15240,
  int4le: 149,
  float8lt: 295,
  minus: 219,
  abs: 221,
}
const place: Expression = { kind: 'var', level: 0, relation: 0, column: 1, type: CUBE, typmod: -1 }
const constant = (type: Expression['type'], value: Value): Expression => ({ kind: 'const', value, type, typmod: -1 })
const call = (name: keyof typeof FUNCTION, type: Expression['type'], ...args: Expression[]): Expression =>
  functionCall(oid(FUNCTION[name]), type, ...args)
const radius = call('distance', OID.float8, place, constant(CUBE, new Figure('cube', [0, 0])))
const altitude = call('abs', OID.float8, call('minus', OID.float8, radius, constant(OID.float8, 6_378_168)))

const DOMAINS: Readonly<Record<string, Domain>> = {
  cardinal_number: check(
    'cardinal_number_domain_check',
    13222,
    comparison(INT4_GE, { ...place, type: OID.int4 }, constant(OID.int4, 0)),
  ),
  yes_or_no: check('yes_or_no_check', 13235, {
    kind: 'any-array',
    function: TEXT_EQ.function,
    operator: TEXT_EQ.operator,
    all: false,
    left: {
      kind: 'relabel',
      arg: { kind: 'var', level: 0, relation: 0, column: 1, type: OID.varchar, typmod: 7, collation: C_COLLATION },
      display: 'cast',
      type: OID.text,
      typmod: -1,
    },
    right: { kind: 'const', value: ArrayValue.of(['YES', 'NO']), type: OID.textArray, typmod: -1 },
    type: OID.bool,
    typmod: -1,
  }),
  earth: {
    checks: [
      check('not_3d', 15320, call('int4le', OID.bool, call('dimensions', OID.int4, place), constant(OID.int4, 3))),
      check('not_point', 15321, call('isPoint', OID.bool, place)),
      check('on_surface', 15322, call('float8lt', OID.bool, altitude, constant(OID.float8, 6.378168))),
    ].flatMap(({ checks }) => checks),
  },
  time_stamp: {
    default: { kind: 'sql-value', op: 'current_timestamp', type: OID.timestamptz, typmod: 2 },
    checks: [],
  },
}

export const builtinDomain = (name: string): Domain => DOMAINS[name] ?? { checks: [] }
