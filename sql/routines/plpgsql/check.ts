/**
 * What CREATE FUNCTION checks of a body: that it can be compiled, and that the SQL in it can be read. Tables and columns are
 * looked for when it runs, as in PostgreSQL.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { parse } from '../../parser/parser.ts'
import type { Backend } from '../../session/backend.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { checkShadowing } from './extra-checks.ts'
import { bodyOf, compileEventTrigger, compileFunction, compileTrigger, EVENT_TRIGGER } from './plpgsql.ts'
import type { Fragment } from './tree.ts'

/** Throws with a position in the body. `source`: the statement that has the body in it. */
export function checkPlpgsql(session: Backend, row: FunctionRow, source: string): void {
  const allTypes = (row.allArgTypes ?? row.argTypes).map(concrete)
  const signature = { argTypes: row.argTypes.map(concrete), returnType: concrete(row.returnType), allTypes }
  checkSql(bodyOf(session, row))
  const { shadowing } =
    row.returnType === OID.trigger
      ? compileTrigger(session, row, OID.record).compiled
      : row.returnType === EVENT_TRIGGER
        ? compileEventTrigger(session, row).compiled
        : compileFunction(session, row, signature)
  const at = source.indexOf(row.body!)
  checkShadowing(session, shadowing, at < 0 ? undefined : [...source.slice(0, at)].length)
}

const INT4RANGE = 3904
/** Any type will do for a polymorphic one. */
const ANY: Readonly<Record<number, number>> = {
  [OID.anyelement]: OID.int4,
  [OID.anynonarray]: OID.int4,
  [OID.anycompatible]: OID.int4,
  [OID.anycompatiblenonarray]: OID.int4,
  [OID.anyarray]: OID.int4Array,
  [OID.anycompatiblearray]: OID.int4Array,
  [OID.anyrange]: INT4RANGE,
  [OID.anycompatiblerange]: INT4RANGE,
}
const concrete = (type: Oid): Oid => (ANY[type] ?? type) as Oid

/** Every text of SQL in the tree, by PostgreSQL's own grammar. */
function checkSql(tree: unknown): void {
  if (typeof tree !== 'object' || tree === null) return
  if (isFragment(tree)) {
    checkFragment(tree)
    return
  }
  // FOR … IN c: whether that is a cursor is not known yet.
  const mayBeCursor = 'cursor' in tree && tree.cursor !== undefined && 'query' in tree
  for (const [name, each] of Object.entries(tree)) if (!mayBeCursor || name !== 'query') checkSql(each)
}
const isFragment = (tree: object): tree is Fragment =>
  'text' in tree && typeof tree.text === 'string' && 'at' in tree && 'kind' in tree && !('path' in tree)

const SELECT = 'SELECT '

function checkFragment({ text, at, kind }: Fragment): void {
  const before = kind === 'statement' ? '' : SELECT
  try {
    void parse(before + text)
  } catch (error) {
    if (!(error instanceof SqlError) || error.code === '54001') throw error
    const { position } = error.fields
    const inBody = position === undefined ? undefined : Math.max(1, position - before.length) + at
    throw sqlError(error.code, error.message, { ...error.fields, position: inBody })
  }
}
