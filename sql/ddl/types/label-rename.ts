/** A label gets another name, and all that holds its text follows: the catalog (enum-labels.ts), indexes, and tables that sync. */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { TypeRow } from '../../catalog/catalog.ts'
import { typesIn } from '../../catalog/types/parts.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { followedInTexts } from '../kept-texts.ts'
import { beforeRespelling, noteRespelled } from '../tables/sync-types.ts'
import { spelledIn } from '../volatility.ts'
import { lockLabel, ofLabels, requireUnchanged } from './enum-labels.ts'
import { inValue, remakeAll } from './kept-values.ts'
import { refillStale, spelledBy } from './stale-indexes.ts'

export async function changeLabel(ddl: Ddl, type: TypeRow, from: string, to: string): Promise<void> {
  const labels = type.enumLabels ?? []
  const label = labels.find((each) => each.label === from)
  if (label === undefined) throw sqlError('22023', `"${from}" is not an existing enum label`)
  if (labels.some((each) => each.label === to)) throw sqlError('42710', `enum label "${to}" already exists`)
  await lockLabel(ddl, label.oid, 'exclusive')
  await beforeRespelling(ddl, [type.oid], from)
  ddl.editor.rebase()
  requireUnchanged(ddl, type)
  const holdsIt = (of: Oid): boolean => typesIn(ddl.editor, of).some(({ oid }) => oid === type.oid)
  for (const { name, partitioning } of ddl.editor.ownAll('relation'))
    if (
      partitioning?.keys.some(({ expression }) => expression !== undefined && spelledIn(ddl, expression).some(holdsIt))
    )
      throw notSupported(`renaming a label of an enum by whose text table "${name}" is partitioned`)
  const renaming = ofLabels(ddl, (of, text) => (of === type.oid && text === from ? to : text))
  const change = (): void => {
    ddl.editor.put('type', {
      ...type,
      enumLabels: labels.map((each) => (each === label ? { firstName: from, ...each, label: to } : each)),
    })
    remakeAll(renaming)
  }
  await followedInTexts(ddl, change, (of, value) => inValue(renaming, of, value))
  await refillStale(ddl, (index) => spelledBy(ddl, index).some(holdsIt))
  await noteRespelled(ddl, [type.oid])
}
