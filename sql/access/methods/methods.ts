/**
 * Which indexes hold terms, and what each of their operator classes does: the list that everything else asks. gist, spgist,
 * brin and bloom are the same structure as gin here, with classes of their own.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, IndexKey } from '../../catalog/catalog.ts'
import { collatorOf, hasByteEquality, hasKeyOrder, hasLooseFields } from '../../catalog/types/collations.ts'
import { classEquality } from '../../catalog/types/operator-classes.ts'
import { OID } from '../../types/oids.ts'
import { CUBES } from './cubes.ts'
import { FIGURES, POINTS } from './figures.ts'
import { arrayClass, JSONB, JSONB_PATH, TSVECTOR } from './gin.ts'
import { integersClass } from './integers.ts'
import { BRIN_NETWORKS, NETWORKS } from './networks.ts'
import { boundOf, COMPARISONS, EQUALITY, type Meaning, orderedClass, TEXT_COMPARISONS } from './ordered.ts'
import { PAIRS } from './pairs.ts'
import { ARRAYS_OF_PATHS, PATHS } from './paths.ts'
import { FLOAT_RANGES, RANGES } from './ranges.ts'
import { ALL, type TermClass } from './terms.ts'
import { collatedTrigrams, LOOSE_TRIGRAMS, TRIGRAMS } from './trigrams.ts'

type ClassMaker = (key: IndexKey, catalog: Catalog, queryType: Oid) => TermClass

const ordered =
  (meanings: Readonly<Record<number, Meaning>>): ClassMaker =>
  (key, catalog, queryType) => {
    const equality = classEquality(catalog, key)
    const answered = Object.entries(meanings).filter(
      ([, meaning]) => equality === 'same' || (equality === 'finer' && meaning === '='),
    )
    const byBytes = hasKeyOrder(catalog, key.type, key.collation === 0 ? undefined : key.collation)
    const bound = boundOf(catalog.baseType(key.type), catalog.baseType(queryType))
    return orderedClass(
      catalog.type(key.type),
      Object.fromEntries(answered),
      byBytes || meanings === TEXT_COMPARISONS,
      bound,
    )
  }
const ranges: ClassMaker = (key, catalog) => {
  const { oid, rangeType = oid } = catalog.typeRow(catalog.baseType(key.type))!
  const subtype = catalog.baseType(catalog.typeRow(rangeType)!.range!.subtype)
  return subtype === OID.float4 || subtype === OID.float8 ? FLOAT_RANGES : RANGES
}
const arrays: ClassMaker = ({ type }, catalog) => {
  const made = arrayClass(catalog.type(catalog.typeRow(catalog.baseType(type))!.element))
  // Rows that are equal by their fields' collations need not share a term.
  return hasLooseFields(catalog, type) ? { ...made, search: () => ALL } : made
}
const integers: ClassMaker = (_, catalog) => integersClass(catalog.type(OID.int4))
const trigrams = ({ collation }: IndexKey, catalog: Catalog): TermClass => {
  if (!hasByteEquality(catalog, collation)) return LOOSE_TRIGRAMS
  const collator = collatorOf(catalog, collation || undefined)
  return collator === undefined ? TRIGRAMS : collatedTrigrams(collator)
}
const always =
  (made: TermClass): ClassMaker =>
  () =>
    made

/** By the names of operator classes; the first that fits. */
const CLASSES: Readonly<Record<string, readonly (readonly [RegExp, ClassMaker])[]>> = {
  gin: [
    [/^array_ops$/, arrays],
    [/^tsvector_ops$/, always(TSVECTOR)],
    [/^jsonb_ops$/, always(JSONB)],
    [/^jsonb_path_ops$/, always(JSONB_PATH)],
    [/^gin_trgm_ops$/, trigrams],
    [/^gin_hstore_ops$/, always(PAIRS)],
    [/^gin__int_ops$/, integers],
    // btree_gin
    [/^(?!gin_)\w+_ops$/, ordered(COMPARISONS)],
  ],
  gist: [
    [/^(multi)?range_ops$/, ranges],
    [/^inet_ops$/, always(NETWORKS)],
    [/^point_ops$/, always(POINTS)],
    [/^(box|poly|circle)_ops$/, always(FIGURES)],
    [/^tsvector_ops$/, always(TSVECTOR)],
    [/^gist_trgm_ops$/, trigrams],
    [/^gist_hstore_ops$/, always(PAIRS)],
    [/^gist_ltree_ops$/, always(PATHS)],
    [/^gist__ltree_ops$/, always(ARRAYS_OF_PATHS)],
    [/^gist__int(big)?_ops$/, integers],
    [/^gist_cube_ops$/, always(CUBES)],
    // btree_gist
    [/^gist_(?!_)\w+_ops$/, ordered({ ...COMPARISONS, 6: '<>' })],
  ],
  spgist: [
    [/^range_ops$/, ranges],
    [/^inet_ops$/, always(NETWORKS)],
    [/^(quad|kd)_point_ops$/, always(POINTS)],
    [/^(box|poly)_ops$/, always(FIGURES)],
    [/^text_ops$/, ordered(TEXT_COMPARISONS)],
  ],
  brin: [
    [/^range_inclusion_ops$/, ranges],
    [/^box_inclusion_ops$/, always(FIGURES)],
    [/^inet_inclusion_ops$/, always(BRIN_NETWORKS)],
    [/^\w+_bloom_ops$/, ordered(EQUALITY)],
    [/^\w+_minmax(_multi)?_ops$/, ordered(COMPARISONS)],
  ],
  bloom: [[/^(int4|text)_ops$/, ordered(EQUALITY)]],
}

/** Whether indexes of this access method hold terms, not the columns' values in order. */
export const holdsTerms = (method: string): boolean => CLASSES[method] !== undefined

/** undefined: the index is of another kind, or of a class that nothing is known of. `queryType`: of what is searched for. */
export function termClass(
  catalog: Catalog,
  method: string,
  key: IndexKey,
  queryType = key.type,
): TermClass | undefined {
  const name = catalog.opclass(key.opclass)?.name
  return name === undefined
    ? undefined
    : CLASSES[method]?.find(([names]) => names.test(name))?.[1](key, catalog, queryType)
}
