/**
 * What tables that go without the rest of their database use but do not own: a default's sequence, a check's function, the type under
 * a domain. An import makes those that its target lacks. The others stay as they are, since tables there may be using them.
 *
 *     table ─▶ function public.label(public.mood) ─▶ type public.mood
 */
import type pg from 'pg'
import { definitionOf, type Found, type Need, OWN, type Schema } from './schema.ts'

/** An object's catalog and oid: `pg_proc 16390`. */
type Address = string

const address = (catalog: string, oid: string): string => `format('%s %s', ${catalog}::regclass, ${oid})`
const [DEPENDENT, REFERENCED] = [address('classid', 'objid'), address('refclassid', 'refobjid')]

/** A part, and the whole that it is made with. Foreign keys and triggers do not go with a single table. */
const PARTS = `SELECT 'pg_attrdef ' || oid, 'pg_class ' || adrelid FROM pg_attrdef
  UNION ALL SELECT 'pg_class ' || indexrelid, 'pg_class ' || indrelid FROM pg_index
  UNION ALL SELECT 'pg_constraint ' || oid, CASE conrelid WHEN 0 THEN 'pg_type ' || contypid ELSE 'pg_class ' || conrelid END
    FROM pg_constraint WHERE contype NOT IN ('f', 't')
  UNION ALL SELECT ${DEPENDENT}, ${REFERENCED} FROM pg_depend
    WHERE objid >= 16384 AND deptype = 'i' AND 'pg_type'::regclass IN (classid, refclassid)`

/**
 * An object, and what it uses. A single table goes without its parents, its partition key and the type that it is OF.
 * The catalogs do not know which functions a body calls: those are found by their names.
 */
const USES = String.raw`SELECT ${DEPENDENT}, ${REFERENCED} FROM pg_depend
    WHERE refobjid >= 16384 AND deptype = 'n'
      AND NOT (classid = 'pg_class'::regclass AND objsubid = 0 AND refclassid <> 'pg_namespace'::regclass
        AND objid IN (SELECT oid FROM pg_class WHERE relkind IN ('r', 'p')))
  UNION SELECT 'pg_proc ' || caller, 'pg_proc ' || p.oid
    FROM (SELECT oid, regexp_matches(prosrc, '(\w+)"?\s*\(', 'g') FROM pg_proc WHERE oid >= 16384) calls (caller, words)
    JOIN pg_proc p ON lower(proname::text) = lower(words[1]) WHERE p.oid >= 16384
  ORDER BY 1, 2`

const MEMBERS = `SELECT ${DEPENDENT}, ${REFERENCED} FROM pg_depend WHERE deptype = 'e'`
/** A sequence, and the table that owns it. */
const OWNED = `SELECT ${DEPENDENT}, ${REFERENCED} FROM pg_depend JOIN pg_sequence ON seqrelid = objid
  WHERE classid = 'pg_class'::regclass AND refclassid = classid AND deptype IN ('a', 'i')`

const NAME = "o.type || ' ' || o.identity"
/** Other relations, and operators, are only named. */
const CARRIED = /^(?:schema|type|sequence|function|procedure|aggregate|collation|text search) /

export interface FoundNeed extends Need {
  readonly oid: number
}
type Defined = Omit<FoundNeed, 'isDirect' | 'uses'>

/** Reads the catalogs once, for any number of questions. */
export async function needsFinder(
  client: pg.ClientBase,
): Promise<(tables: readonly Found[]) => Promise<readonly FoundNeed[]>> {
  const uses = await readUses(client)
  const owners = new Map(await pairsOf(client, OWNED))
  const defined = new Map<Address, Defined>()
  return async (tables) => {
    const own = new Set(tables.map(({ oid }) => `pg_class ${oid}`))
    const usedBy = (user: Address): Address[] =>
      defined.get(user)?.before.length === 0 && !own.has(user)
        ? []
        : [...(uses.get(user) ?? [])].filter((used) => !own.has(owners.get(used) ?? used))
    const direct = new Set([...own].flatMap(usedBy))
    const all = new Set(direct)
    for (const each of all) {
      if (!defined.has(each)) defined.set(each, await define(client, each))
      for (const used of usedBy(each)) all.add(used)
    }
    return Array.from(all, (each) => ({
      ...defined.get(each)!,
      isDirect: direct.has(each),
      uses: usedBy(each).map((used) => defined.get(used)!.name),
    }))
  }
}

