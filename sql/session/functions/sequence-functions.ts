/**
 * nextval, currval, lastval, setval (manual 9.17). Whoever uses a sequence keeps it from being altered until his transaction
 * ends, and waits for who is altering it.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Catalog, RelationRow } from '../../catalog/catalog.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Int64 } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { ofSession } from './session-function.ts'

interface Allowed {
  readonly catalog: Catalog
  readonly version: number
  readonly userOid: Oid
  readonly rights: string
  readonly row: RelationRow
}
/** An INSERT asks the same for each of its rows. */
let lastAllowed: Allowed | undefined

/** The row; `rights`: one of these privilege letters is needed, none when it is empty (U usage, r select, w update). */
function sequence(session: Backend, relation: number, rights: string): RelationRow {
  const { catalog, userOid } = session
  const { version } = catalog
  const last = lastAllowed
  if (
    last?.version === version &&
    last.catalog === catalog &&
    last.row.oid === relation &&
    last.userOid === userOid &&
    last.rights === rights
  )
    return last.row
  const row = lookUp(session, relation, rights)
  lastAllowed = { catalog, version, userOid, rights, row }
  return row
}

function lookUp(session: Backend, relation: number, rights: string): RelationRow {
  const row = session.catalog.relation(oid(relation))
  if (row === undefined) throw sqlError('42P01', `could not open relation with OID ${relation}`)
  if (row.kind !== 'S') throw sqlError('42809', `"${row.name}" is not a sequence`)
  if (rights === '') return row
  const object = securable(session.catalog, 'sequence', row.oid)
  if (object === undefined || ![...rights].some((letter) => allows(session.catalog, session.userOid, object, letter))) {
    throw sqlError('42501', `permission denied for sequence ${row.name}`)
  }
  return row
}

/** The same, locked: the evaluation begins anew when it has waited for that. */
function used(session: Backend, relation: number, rights: string): RelationRow {
  // Another session may have given it new storage since this statement began.
  const committed = session.server.catalogs.catalog(session.databaseOid).own('relation', oid(relation))
  if (committed !== undefined && committed !== session.catalog.relation(committed.oid))
    session.transaction.refreshCatalog()
  const row = sequence(session, relation, rights)
  session.runner.lockNow(row.oid, 'row-exclusive')
  return row
}

/** A client may use the value elsewhere once it has committed, even if it has written no row. */
function lasting(session: Backend, row: RelationRow, value: Int64): Int64 {
  if (row.persistence !== 't') session.transaction.ensure().relyOnState()
  return value
}

function setval(session: Backend, relation: number, value: Int64, called: boolean): Int64 {
  const row = used(session, relation, 'w')
  if (row.persistence !== 't') session.requireSequenceWritable('setval()')
  return lasting(session, row, session.sequences.setval(row, value, called))
}

export const SEQUENCE_FUNCTIONS: FunctionTable = {
  // An identity column's default says so: it needs no privilege of its own.
  nextval_oid: ofSession((session, relation: number, identity: boolean) => {
    const row = used(session, relation, identity === true ? '' : 'Uw')
    if (row.persistence !== 't') session.requireSequenceWritable('nextval()')
    return lasting(session, row, session.sequences.nextval(row))
  }),
  currval_oid: ofSession((session, relation: number) => {
    session.passage?.beforeDrawnValue('currval()')
    return session.sequences.currval(sequence(session, relation, 'Ur'))
  }),
  lastval: ofSession((session) => {
    session.passage?.beforeDrawnValue('lastval()')
    const { sequence: last, value } = session.sequences.lastval((each) => session.catalog.relation(each) !== undefined)
    sequence(session, last, 'Ur')
    return value
  }),
  setval_oid: ofSession((session, relation: number, value: Int64) => setval(session, relation, value, true)),
  setval3_oid: ofSession((session, relation: number, value: Int64, called: boolean) =>
    setval(session, relation, value, called),
  ),
}
