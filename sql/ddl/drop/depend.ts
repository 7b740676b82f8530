/**
 * What goes when something is dropped. PostgreSQL's walk over pg_depend: from an object to all that need it, those that
 * are parts of another object (internal) taking the whole of it with them; dependents are listed before what they need.
 *
 *     drop table p      constraint f_a_fkey on f (normal: needs CASCADE) · index p_pkey, type p (auto, internal: go silently)
 */
import { CLASS } from '../../catalog/classes.ts'
import type { ObjectAddress } from '../../catalog/system-tables/virtual-depend.ts'
import { sqlError } from '../../types/error.ts'
import { type Ddl, describe, notice } from '../context.ts'
import { exact, type Graph, whole } from './dependency-graph.ts'

export type { ObjectAddress } from '../../catalog/system-tables/virtual-depend.ts'

export interface DropItem {
  readonly address: ObjectAddress
  /** Why it goes: named by the statement, a part or companion of something that goes, or only by CASCADE. */
  original: boolean
  silent: boolean
  /** It has a normal dependency on something that goes, even if it is a part too. */
  normal: boolean
  /** What it depends on, in the walk. */
  readonly through: ObjectAddress | undefined
}

interface Frame {
  readonly address: ObjectAddress
  readonly below: Frame | undefined
}

const covers = (a: ObjectAddress, b: ObjectAddress): boolean =>
  a.classOid === b.classOid && a.object === b.object && (a.sub === b.sub || a.sub === 0)
const onStack = (frame: Frame | undefined, address: ObjectAddress): boolean => {
  for (let f = frame; f !== undefined; f = f.below) if (covers(f.address, address)) return true
  return false
}

/** Everything that goes, dependents first. */
export function dropList(ddl: Ddl, graph: Graph, targets: readonly ObjectAddress[]): DropItem[] {
  const list: DropItem[] = []
  const listed = new Map<string, DropItem[]>()
  const itemOf = (address: ObjectAddress): DropItem | undefined =>
    listed.get(whole(address))?.find((item) => covers(item.address, address))
  const visit = (
    address: ObjectAddress,
    flags: Pick<DropItem, 'original' | 'silent' | 'normal'>,
    stack: Frame | undefined,
  ): void => {
    if (onStack(stack, address)) return
    const known = itemOf(address)
    if (known !== undefined) {
      known.original ||= flags.original
      known.silent ||= flags.silent
      known.normal ||= flags.normal && known.address.sub === address.sub
      return
    }
    // A share that is taken for itself alone would leave the whole with a hole.
    const shares = stack === undefined ? (graph.shares.get(exact(address)) ?? []) : []
    for (const owner of [...shares, ...(graph.owners.get(exact(address)) ?? [])]) {
      // An extension's script may drop what an earlier one has made.
      if (owner.classOid === CLASS.extension && owner.object === ddl.session.runningExtension) continue
      if (stack === undefined) {
        if (targets.some((target) => covers(target, owner))) return
        throw sqlError(
          '2BP01',
          `cannot drop ${describe(ddl, address.classOid, address.object, address.sub)} because ${describe(ddl, owner.classOid, owner.object, owner.sub)} requires it`,
          {
            hint: `You can drop ${describe(ddl, owner.classOid, owner.object, owner.sub)} instead.`,
          },
        )
      }
      if (onStack(stack, owner)) continue
      visit(owner, { original: false, silent: false, normal: true }, stack)
      // The whole has taken its part with it.
      const taken = itemOf(address)
      if (taken === undefined) continue
      taken.normal ||= flags.normal
      return
    }
    const frame: Frame = { address, below: stack }
    const edges = (graph.dependents.get(whole(address)) ?? []).filter(
      (edge) =>
        (address.sub === 0 || edge.to.sub === address.sub) &&
        !(edge.from.classOid === address.classOid && edge.from.object === address.object && address.sub === 0),
    )
    const sorted = [...edges].sort(
      (a, b) => b.from.object - a.from.object || a.from.classOid - b.from.classOid || a.from.sub - b.from.sub,
    )
    for (const edge of sorted)
      visit(edge.from, { original: false, silent: edge.type !== 'n', normal: edge.type === 'n' }, frame)
    if (itemOf(address) !== undefined) return
    const item = { address, ...flags, through: stack?.address }
    list.push(item)
    listed.set(whole(address), [...(listed.get(whole(address)) ?? []), item])
  }
  for (const target of targets) visit(target, { original: true, silent: false, normal: false }, undefined)
  return list
}

const REPORTED_MAX = 100

/** 2BP01 when something else would go and CASCADE was not said; else the NOTICE of what goes with it. */
export function reportDrop(
  ddl: Ddl,
  list: readonly DropItem[],
  targets: readonly ObjectAddress[],
  cascade: boolean,
): void {
  const lines: string[] = []
  const wholes = new Set(list.filter((item) => item.address.sub === 0).map((item) => whole(item.address)))
  let more = 0
  for (let i = list.length - 1; i >= 0; i--) {
    const { address, original, silent, through } = list[i]!
    if (original || silent) continue
    // A column goes with its table.
    if (address.sub !== 0 && wholes.has(whole(address))) continue
    if (lines.length >= REPORTED_MAX) {
      more++
      continue
    }
    const text = describe(ddl, address.classOid, address.object, address.sub)
    lines.push(
      cascade
        ? `drop cascades to ${text}`
        : `${text} depends on ${describe(ddl, through!.classOid, through!.object, through!.sub)}`,
    )
  }
  if (lines.length === 0) return
  const detail =
    more === 0
      ? lines.join('\n')
      : `${lines.join('\n')}\nand ${more} other object${more === 1 ? '' : 's'} (see server log for list)`
  if (!cascade) {
    const only = targets.length === 1 ? targets[0]! : undefined
    throw sqlError(
      '2BP01',
      only === undefined
        ? 'cannot drop desired object(s) because other objects depend on them'
        : `cannot drop ${describe(ddl, only.classOid, only.object, only.sub)} because other objects depend on it`,
      {
        detail,
        hint: 'Use DROP ... CASCADE to drop the dependent objects too.',
      },
    )
  }
  if (lines.length + more > 1) notice(ddl, `drop cascades to ${lines.length + more} other objects`, '00000', { detail })
  else notice(ddl, lines[0]!)
}
