/**
 * A view of pg_catalog that PostgreSQL itself does not have, over a function below it, as PostgreSQL's statistics views are:
 * their catalog rows, in the columns of PostgreSQL's tables.
 *
 *     functionView({ oid: 15_980, name: 'alopex_vector_indexes', … })
 *     15980 the function   15981 the view   15982 its row type   15983 its rule
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { LANGUAGE } from '../languages.ts'

const PG_CATALOG = 11
const PG_CLASS = 1259
const SUPERUSER = 10

const TYPES = {
  oid: { oid: 26, length: 4, byValue: true, align: 'i', storage: 'p', collation: 0 },
  bool: { oid: 16, length: 1, byValue: true, align: 'c', storage: 'p', collation: 0 },
  int4: { oid: 23, length: 4, byValue: true, align: 'i', storage: 'p', collation: 0 },
  json: { oid: 114, length: -1, byValue: false, align: 'i', storage: 'x', collation: 0 },
  regclass: { oid: 2205, length: 4, byValue: true, align: 'i', storage: 'p', collation: 0 },
  name: { oid: 19, length: 64, byValue: false, align: 'c', storage: 'p', collation: 950 },
  text: { oid: 25, length: -1, byValue: false, align: 'i', storage: 'x', collation: 100 },
  int8: { oid: 20, length: 8, byValue: true, align: 'd', storage: 'p', collation: 0 },
  float8: { oid: 701, length: 8, byValue: true, align: 'd', storage: 'p', collation: 0 },
  numeric: { oid: 1700, length: -1, byValue: false, align: 'i', storage: 'm', collation: 0 },
  timestamptz: { oid: 1184, length: 8, byValue: true, align: 'd', storage: 'p', collation: 0 },
  'text[]': { oid: 1009, length: -1, byValue: false, align: 'i', storage: 'x', collation: 100 },
  'int8[]': { oid: 1016, length: -1, byValue: false, align: 'd', storage: 'x', collation: 0 },
  any: { oid: 2276, length: 4, byValue: true, align: 'i', storage: 'p', collation: 0 },
} as const

export type ViewColumn = readonly [name: string, type: keyof typeof TYPES]

export interface ViewDefinition {
  /** Of the function; the view and what belongs to it follow. */
  readonly oid: number
  readonly name: string
  readonly functionName: string
  /** What the function gives, and what the view shows of it. */
  readonly output: readonly ViewColumn[]
  readonly columns: readonly ViewColumn[]
  /** As pg_get_viewdef shows it. */
  readonly sql: string
}

export interface FunctionView {
  readonly oid: Oid
  readonly sql: string
  /** Rows by system table. */
  readonly rows: Readonly<
    Record<'pg_proc' | 'pg_class' | 'pg_init_privs' | 'pg_attribute' | 'pg_type' | 'pg_rewrite', readonly object[]>
  >
}

export interface BuiltinFunction {
  readonly oid: number
  readonly name: string
  readonly arguments?: readonly (readonly [name: string, type: keyof typeof TYPES])[]
  /** The last argument, of type `any`, may be given several times. */
  readonly isVariadic?: boolean
  /** Columns of the rows it gives; undefined: it gives one value of type `result`, nothing without one. */
  readonly output?: readonly ViewColumn[]
  readonly result?: number
  /** Called with NULL too. */
  readonly calledOnNull?: boolean
  /** Where not everybody may call it. */
  readonly acl?: string
  /** Its text, where it is written in PL/pgSQL. */
  readonly plpgsql?: string
  /** It reads in its caller's snapshot and writes nothing. */
  readonly isStable?: boolean
  /** Of the last arguments, as SQL. */
  readonly defaults?: readonly string[]
}

const VOID = 2278
const RECORD = 2249

