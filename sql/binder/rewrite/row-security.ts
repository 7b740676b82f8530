/**
 * Row-level security: a bound query with the policies of its tables in it, for the role that reads them.
 *
 *     policy mine on notes using (owner = current_user)
 *
 *     select * from notes where liked(id)   →   … from notes, if owner = current_user, where liked(id)
 *     insert into notes …                   →   each new row must have owner = current_user
 *
 * Which policies hold for what follows PostgreSQL's manual, "Policies Applied by Command Type" (CREATE POLICY).
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, PolicyCommand, PolicyRow, RelationRow } from '../../catalog/catalog.ts'
import { presentExpression } from '../../catalog/descriptors/stored-query.ts'
import { hasPolicies, memberships, ownedBy } from '../../catalog/privileges/privileges.ts'
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type Modify, type PolicyCheck, type Query } from '../../plan/query.ts'
import { replaceVars, some } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { BindContext } from '../context.ts'
import { readsTarget } from '../modify/target.ts'
import { guarded } from './guards.ts'
import { viewRole, wantReads, withPresentBarriers } from './view-options.ts'

export interface Reader {
  readonly role: Oid
  /** The setting row_security: off refuses what a policy would change. */
  readonly isOn: boolean
}

/** Whose policies a part of a query is under, and the tables whose policies it is itself a part of. */
interface Place {
  readonly role: Oid
  readonly inside: readonly Oid[]
}

/** The same object where no policy holds. Throws 42501, 42P17. */
export function secured(b: BindContext, query: Query, reader: Reader): Query {
  if (!b.catalog.hasRowSecurity || b.seesAllRows === true) return query
  return new Security(b, reader).visit(query, { role: reader.role, inside: [] })
}

class Security {
  readonly #b: BindContext
  readonly #reader: Reader

  constructor(b: BindContext, reader: Reader) {
    this.#b = b
    this.#reader = reader
  }

