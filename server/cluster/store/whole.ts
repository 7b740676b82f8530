/**
 * A node of a distributed cluster may hold only some ranges. Its store must never pass for all there is: it is opened on its own, or
 * begins another cluster, only when a restore or a recovery has made it whole.
 */
import { EntryStore, groupKey } from '../../../replication/log/entry-store.ts'
import type { Batch, Engine } from '../../../storage/engine/engine.ts'
import type { RangeId } from '../../../storage/keys/brand.ts'
import { deleteEntry, putEntry, readDirectory, readEntries } from '../../../storage/router/directory.ts'
import { ConfigError } from '../../config/config.ts'

/** What a node has noted of its rows of a range (replication/ranges/replica.ts); nothing, if it has never needed a copy. */
export function notedRows(engine: Engine, range: RangeId): { readonly isLacking?: true; readonly copiedAt?: number } {
  return JSON.parse(engine.getRaw('raft', groupKey(range, 'rows'))?.toString() ?? '{}') as ReturnType<typeof notedRows>
}

export function checkWhole(engine: Engine, folder: string): void {
  const { ranges } = readDirectory(engine)
  if (ranges.some(({ id, placement }) => placement !== undefined || notedRows(engine, id).isLacking === true))
    throw new ConfigError(
      `${folder} is one node's part of a distributed cluster, and may lack rows: restore a backup, or make a whole store of the nodes' folders by alopex-cluster recover`,
    )
}

/** The store has every range now, and belongs to no cluster. Its cuts stay. */
export function putWhole(batch: Batch, engine: Engine): void {
  EntryStore.forget(batch, engine)
  for (const entry of readEntries(engine))
    if (entry.endedAt !== undefined) deleteEntry(batch, entry.id)
    else putEntry(batch, { ...entry, origin: undefined, placement: undefined, narrowedAt: undefined })
}