export function functionRow({ oid: own, name, output, result, calledOnNull, acl, ...rest }: BuiltinFunction): object {
  const input = rest.arguments ?? []
  const both = [...input, ...(output ?? [])]
  const modeOf = (place: number): string =>
    place >= input.length ? 'o' : rest.isVariadic === true && place === input.length - 1 ? 'v' : 'i'
  return {
    oid: own,
    proname: name,
    pronamespace: PG_CATALOG,
    proowner: SUPERUSER,
    prolang: rest.plpgsql === undefined ? LANGUAGE.internal : LANGUAGE.plpgsql,
    procost: 1,
    prorows: output === undefined ? 0 : 10,
    provariadic: rest.isVariadic === true ? TYPES.any.oid : 0,
    prokind: 'f',
    proisstrict: calledOnNull !== true,
    proretset: output !== undefined,
    provolatile: rest.isStable === true ? 's' : 'v',
    proparallel: 'r',
    pronargs: input.length,
    pronargdefaults: rest.defaults?.length ?? 0,
    ...(rest.defaults === undefined
      ? {}
      : {
          proargdefaults: rest.defaults.join(', '),
          argdefaults: `{${rest.defaults.map((each) => `"${each}"`).join(',')}}`,
        }),
    prorettype: output === undefined ? (result ?? VOID) : RECORD,
    proargtypes: input.map(([, type]) => TYPES[type].oid),
    ...(both.length > 0
      ? {
          proallargtypes: both.map(([, type]) => TYPES[type].oid),
          proargmodes: `{${both.map((_, i) => modeOf(i)).join(',')}}`,
          proargnames: `{${both.map(([each]) => each).join(',')}}`,
        }
      : {}),
    prosrc: rest.plpgsql ?? name,
    ...(acl === undefined ? {} : { proacl: acl }),
  }
}

export function functionView(view: ViewDefinition): FunctionView {
  const [viewOid, rowType, rule] = [view.oid + 1, view.oid + 2, view.oid + 3]
  const relacl = '{postgres=arwdDxt/postgres,=r/postgres}'
  return {
    oid: oid(viewOid),
    sql: view.sql,
    rows: {
      pg_proc: [functionRow({ oid: view.oid, name: view.functionName, output: view.output })],
      pg_class: [
        {
          oid: viewOid,
          relname: view.name,
          relnamespace: PG_CATALOG,
          reltype: rowType,
          reloftype: 0,
          relowner: SUPERUSER,
          relam: 0,
          relfilenode: 0,
          reltablespace: 0,
          relpages: 0,
          reltuples: -1,
          relallvisible: 0,
          reltoastrelid: 0,
          relhasindex: false,
          relisshared: false,
          relpersistence: 'p',
          relkind: 'v',
          relnatts: view.columns.length,
          relchecks: 0,
          relhasrules: true,
          relhastriggers: false,
          relhassubclass: false,
          relrowsecurity: false,
          relforcerowsecurity: false,
          relispopulated: true,
          relreplident: 'n',
          relispartition: false,
          relrewrite: 0,
          relfrozenxid: 0,
          relminmxid: 0,
          relacl,
        },
      ],
      // Who may read it from the start: pg_dump writes down only what differs from this.
      pg_init_privs: [{ objoid: viewOid, classoid: PG_CLASS, objsubid: 0, privtype: 'i', initprivs: relacl }],
      pg_attribute: view.columns.map(([attname, type], i) => ({
        attrelid: viewOid,
        attname,
        atttypid: TYPES[type].oid,
        attstattarget: -1,
        attlen: TYPES[type].length,
        attnum: i + 1,
        attndims: 0,
        attcacheoff: -1,
        atttypmod: -1,
        attbyval: TYPES[type].byValue,
        attalign: TYPES[type].align,
        attstorage: TYPES[type].storage,
        attcompression: '',
        attnotnull: false,
        atthasdef: false,
        atthasmissing: false,
        attidentity: '',
        attgenerated: '',
        attisdropped: false,
        attislocal: true,
        attinhcount: 0,
        attcollation: TYPES[type].collation,
      })),
      pg_type: [
        {
          oid: rowType,
          typname: view.name,
          typnamespace: PG_CATALOG,
          typowner: SUPERUSER,
          typlen: -1,
          typbyval: false,
          typtype: 'c',
          typcategory: 'C',
          typispreferred: false,
          typisdefined: true,
          typdelim: ',',
          typrelid: viewOid,
          typsubscript: 0,
          typelem: 0,
          typarray: 0,
          typinput: 2290,
          typoutput: 2291,
          typreceive: 2402,
          typsend: 2403,
          typmodin: 0,
          typmodout: 0,
          typanalyze: 0,
          typalign: 'd',
          typstorage: 'x',
          typnotnull: false,
          typbasetype: 0,
          typtypmod: -1,
          typndims: 0,
          typcollation: 0,
        },
      ],
      pg_rewrite: [
        { oid: rule, rulename: '_RETURN', ev_class: viewOid, ev_type: '1', ev_enabled: 'O', is_instead: true },
      ],
    },
  }
}