  visit<T>(tree: T, place: Place): T {
    if (typeof tree !== 'object' || tree === null) return tree
    if (Array.isArray(tree)) {
      const items = tree.map((each) => this.visit(each, place))
      return items.some((each, i) => each !== tree[i]) ? (items as T) : tree
    }
    if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
    const { kind, viewOid } = tree as { kind?: unknown; viewOid?: Oid }
    const within =
      kind === 'subquery' && viewOid !== undefined
        ? { ...place, role: viewRole(this.#b.catalog.relation(viewOid)) ?? this.#reader.role }
        : place
    let copy: Record<string, unknown> | undefined
    for (const [key, value] of Object.entries(tree)) {
      const next = this.visit(value as unknown, within)
      if (next !== value) (copy ??= { ...(tree as Record<string, unknown>) })[key] = next
    }
    const whole = (copy ?? tree) as T
    return 'command' in tree && 'relations' in tree ? (this.#query(whole as Query, place) as T) : whole
  }

  #query(query: Query, place: Place): Query {
    const { modify } = query
    let { from } = query
    let policies: readonly PolicyCheck[] | undefined
    query.relations.forEach((relation, at) => {
      if (relation.kind !== 'table') return
      const role = relation.policiesOf ?? place.role
      const table = this.#b.catalog.relation(relation.oid)
      if (table === undefined || !isGoverned(this.#b.catalog, table, { role, isOn: this.#reader.isOn })) return
      const rules = new Rules(this.#b.catalog, table, role)
      const bind = (e: Expression): Expression => this.#bound(e, table, at, { ...place, role })
      const commands =
        modify?.relation === at
          ? commandsOf(query, modify, at)
          : (['r', ...(relation.isToUpdate || isLocked(query, at) ? ['w'] : [])] as const)
      for (const command of commands.toReversed()) {
        const condition = rules.visible(command as PolicyCommand, bind)
        from = from.map((item) => guarded(item, at, condition))
      }
      if (modify?.relation === at) policies = [...checksOf(query, modify, at, rules, bind), ...(modify.policies ?? [])]
    })
    if (from === query.from && policies === undefined) return query
    return {
      ...query,
      from,
      modify: modify === undefined || policies === undefined ? modify : { ...modify, policies },
    }
  }

  /** A policy's condition over the relation `at`, the policies of the tables that it reads in it too. */
  #bound(e: Expression, table: RelationRow, at: number, place: Place): Expression {
    // A policy for writes may read its table, as long as those for reading ask no table in turn.
    if (place.inside.includes(table.oid) && some(e, ({ kind }) => kind === 'subquery'))
      throw sqlError('42P17', `infinite recursion detected in policy for relation "${table.name}"`)
    const present = withPresentBarriers(this.#b, presentExpression(this.#b.catalog, e))
    const role = place.role === this.#reader.role ? undefined : place.role
    wantReads(this.#b, role, table.owner, { ...EMPTY_QUERY, where: present })
    const own = this.visit(present, { role: place.role, inside: [...place.inside, table.oid] })
    return replaceVars(own, (relation, _, original) => (relation === 0 ? { ...original, relation: at } : undefined))
  }
}

/** Whether policies say which rows of the table there are for this role. Throws 42501 where row_security is off. */
export function isGoverned(catalog: Catalog, table: RelationRow, { role, isOn }: Reader): boolean {
  if (!hasPolicies(catalog, table, role)) return false
  if (isOn) return true
  throw sqlError('42501', `query would be affected by row-level security policy for table "${table.name}"`, {
    ...(ownedBy(catalog, role, table.owner)
      ? { hint: "To disable the policy for the table's owner, use ALTER TABLE NO FORCE ROW LEVEL SECURITY." }
      : {}),
  })
}

const isLocked = (query: Query, at: number): boolean => query.rowLocks.some((lock) => lock.relation === at)

/** By which commands' policies the rows of the target are seen. */
function commandsOf(query: Query, modify: Modify, at: number): readonly PolicyCommand[] {
  const { command } = query
  if (command === 'insert') return []
  if (command === 'merge') return ['r']
  const reads = readsTarget([query.where, query.from, query.targets, modify.assignments, modify.returning], 0, at)
  return [...(reads ? (['r'] as const) : []), command === 'update' ? 'w' : 'd']
}

/** What is asked of the target's rows one by one. */
function checksOf(
  query: Query,
  modify: Modify,
  at: number,
  rules: Rules,
  bind: (e: Expression) => Expression,
): PolicyCheck[] {
  const { onConflict } = modify
  const checks: PolicyCheck[] = []
  const ask = (of: PolicyCheck['of'], command: PolicyCommand, part: 'using' | 'check'): void => {
    checks.push(...rules.checks(command, part, bind).map((check) => ({ of, ...check })))
  }
  switch (query.command) {
    case 'insert': {
      // To name a conflict's columns or constraint is to read them.
      const reads = (onConflict !== undefined && onConflict.indexes.length > 0) || readsTarget(modify.returning, 0, at)
      ask('inserted', 'a', 'check')
      if (reads) ask('inserted', 'r', 'using')
      if (onConflict?.kind !== 'update') break
      ask('conflicting', 'w', 'using')
      ask('conflicting', 'r', 'using')
      ask('updated', 'w', 'check')
      ask('updated', 'r', 'using')
      break
    }
    case 'update':
      ask('updated', 'w', 'check')
      if (commandsOf(query, modify, at).includes('r')) ask('updated', 'r', 'using')
      break
    case 'merge':
      ask('to update', 'w', 'using')
      ask('updated', 'w', 'check')
      ask('updated', 'r', 'using')
      ask('to delete', 'd', 'using')
      ask('inserted', 'a', 'check')
      break
    case 'select':
    case 'delete':
  }
  return checks
}

/** The policies of one table that hold for one role. */
class Rules {
  readonly #policies: readonly PolicyRow[]

  constructor(catalog: Catalog, table: RelationRow, role: Oid) {
    const roles = memberships(catalog, role, true)
    this.#policies = (table.policies ?? [])
      .filter((policy) => policy.roles.some((each) => each === 0 || roles.has(each)))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  #of(command: PolicyCommand, permissive: boolean): PolicyRow[] {
    return this.#policies.filter(
      (policy) => policy.permissive === permissive && (policy.command === '*' || policy.command === command),
    )
  }

  /** What a row must satisfy to be seen by a command. */
  visible(command: PolicyCommand, bind: (e: Expression) => Expression): Expression {
    const conditions = (permissive: boolean): Expression[] =>
      this.#of(command, permissive).flatMap(({ using }) => (using === undefined ? [] : [bind(using)]))
    return joined('and', [...conditions(false), joined('or', conditions(true))])
  }

  /** The same of single rows: WITH CHECK, which USING stands for where there is none, or USING itself. */
  checks(
    command: PolicyCommand,
    part: 'using' | 'check',
    bind: (e: Expression) => Expression,
  ): { readonly policy: string | undefined; readonly condition: Expression }[] {
    const of = (policy: PolicyRow): Expression | undefined =>
      part === 'check' ? (policy.check ?? policy.using) : policy.using
    const permissive = this.#of(command, true).flatMap((policy) => of(policy) ?? [])
    if (permissive.length === 0) return [{ policy: undefined, condition: joined('or', []) }]
    return [
      { policy: undefined, condition: joined('or', permissive.map(bind)) },
      ...this.#of(command, false).flatMap((policy) => {
        const condition = of(policy)
        return condition === undefined ? [] : [{ policy: policy.name, condition: bind(condition) }]
      }),
    ]
  }
}

/** None: true for `and`, false for `or`. */
function joined(kind: 'and' | 'or', args: readonly Expression[]): Expression {
  if (args.length === 1) return args[0]!
  if (args.length === 0) return { kind: 'const', value: kind === 'and', type: OID.bool, typmod: -1 }
  return { kind, args, type: OID.bool, typmod: -1 }
}
