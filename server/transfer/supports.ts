/**
 * Collations, range types, aggregates and text search objects that a schema cannot be made without. Those that nothing uses stay
 * behind: they may need a locale or a file that the target lacks. For the same reason, one that the target has already is left as it is.
 */
import type pg from 'pg'

const isUsers = (catalog: string, oid: string): string =>
  `${oid} >= 16384 AND NOT EXISTS (SELECT FROM pg_depend e WHERE e.classid = '${catalog}'::regclass AND e.objid = ${oid} AND e.deptype = 'e')`

/** The catalogs of what an export has. A migration has policies too. */
export const EXPORTED = 'pg_class,pg_attrdef,pg_constraint,pg_type,pg_proc,pg_rewrite,pg_trigger'
export const MIGRATED = `${EXPORTED},pg_policy`

/** By something in those catalogs; not by a range's own constructors. */
const isUsed = (by: string, catalog: string, oid: string, oids = oid): string => `(${isUsers(catalog, oid)} AND EXISTS (
  SELECT FROM pg_depend u WHERE u.refclassid = '${catalog}'::regclass AND u.refobjid IN (${oids}) AND u.deptype = 'n'
    AND u.classid = ANY ('{${by}}'::regclass[])
    AND NOT EXISTS (SELECT FROM pg_depend i WHERE i.classid = u.classid AND i.objid = u.objid
      AND (i.deptype = 'e' OR (i.deptype = 'i' AND i.classid = 'pg_proc'::regclass)))))`

/** Conditions on an oid. */
export const IS_SUPPORT = {
  collation: (oid: string, by = MIGRATED) => isUsed(by, 'pg_collation', oid),
  configuration: (oid: string, by = MIGRATED) => isUsed(by, 'pg_ts_config', oid),
  dictionary: (oid: string, by = MIGRATED) => `(${isUsed(by, 'pg_ts_dict', oid)} OR (${isUsers('pg_ts_dict', oid)}
    AND EXISTS (SELECT FROM pg_ts_config_map w WHERE w.mapdict = ${oid} AND ${isUsed(by, 'pg_ts_config', 'w.mapcfg')})))`,
  aggregate: (oid: string, by = MIGRATED) =>
    `${oid} IN (SELECT w.aggfnoid::oid FROM pg_aggregate w WHERE w.aggkind = 'n' AND ${isUsed(by, 'pg_proc', 'w.aggfnoid::oid')})`,
  range: (oid: string, by = MIGRATED) => `${oid} IN (SELECT w.rngtypid FROM pg_range w JOIN pg_type v
    ON v.oid = w.rngtypid OR v.oid::text = to_jsonb(w) ->> 'rngmultitypid'
    WHERE w.rngcanonical::oid = 0 AND ${isUsed(by, 'pg_type', 'w.rngtypid', 'v.oid, v.typarray')})`,
}

/** `prefix`: of the catalog's columns. */
const named = (catalog: string, prefix: string, oid: string): string =>
  `(SELECT format('%s.%I', z.${prefix}namespace::regnamespace, z.${prefix}name) FROM ${catalog} z WHERE z.oid = ${oid})`
const functionOption = (name: string, oid: string): string =>
  `'${name} = ' || ${named('pg_proc', 'pro', `${oid}::oid`)}`
const list = (...options: readonly string[]): string => `'(' || concat_ws(', ', ${options.join(', ')}) || ')'`
/** `moving`: 'm' for the way of a moving frame. */
const aggregateOptions = (moving: 'm' | ''): readonly string[] => [
  functionOption(`${moving}sfunc`, `agg${moving}transfn`),
  `'${moving}stype = ' || format_type(nullif(agg${moving}transtype, 0), NULL)`,
  functionOption(`${moving}finalfunc`, `agg${moving}finalfn`),
  `CASE WHEN agg${moving}finalextra THEN '${moving}finalfunc_extra' END`,
  `'${moving}finalfunc_modify = ' || CASE agg${moving}finalmodify WHEN 's' THEN 'shareable' WHEN 'w' THEN 'read_write' END`,
  `'${moving}initcond = ' || quote_literal(agg${moving}initval)`,
]

const COLLATION = `'COLLATION ' || ${named('pg_collation', 'coll', 'o.oid')}`
const DICTIONARY = `'TEXT SEARCH DICTIONARY ' || ${named('pg_ts_dict', 'dict', 'o.oid')}`
const CONFIGURATION = `'TEXT SEARCH CONFIGURATION ' || ${named('pg_ts_config', 'cfg', 'o.oid')}`

