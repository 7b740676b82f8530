/**
 * What a plan or a compiled function rests on: the descriptors that were looked at, who was looking and how, and the sizes of its
 * tables. While those stay, a change of the catalog (another session's temporary table, say) is no reason to make it anew.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { StatementHost } from './statement.ts'

export interface Grounded<T> {
  readonly made: T
  /** Whether it would come out the same for the session as it is now. */
  readonly holds: (host: StatementHost) => boolean
}

/** A table may grow or shrink by this factor. Smaller ones count as having `rowsMin`. */
const SIZE = { factor: 2, rowsMin: 50 }

const circumstances = ({ context, searchPath, tempNamespace, settings }: StatementHost): string =>
  `${context.userOid} ${searchPath.join()} ${tempNamespace} ${settings.epoch} ${settings.planning}`

const sizeOf = ({ sizes }: StatementHost, table: Oid): number => Math.max(SIZE.rowsMin, sizes.rows(table))

/** `tablesOf`: those whose sizes matter. */
export function grounded<T>(host: StatementHost, make: () => T, tablesOf?: (made: T) => readonly Oid[]): Grounded<T> {
  const before = circumstances(host)
  const { made, holdsUnder } = host.catalog.watching(make)
  const sizes = (tablesOf?.(made) ?? []).map((table) => [table, sizeOf(host, table)] as const)
  return { made, holds: testOf(before, holdsUnder, sizes) }
}

/** Apart, so that the test keeps neither the session nor its catalog alive. */
const testOf =
  (before: string, holdsUnder: (catalog: Catalog) => boolean, sizes: readonly (readonly [Oid, number])[]) =>
  (host: StatementHost): boolean =>
    circumstances(host) === before &&
    holdsUnder(host.catalog) &&
    sizes.every(([table, rows]) => {
      const growth = sizeOf(host, table) / rows
      return Math.max(growth, 1 / growth) <= SIZE.factor
    })
