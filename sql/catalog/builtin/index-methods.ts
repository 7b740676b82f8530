/** What the access methods of indexes can do, as pg_indexam_has_property and pg_index_has_property tell. */
import type { Catalog, IndexRow } from '../catalog.ts'

export type IndexMethod = IndexRow['method']
type Properties = Readonly<Record<string, boolean>>
type ByMethod = Readonly<Record<IndexMethod, Properties>>

export const METHOD_PROPERTIES = {
  btree: { can_order: true, can_unique: true, can_multi_col: true, can_exclude: true, can_include: true },
  hash: { can_order: false, can_unique: false, can_multi_col: false, can_exclude: true, can_include: false },
  gin: { can_order: false, can_unique: false, can_multi_col: true, can_exclude: false, can_include: false },
  gist: { can_order: false, can_unique: false, can_multi_col: true, can_exclude: true, can_include: true },
  spgist: { can_order: false, can_unique: false, can_multi_col: false, can_exclude: true, can_include: true },
  brin: { can_order: false, can_unique: false, can_multi_col: true, can_exclude: false, can_include: false },
  bloom: { can_order: false, can_unique: false, can_multi_col: true, can_exclude: false, can_include: false },
  hnsw: { can_order: false, can_unique: false, can_multi_col: false, can_exclude: false, can_include: false },
  ivfflat: { can_order: false, can_unique: false, can_multi_col: false, can_exclude: false, can_include: false },
} as const satisfies ByMethod

export const INDEX_PROPERTIES: ByMethod = {
  btree: { clusterable: true, index_scan: true, bitmap_scan: true, backward_scan: true },
  hash: { clusterable: false, index_scan: true, bitmap_scan: true, backward_scan: true },
  gin: { clusterable: false, index_scan: false, bitmap_scan: true, backward_scan: false },
  gist: { clusterable: true, index_scan: true, bitmap_scan: true, backward_scan: false },
  spgist: { clusterable: false, index_scan: true, bitmap_scan: true, backward_scan: false },
  brin: { clusterable: false, index_scan: false, bitmap_scan: true, backward_scan: false },
  bloom: { clusterable: false, index_scan: false, bitmap_scan: true, backward_scan: false },
  hnsw: { clusterable: false, index_scan: true, bitmap_scan: false, backward_scan: false },
  ivfflat: { clusterable: false, index_scan: true, bitmap_scan: false, backward_scan: false },
}

/** bloom comes with the extension of its name. */
export const isIndexMethod = (catalog: Pick<Catalog, 'extensions'>, name: string): name is IndexMethod =>
  Object.hasOwn(METHOD_PROPERTIES, name) &&
  (name !== 'bloom' || [...catalog.extensions()].some((row) => row.name === name))
