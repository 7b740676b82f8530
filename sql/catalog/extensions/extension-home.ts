/**
 * What extensions bring is built in: rows like PostgreSQL's own (data/extensions, types/vector/catalog-rows.ts), with oids that no
 * user's object has. They are there once the extension was created, in its schema: `public.similarity`, `operator(public.<->)`.
 * Nothing is stored for that: whoever gives a built-in row of one of them gives it with the schema of the extension. Without the
 * vector extension its types are found in pg_catalog all the same, so that vectors are simply there.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import * as vector from '../../types/vector/catalog-rows.ts'
import { extensionTable, reader } from '../builtin/tsv.ts'
import type { Catalog } from '../catalog.ts'
import { CLASS } from '../classes.ts'

export interface BuiltinExtension {
  readonly name: string
  readonly version: string
  readonly comment: string
  readonly requires?: readonly string[]
  /** Its objects have oids from `first` on and before `end`. */
  readonly first: number
  readonly end: number
  /** Found in pg_catalog while the extension is not there. */
  readonly isAlwaysThere: boolean
}

/** No object of an extension has an oid outside of these. */
const FIRST = 14_000
const END = 16_384

const VECTOR: BuiltinExtension = { ...vector.EXTENSION, first: 16_001, end: END, isAlwaysThere: true }

let known: readonly BuiltinExtension[] | undefined
export function builtinExtensions(): readonly BuiltinExtension[] {
  if (known !== undefined) return known
  const table = extensionTable('extensions')
  const rows = table.lines.map((line) => reader(table, line))
  return (known = [
    ...rows.map((row, i) => ({
      name: row.text('name'),
      version: row.text('version'),
      comment: row.text('comment'),
      requires: row.nullable('requires')?.split(' ') ?? [],
      first: row.number('first'),
      end: rows[i + 1]?.number('first') ?? CONTRIB_END,
      isAlwaysThere: false,
    })),
    VECTOR,
  ])
}
/** What follows is this server's own. */
const CONTRIB_END = 15_880

const oids = (rows: readonly { readonly oid: number }[]): ReadonlySet<number> => new Set(rows.map((row) => row.oid))

const OF_VECTOR: Readonly<Record<string, ReadonlySet<number>>> = {
  type: oids(vector.pg_type),
  function: oids(vector.pg_proc),
  operator: oids(vector.pg_operator),
  opclass: oids(vector.pg_opclass),
  opfamily: oids(vector.pg_opfamily),
}
export type HomedKind = 'type' | 'function' | 'operator' | 'opclass' | 'opfamily' | 'relation' | 'part'

/** The extension that a built-in object is of. `part`: an object without a schema (a cast, a member of a family). */
export function extensionOf(kind: HomedKind, object: number): BuiltinExtension | undefined {
  if (object < FIRST || object >= END) return undefined
  if (object >= VECTOR.first) return OF_VECTOR[kind]?.has(object) === true ? VECTOR : undefined
  return builtinExtensions().find(({ first, end }) => object >= first && object < end)
}

/** The schema that an object without a descriptor is seen in, when the data has it in `namespace`. */
export function seenSchema(catalog: Pick<Catalog, 'extensions'>, kind: HomedKind, object: Oid, namespace: Oid): Oid {
  const extension = extensionOf(kind, object)
  if (extension !== undefined)
    for (const row of catalog.extensions()) if (row.name === extension.name) return row.namespace
  return namespace
}

/** What pg_stat_statements brings stays in pg_catalog, but queries also find it under the schema of the extension. */
export const isAlsoIn = (catalog: Pick<Catalog, 'extensions'>, namespace: Oid, name: string): boolean =>
  name.startsWith('pg_stat_statements') &&
  [...catalog.extensions()].some((row) => row.name === 'pg_stat_statements' && row.namespace === namespace)

