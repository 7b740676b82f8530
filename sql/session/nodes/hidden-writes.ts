/**
 * Writes that a statement does not name. A query may reach a function that writes through a cast, an operator, an aggregate, a
 * domain's check, an argument's default, a policy, or the body of a STABLE function:
 *
 *     select 5::audited ─▶ type audited ─▶ its check ─▶ function note ─▶ "insert into …"
 *
 * As in reach.ts, a name stands for all objects of that name. But here it is not enough that a function is volatile: its text has to
 * show a write. Many that only read are volatile by default, and one such in a policy would send all queries to the primary.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { callsIn, codeOf, FIRST_USER_OID, SHARED_FUNCTIONS, SHARED_STATEMENTS, wordsIn } from './code.ts'

/** `code`: SQL in a string. */
type Kind = 'function' | 'operator' | 'type' | 'relation' | 'code'
/** What an object may run. Built-in relations, types and operators lead nowhere. */
type Uses = Iterable<'write' | readonly [Kind, string | undefined]>

const WRITING_STATEMENTS =
  /\b(?:(?:insert|merge)\s+into|delete\s+from|update\s[^;]{1,200}?\sset|for\s+(?:no\s+)?(?:key\s+)?(?:update|share))\b|(?:^|[;']|\b(?:begin|then|else|loop))\s*(?:create|alter|drop|truncate|refresh|grant|revoke)\s/i
const WRITING_FUNCTIONS = /^(?:lowrite|lo_(?:creat|create|from_bytea|import|put|truncate|truncate64|unlink))$/
const OPERATORS = /[-+*/<>=~!@#%^&|`?]+/g
const HARMLESS_MAX = 20_000

const known = new WeakMap<Catalog, { readonly version: number; readonly harmless: Set<string> }>()

export function hidesWrite(kind: Kind, name: string, catalog: Catalog): boolean {
  const harmless = harmlessIn(catalog)
  if (harmless.has(`${kind} ${name}`)) return false
  const reached = new Map([[`${kind} ${name}`, USES[kind](name, catalog)]])
  for (const uses of reached.values())
    for (const use of uses) {
      if (use === 'write') return true
      const key = use.join(' ')
      if (use[1] !== undefined && !harmless.has(key) && !reached.has(key))
        reached.set(key, USES[use[0]](use[1], catalog))
    }
  if (kind !== 'code') for (const key of reached.keys()) harmless.add(key)
  return false
}

function harmlessIn(catalog: Catalog): Set<string> {
  let kept = known.get(catalog)
  if (kept?.version !== catalog.version || kept.harmless.size > HARMLESS_MAX)
    known.set(catalog, (kept = { version: catalog.version, harmless: new Set() }))
  return kept.harmless
}

const USES: Record<Kind, (name: string, catalog: Catalog) => Uses> = {
  *function(name, catalog) {
    if (SHARED_FUNCTIONS.test(name) || WRITING_FUNCTIONS.test(name)) yield 'write'
    yield ['type', name] // a cast may be written as a call
    for (const row of catalog.functionsByName(name)) {
      if (row.oid < FIRST_USER_OID) continue
      const code = codeOf(row.body ?? '')
      if (row.volatility === 'v' && (WRITING_STATEMENTS.test(code) || SHARED_STATEMENTS.test(code))) yield 'write'
      yield* USES.code(code, catalog)
      yield* inTree([row.defaults, row.statements], catalog)
      yield* functions([row.aggregate?.step, row.aggregate?.final], catalog)
      yield* types([...(row.allArgTypes ?? row.argTypes), row.returnType], catalog)
    }
  },

  *operator(name, catalog) {
    for (const row of catalog.operatorsByName(name))
      if (row.oid >= FIRST_USER_OID) yield* functions([row.function], catalog)
  },

  *type(name, catalog) {
    for (const { oid } of catalog.namespaces()) {
      const row = catalog.typeByName(oid, name)
      if (row === undefined) continue
      for (const cast of catalog.ownAll('cast'))
        if (cast.target === row.oid || (cast.source === row.oid && row.oid >= FIRST_USER_OID))
          yield* functions([cast.function], catalog)
      if (row.oid < FIRST_USER_OID) continue
      const fields = catalog.relation(row.relation)?.columns ?? []
      yield* inTree(row.domain?.checks, catalog)
      yield* types([row.baseType, row.element, ...fields.map(({ type }) => type)], catalog)
    }
  },

  *relation(name, catalog) {
    for (const { oid } of catalog.namespaces()) {
      const row = catalog.relationByName(oid, name)
      if (row === undefined || row.oid < FIRST_USER_OID) continue
      if (row.kind === 'v') yield* inTree(row.view, catalog)
      for (const { command, using } of row.policies ?? [])
        if (row.rowSecurity === true && (command === '*' || command === 'r')) yield* inTree(using, catalog)
      for (const cast of catalog.ownAll('cast'))
        if (
          cast.context === 'i' &&
          cast.source >= FIRST_USER_OID &&
          row.columns.some(({ type }) => type === cast.source)
        )
          yield* functions([cast.function], catalog)
    }
  },

  *code(code) {
    for (const name of callsIn(code)) yield ['function', name]
    for (const name of code.match(OPERATORS) ?? []) yield ['operator', name]
    for (const word of wordsIn(code)) {
      yield ['relation', word]
      yield ['type', word]
    }
  },
}

function* functions(oids: readonly (Oid | undefined)[], catalog: Catalog): Uses {
  for (const oid of oids) if (oid !== undefined) yield ['function', catalog.function(oid)?.name]
}

function* types(oids: readonly Oid[], catalog: Catalog): Uses {
  for (const oid of oids) if (oid >= FIRST_USER_OID) yield ['type', catalog.typeRow(oid)?.name]
}

/** In bound expressions and queries. */
function* inTree(value: unknown, catalog: Catalog): Uses {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
  const part = value as {
    kind?: string
    function?: unknown
    functions?: unknown[]
    oid?: Oid
    type?: unknown
    rowLocks?: unknown[]
  }
  if (part.kind === 'const' || part.kind === 'var') return
  if ((part.rowLocks?.length ?? 0) > 0) yield 'write'
  if (part.kind === 'table') yield ['relation', catalog.relation(part.oid!)?.name]
  if (part.kind !== undefined && isOid(part.type)) yield* types([part.type], catalog)
  yield* functions([part.function, part.functions].flat().filter(isOid), catalog)
  for (const inner of Object.values(value)) yield* inTree(inner, catalog)
}

const isOid = (value: unknown): value is Oid => typeof value === 'number'