export const withNeeds = (schema: Schema, needs: readonly FoundNeed[]): Schema =>
  needs.length === 0 ? schema : { ...schema, needs: needs.map(({ oid: _, ...need }) => need) }

const pairsOf = async (client: pg.ClientBase, text: string): Promise<[Address, Address][]> =>
  (await client.query<[Address, Address]>({ text, rowMode: 'array' })).rows

/** Between wholes, and without what extensions bring. */
async function readUses(client: pg.ClientBase): Promise<ReadonlyMap<Address, ReadonlySet<Address>>> {
  const wholes = new Map(await pairsOf(client, PARTS))
  const members = new Map(await pairsOf(client, MEMBERS))
  const wholeOf = (part: Address): Address => (wholes.has(part) ? wholeOf(wholes.get(part)!) : part)
  const uses = new Map<Address, Set<Address>>()
  for (const [from, to] of await pairsOf(client, USES)) {
    const [user, used] = [wholeOf(from), wholeOf(to)]
    if (user !== used && !members.has(used)) uses.set(user, (uses.get(user) ?? new Set<Address>()).add(used))
  }
  return uses
}

async function define(client: pg.ClientBase, object: Address): Promise<Defined> {
  const [catalog, digits] = object.split(' ') as [string, string]
  const oid = Number(digits)
  const text = `SELECT ${NAME} AS name FROM pg_identify_object($1::regclass, $2, 0) o`
  const { name } = (await client.query<{ name: string }>(text, [catalog, oid])).rows[0]!
  const { before = [], after = [] } = CARRIED.test(name) ? await definitionOf(client, catalog, oid) : {}
  return { oid, name, before, after }
}

const PRESENT = [
  ['pg_namespace', 'oid'],
  ['pg_type', 'typnamespace'],
  ['pg_class', 'relnamespace'],
  ['pg_proc', 'pronamespace'],
  ['pg_collation', 'collnamespace'],
  ['pg_ts_config', 'cfgnamespace'],
  ['pg_ts_dict', 'dictnamespace'],
]
  .map(
    ([catalog, schema]) => `SELECT (SELECT ${NAME} FROM pg_identify_object('${catalog}'::regclass, x.oid, 0) o)
      FROM ${catalog} x WHERE x.${schema} IN (SELECT oid FROM pg_namespace WHERE nspname ${OWN})`,
  )
  .join(' UNION ALL ')

/** Adds the statements of the needs that the client's database lacks. */
export async function withLackingNeeds(client: pg.ClientBase, { needs, ...schema }: Schema): Promise<Schema> {
  if (needs === undefined) return schema
  // Names are compared as the export has spelled them.
  await client.query('SET LOCAL quote_all_identifiers = off')
  const present = new Set((await client.query<[string]>({ text: PRESENT, rowMode: 'array' })).rows.flat())
  const absent = needs.filter(({ name }) => !present.has(name))
  const lacking = new Set(absent.filter(({ isDirect }) => isDirect))
  for (const { uses } of lacking) for (const need of absent) if (uses.includes(need.name)) lacking.add(need)
  const deepestFirst = [...lacking].reverse()
  return {
    ...schema,
    // The schemas of the tables and the types of their columns are in both.
    before: [...new Set([...deepestFirst.flatMap(({ before }) => before), ...schema.before])],
    after: [...deepestFirst.flatMap(({ after }) => after), ...schema.after],
  }
}
