/**
 * ALTER TYPE … RENAME VALUE in what the catalog keeps. Rows hold a label's oid and need nothing; the constants in defaults,
 * checks, index expressions, views, function bodies, partition bounds, and the values of columns that were added with a
 * default, hold its text: all of them get the new one, in the same transaction. So do rules and bodies that are kept as texts.
 *
 * A rename cannot see what is not committed yet, so it meets other definitions at a lock on the label: it waits for those that
 * hold the label, and one that comes after it waits and is bound again.
 *
 * Before this was so, a rename left the old text behind. Renaming the label back and forth mends such a catalog: the old name
 * is then valid again, and the second rename changes it everywhere.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { WaitPolicy } from '../../../storage/kv/kv.ts'
import type { FunctionRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { Busy } from '../../catalog/store/editor.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import { typesIn } from '../../catalog/types/parts.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { committedCatalog } from '../drop/dependency-locks.ts'
import { HOLDERS, inBound, inTree, type Remaking } from './kept-values.ts'

/** `label` is asked of every label that is found. */
export const ofLabels = (ddl: Ddl, label: (type: Oid, text: string) => string): Remaking => ({
  ddl,
  value: (type, value) => (type.kind === 'e' ? label(type.oid, value as string) : value),
})

/** Shares the locks of the labels in what has changed since `mark`. `before`: the committed catalog that the statement began with. */
export async function lockLabels(ddl: Ddl, mark: number, before: CatalogView): Promise<void> {
  for (const [type, texts] of labelsSince(ddl, mark)) {
    const earlier = before.typeRow(type)?.enumLabels ?? []
    for (const { oid, label } of ddl.editor.typeRow(type)?.enumLabels ?? [])
      if (texts === 'all' || texts.has(label)) await lockLabel(ddl, oid, 'row-share')
    const now = new Map(
      committedCatalog(ddl)
        .typeRow(type)
        ?.enumLabels?.map(({ oid, label }) => [oid, label]),
    )
    if (earlier.some(({ oid, label }) => (now.get(oid) ?? label) !== label)) throw changedMeanwhile()
  }
}

/** By their enums. A kept text tells only the types that it uses. */
function labelsSince(ddl: Ddl, mark: number): Map<Oid, Set<string> | 'all'> {
  const { editor } = ddl
  const found = new Map<Oid, Set<string> | 'all'>()
  const finding = ofLabels(ddl, (type, text) => {
    const texts = found.get(type) ?? new Set<string>()
    if (texts !== 'all') found.set(type, texts.add(text))
    return text
  })
  const changed = new Map(editor.changes.slice(mark).map((change) => [`${change.kind} ${change.oid}`, change]))
  for (const { kind, row } of changed.values()) {
    if (row === undefined || !HOLDERS.some((each) => each === kind)) continue
    inTree(finding, row)
    if (kind === 'relation') inBound(finding, row as RelationRow)
    const uses = (row as FunctionRow).uses ?? (row as RelationRow).rules?.flatMap((rule) => rule.uses) ?? []
    for (const { classOid, object } of uses)
      if (classOid === CLASS.type)
        for (const { kind, oid } of typesIn(editor, object)) if (kind === 'e') found.set(oid, 'all')
  }
  return found
}

const PG_ENUM = 3501

/** Throws Busy where it would have to wait. */
export async function lockLabel({ session }: Ddl, label: Oid, mode: 'exclusive' | 'row-share'): Promise<void> {
  const lock = (policy: WaitPolicy) =>
    session.transaction.ensure().lockTarget(`object ${session.databaseOid}:${PG_ENUM}:${label}:0`, mode, policy)
  if ((await lock('skip')) === false) throw new Busy('55P03', 'could not obtain lock on an enum label', lock)
}

/** After a wait, before the type is written back. Throws Busy, so that the statement begins anew. */
export function requireUnchanged(ddl: Ddl, type: TypeRow): void {
  if (ddl.editor.typeRow(type.oid) !== type) throw changedMeanwhile()
}

const changedMeanwhile = (): Busy =>
  new Busy('40001', 'could not serialize access due to concurrent update', () => true)

/** Steps into a gap that halving has all but used up. */
const SMALL_STEP = 1 / 64

type Label = NonNullable<TypeRow['enumLabels']>[number]

/**
 * The order of a new label between two others. Keys hold it, so labels cannot be numbered anew as PostgreSQL's are when a float4 has
 * no room. From there on it keeps close to the newer neighbour: who adds many labels in one place adds them in one direction.
 */
export function orderBetween(type: TypeRow, lower: Label, upper: Label): number {
  const middle = (lower.order + upper.order) / 2
  const share = lower.oid > upper.oid ? SMALL_STEP : 1 - SMALL_STEP
  const near = lower.order + (upper.order - lower.order) * share
  const found = [Math.fround(middle) === middle ? middle : near, middle].find(
    (order) => order > lower.order && order < upper.order,
  )
  if (found !== undefined) return found
  throw sqlError('54000', `enum "${type.name}" has no room for a label between "${lower.label}" and "${upper.label}"`, {
    hint: 'Create a new type with all the labels, and change the columns to it.',
  })
}