/** Catalogs that hold rows of extensions: what their objects are, and the column that names their schema. */
export const HOMED_TABLES: Readonly<Record<string, readonly [kind: HomedKind, column: string | undefined]>> = {
  pg_type: ['type', 'typnamespace'],
  pg_proc: ['function', 'pronamespace'],
  pg_operator: ['operator', 'oprnamespace'],
  pg_opclass: ['opclass', 'opcnamespace'],
  pg_opfamily: ['opfamily', 'opfnamespace'],
  pg_class: ['relation', 'relnamespace'],
  pg_ts_dict: ['part', 'dictnamespace'],
  pg_ts_template: ['part', 'tmplnamespace'],
  pg_attribute: ['part', undefined],
  pg_aggregate: ['part', undefined],
  pg_cast: ['part', undefined],
  pg_am: ['part', undefined],
  pg_amop: ['part', undefined],
  pg_amproc: ['part', undefined],
}

export interface HomedRow {
  readonly oid: Oid
  readonly namespace: Oid
}

/** Where the extensions of a catalog are: rows of theirs with their schemas, each made once. */
export class ExtensionHomes {
  readonly #homes: ReadonlyMap<string, Oid>
  readonly #made = new Map<HomedRow, HomedRow>()
  readonly #lists = new WeakMap<readonly HomedRow[], readonly HomedRow[]>()
  constructor(created: Iterable<{ readonly name: string; readonly namespace: Oid }>) {
    this.#homes = new Map([...created].map((row) => [row.name, row.namespace]))
  }

  /** The schema of an extension's objects; undefined: as the data has it. `null`: they are not there. */
  homeOf(extension: BuiltinExtension): Oid | null | undefined {
    return this.#homes.get(extension.name) ?? (extension.isAlwaysThere ? undefined : null)
  }

  /** undefined: its extension is not there. */
  of<R extends HomedRow>(kind: HomedKind, row: R): R | undefined {
    const extension = extensionOf(kind, row.oid)
    const home = extension && this.homeOf(extension)
    if (home === undefined) return row
    if (home === null) return undefined
    let made = this.#made.get(row)
    if (made === undefined) this.#made.set(row, (made = { ...row, namespace: home }))
    return made as R
  }

  /** Those that are there. */
  ofAll<R extends HomedRow>(kind: HomedKind, rows: readonly R[]): readonly R[] {
    let list = this.#lists.get(rows)
    if (list === undefined) this.#lists.set(rows, (list = rows.flatMap((row) => this.of(kind, row) ?? [])))
    return list as readonly R[]
  }
}

/** The members of an extension as pg_depend lists them: array types and the members of families belong to others of them. */
export function membersOf(name: string): readonly (readonly [classOid: Oid, object: Oid])[] {
  if (name === VECTOR.name) return vector.MEMBERS.map(([classOid, object]) => [oid(classOid), oid(object)])
  const extension = builtinExtensions().find((each) => each.name === name)
  if (extension === undefined) return []
  return Object.entries(MEMBER_CLASSES).flatMap(([tableName, classOid]) => {
    const table = extensionTable(tableName)
    return table.lines
      .map((line) => reader(table, line))
      .filter((row) => row.number('oid') >= extension.first && row.number('oid') < extension.end)
      .filter((row) => tableName !== 'pg_type' || row.number('typelem') === 0)
      .map((row) => [classOid, oid(row.number('oid'))] as const)
  })
}
const MEMBER_CLASSES: Readonly<Record<string, Oid>> = {
  pg_type: CLASS.type,
  pg_proc: CLASS.function,
  pg_operator: CLASS.operator,
  pg_cast: CLASS.cast,
  pg_am: CLASS.accessMethod,
  pg_opfamily: CLASS.opfamily,
  pg_opclass: CLASS.opclass,
  pg_ts_template: CLASS.tsTemplate,
  pg_ts_dict: CLASS.tsDict,
}

/** Whether an object of this class is an extension's: what needs it needs the extension. */
export const isMember = (classOid: Oid, object: Oid): boolean => {
  const kind = KINDS.get(classOid)
  return kind !== undefined && extensionOf(kind, object) !== undefined
}
const KINDS: ReadonlyMap<Oid, HomedKind> = new Map([
  [CLASS.type, 'type'],
  [CLASS.function, 'function'],
  [CLASS.operator, 'operator'],
  [CLASS.opclass, 'opclass'],
  [CLASS.tsDict, 'part'],
  [CLASS.tsTemplate, 'part'],
])
