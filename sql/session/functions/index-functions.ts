/** Index maintenance (manual 9.27.8). Entries are written with their rows, so no range is unsummarized and no list is pending. */

import { oid } from '../../../storage/keys/brand.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Int64, Value } from '../../types/value.ts'
import { ofSession } from './session-function.ts'

/** How many pages or ranges an index of this method has left to do. */
const backlog = (method: 'brin' | 'gin', answer: Value = 0) =>
  ofSession(({ catalog, userOid }, ...[index, block = 0]: [number, ...Int64[]]) => {
    if (block < 0 || block >= 0xffff_ffff) throw sqlError('22003', `block number out of range: ${block}`)
    const row = catalog.relation(oid(index))
    if (row === undefined) throw sqlError('42P01', `could not open relation with OID ${index}`)
    if (row.index === undefined) throw sqlError('42809', `"${row.name}" is not an index`)
    if (row.index.method !== method) throw sqlError('42809', `"${row.name}" is not a ${method.toUpperCase()} index`)
    if (!ownedBy(catalog, userOid, row.owner)) throw sqlError('42501', `must be owner of index ${row.name}`)
    return answer
  })

export const INDEX_FUNCTIONS: FunctionTable = {
  brin_summarize_new_values: backlog('brin'),
  brin_summarize_range: backlog('brin'),
  brin_desummarize_range: backlog('brin', ''),
  gin_clean_pending_list: backlog('gin'),
}