/** A statement is `head`, which names the object `o`, a blank, and `rest`. Columns that some releases lack are read through JSON. */
const KINDS = [
  {
    from: 'pg_collation o',
    isCarried: IS_SUPPORT.collation,
    head: `'CREATE ' || ${COLLATION}`,
    rest: list(
      `CASE collprovider WHEN 'c' THEN format('lc_collate = %L, lc_ctype = %L', collcollate, collctype)
        ELSE format('provider = %s, locale = %L', CASE collprovider WHEN 'i' THEN 'icu' ELSE 'builtin' END,
          coalesce(to_jsonb(o) ->> 'colliculocale', to_jsonb(o) ->> 'colllocale', collcollate)) END`,
      `'rules = ' || quote_literal(to_jsonb(o) ->> 'collicurules')`,
      `CASE to_jsonb(o) ->> 'collisdeterministic' WHEN 'false' THEN 'deterministic = false' END`,
    ),
  },
  {
    from: 'pg_ts_dict o',
    isCarried: IS_SUPPORT.dictionary,
    head: `'CREATE ' || ${DICTIONARY}`,
    rest: list(`'template = ' || ${named('pg_ts_template', 'tmpl', 'dicttemplate')}`, "nullif(dictinitoption, '')"),
  },
  {
    from: 'pg_ts_config o',
    isCarried: IS_SUPPORT.configuration,
    head: `'CREATE ' || ${CONFIGURATION}`,
    rest: list(`'parser = ' || ${named('pg_ts_parser', 'prs', 'cfgparser')}`),
  },
  {
    from: 'pg_ts_config o LEFT JOIN (SELECT DISTINCT mapcfg, maptokentype FROM pg_ts_config_map) m ON mapcfg = o.oid',
    isCarried: (oid: string, by: string) => `mapcfg IS NOT NULL AND ${IS_SUPPORT.configuration(oid, by)}`,
    head: `'ALTER ' || ${CONFIGURATION} || ' ADD MAPPING'`,
    rest: `format('FOR %I WITH %s', (SELECT alias FROM ts_token_type(cfgparser) WHERE tokid = m.maptokentype),
      (SELECT string_agg(${named('pg_ts_dict', 'dict', 'd.mapdict')}, ', ' ORDER BY mapseqno)
        FROM pg_ts_config_map d WHERE d.mapcfg = o.oid AND d.maptokentype = m.maptokentype))`,
  },
  {
    from: 'pg_type o JOIN pg_range r ON rngtypid = o.oid',
    isCarried: IS_SUPPORT.range,
    head: `'CREATE TYPE ' || ${named('pg_type', 'typ', 'o.oid')} || ' AS RANGE'`,
    rest: list(
      `'subtype = ' || format_type(rngsubtype, NULL)`,
      `'subtype_opclass = ' || ${named('pg_opclass', 'opc', 'rngsubopc AND NOT z.opcdefault')}`,
      `'collation = ' || ${named('pg_collation', 'coll', 'rngcollation')}`,
      functionOption('subtype_diff', 'rngsubdiff'),
      `'multirange_type_name = ' || ${named('pg_type', 'typ', "(to_jsonb(r) ->> 'rngmultitypid')::oid")}`,
    ),
  },
  {
    from: 'pg_proc o JOIN pg_aggregate ON aggfnoid::oid = o.oid',
    isCarried: IS_SUPPORT.aggregate,
    head: `format('CREATE OR REPLACE AGGREGATE %s(%s)', ${named('pg_proc', 'pro', 'o.oid')}, coalesce(nullif(pg_get_function_arguments(o.oid), ''), '*'))`,
    rest: list(
      ...aggregateOptions(''),
      ...aggregateOptions('m'),
      functionOption('minvfunc', 'aggminvtransfn'),
      functionOption('combinefunc', 'aggcombinefn'),
      functionOption('serialfunc', 'aggserialfn'),
      functionOption('deserialfunc', 'aggdeserialfn'),
      `'parallel = ' || CASE o.proparallel WHEN 's' THEN 'safe' WHEN 'r' THEN 'restricted' END`,
    ),
  },
]

/** Queries as those of schema.ts, for a whole database or for the supports that are asked for. */
export const SUPPORTS = KINDS.map(
  ({ from, isCarried, head, rest }) =>
    `SELECT ${head} || ' ' || ${rest} FROM ${from} WHERE ($1::oid[] IS NULL OR o.oid = ANY ($1)) AND ${isCarried('o.oid', EXPORTED)} ORDER BY o.oid, 1`,
)

/** Those that only policies use. */
export const POLICY_SUPPORTS = KINDS.map(
  ({ from, isCarried, head, rest }) => `SELECT ${head} || ' ' || ${rest} FROM ${from}
    WHERE ${isCarried('o.oid', MIGRATED)} AND NOT (${isCarried('o.oid', EXPORTED)}) ORDER BY o.oid, 1`,
)

/** Of those that are neither types nor routines. */
export const SUPPORT_OWNERS = [
  [COLLATION, 'collowner', `pg_collation o WHERE ${IS_SUPPORT.collation('o.oid')}`],
  [DICTIONARY, 'dictowner', `pg_ts_dict o WHERE ${IS_SUPPORT.dictionary('o.oid')}`],
  [CONFIGURATION, 'cfgowner', `pg_ts_config o WHERE ${IS_SUPPORT.configuration('o.oid')}`],
].map(
  ([name, owner, from]) =>
    `SELECT format('ALTER %s OWNER TO %I', ${name}, pg_get_userbyid(${owner})) FROM ${from} ORDER BY o.oid`,
)

const OF_DICTIONARY = /^\w+ TEXT SEARCH DICTIONARY (.+?) (?:\(template|OWNER TO) /s
const MAY_BE_SUPPORT = /^CREATE (COLLATION|TEXT SEARCH|OR REPLACE AGGREGATE|TYPE .* AS RANGE) /s

export async function withoutKnownSupports(
  client: pg.ClientBase,
  statements: readonly string[],
  later: readonly string[] = [],
): Promise<readonly string[]> {
  if (!statements.some((statement) => MAY_BE_SUPPORT.test(statement))) return statements
  const text = KINDS.map(({ from, head }) => `SELECT ${head} || ' ' FROM ${from} WHERE o.oid >= 16384`).join(' UNION ')
  const known = (await client.query<[string]>({ text, rowMode: 'array' })).rows.flat()
  const lacking = statements.filter((statement) => !known.some((head) => statement.startsWith(head)))
  // Nor is a dictionary made that only such a configuration has used.
  return lacking.filter((statement) => {
    const name = OF_DICTIONARY.exec(statement)?.[1]
    const isIn = (other: string): boolean => [',', "'", '\n'].some((end) => `${other}\n`.includes(`${name}${end}`))
    return name === undefined || lacking.some(isIn) || later.some(isIn) || !statements.some(isIn)
  })
}
