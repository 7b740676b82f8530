/**
 * postgres_fdw: tables of another server. A scan reads a cursor there, with the columns it needs and the conditions that can be
 * sent. For an UPDATE or DELETE it locks the rows, and each is then changed by its ctid (locked-rows.ts; for views see direct-change.ts).
 * Joins and aggregates are computed here.
 * https://www.postgresql.org/docs/15/postgres-fdw.html
 */

import type { RelationRow } from '../catalog/catalog.ts'
import type { CompileEnv } from '../executor/env.ts'
import { compilePredicate, compileRow } from '../executor/expression/compile.ts'
import { type ForeignPlan, registerForeignCompiler } from '../executor/foreign.ts'
import { type Execution, type MutableRow, type Operator, Pause } from '../executor/operator.ts'
import { repeatable, stopOf } from '../executor/pace.ts'
import { filtered } from '../executor/simple.ts'
import type { Backend } from '../session/backend.ts'
import type { SessionCallContext } from '../session/call-context.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { install } from '../types/function.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import type { Row } from '../types/value.ts'
import { DBLINK_FUNCTIONS } from './dblink.ts'
import { directChange } from './direct-change.ts'
import { keyColumns, LockedRows } from './locked-rows.ts'
import { type Connect, connectWith, isOn, type Remote, remoteOf } from './remote.ts'
import { RemoteTable } from './remote-table.ts'

type Of<K> = Extract<ForeignPlan, { kind: K }>

export function registerForeignTables(connect: Connect): void {
  connectWith(connect)
  install(DBLINK_FUNCTIONS)
  registerForeignCompiler((plan, env) => {
    const table = env.catalog.relation(plan.table)!
    if (plan.kind === 'merge') throw notSupported('MERGE into a foreign table')
    return plan.kind === 'virtual-scan' ? compileScan(plan, table, env) : compileChange(plan, table, env)
  })
}

const open = (table: RelationRow, x: Execution): [Remote, RemoteTable] => [
  remoteOf((x.context as SessionCallContext).host as Backend, table.foreign!.server),
  new RemoteTable(table, x),
]

const FETCH_ROWS = 1000

function compileScan(plan: Of<'virtual-scan'>, table: RelationRow, env: CompileEnv): Operator {
  const { wanted, withKey } = plan
  const predicate = compilePredicate(plan.filter, env)
  const rows: Operator = {
    *run(x) {
      const [remote, there] = open(table, x)
      const size = Number(there.options.get('fetch_size') ?? FETCH_ROWS)
      const key = withKey ? yield* keyColumns(remote, there.name) : []
      const columns = [...wanted.map((attribute) => there.column(attribute)), ...key]
      const query = `SELECT ${columns.join(', ') || 'NULL'} FROM ${there.name} WHERE ${there.condition(plan.filter, wanted)}`
      // The count has all rows locked before the first is changed: FOR UPDATE passes over those that a cascade has changed meanwhile.
      const whole = withKey ? `SELECT *, count(*) OVER () FROM (${query} FOR UPDATE) locked` : query
      const cursor = remote.newCursor()
      for (let first = `DECLARE ${cursor} NO SCROLL CURSOR FOR ${whole}; `; ; first = '') {
        const reply = yield* remote.ask(`${first}FETCH ${size} FROM ${cursor}`)
        const batch = reply.rows.map((texts) => {
          const row = wanted.map((attribute, i) => there.read(attribute, texts[i]!))
          if (withKey) row.push(JSON.stringify(texts.slice(wanted.length, -1)))
          return row
        })
        if (batch.length > 0) yield batch
        if (reply.rows.length < size) break
      }
      // One that is given up early closes with its transaction.
      yield* remote.ask(`CLOSE ${cursor}`)
    },
  }
  return plan.filter === undefined ? rows : { run: (x) => filtered(plan, rows, predicate, x) }
}

function compileChange(plan: Of<'insert' | 'update' | 'delete'>, table: RelationRow, env: CompileEnv): Operator {
  if (plan.kind !== 'delete' && (plan.checks?.length ?? 0) > 0)
    throw notSupported('WITH CHECK OPTION over a foreign table')
  if (plan.kind !== 'delete' && plan.versions) throw notSupported('RETURNING system columns of a foreign table')
  const input = env.compilePlan(plan.input, env)
  const live = table.columns.filter((column) => !column.dropped)
  const assignments = plan.kind === 'update' ? plan.assignments : []
  const assigned = compileRow(
    assignments.map(({ value }) => value),
    env,
  )
  const returning = plan.returning && compileRow(plan.returning, env)
  return {
    *run(x) {
      const [remote, there] = open(table, x)
      if (!isOn(there.options.get('updatable')))
        throw sqlError('55000', `foreign table "${table.name}" does not allow ${plan.kind}s`)
      const names = live.map(({ number }) => there.column(number)).join(', ')
      const [values, output] = [assigned.bind(x), returning?.bind(x)]
      /** `rest`: what RETURNING may read besides the table's columns. */
      function* send(statement: string, rest: Row) {
        const { rows, count } = yield* remote.ask(output === undefined ? statement : `${statement} RETURNING ${names}`)
        x.affected += count
        if (output !== undefined && rows.length > 0)
          yield rows.map((texts) => output([...live.map(({ number }, i) => there.read(number, texts[i]!)), ...rest]))
        return count
      }
      const direct = plan.kind === 'insert' ? undefined : directChange(plan, live.length, there, x)
      if (direct !== undefined && (yield* isView(remote, there))) return void (yield* send(direct, []))

      const done = new Set<string>()
      const locked = new LockedRows(remote, there.name)
      function* change(kind: 'update' | 'delete', row: Row) {
        const key = row.at(-1) as string
        if (done.has(key)) return
        done.add(key)
        let next: MutableRow | undefined
        while ((next = repeatable(x, values, row)) === undefined) yield stopOf(x)
        const set = assignments.map(
          ({ column, value }, i) => `${there.column(column)} = ${there.literal(value.type, next[i]!)}`,
        )
        const head = kind === 'delete' ? `DELETE FROM ${there.name}` : `UPDATE ${there.name} SET ${set.join(', ')}`
        const mayHaveMoved = done.size > 1
        const count = yield* send(`${head} WHERE ${yield* locked.finding(key, mayHaveMoved)}`, row.slice(live.length))
        if (count === 0 && mayHaveMoved) yield* locked.requireNotLost(key, kind)
      }
      for (const step of input.run(x)) {
        if (step instanceof Pause) yield step
        else if (plan.kind !== 'insert') for (const row of step) yield* change(plan.kind, row)
        else if (step.length > 0) {
          const tuples = step.map((row) => `(${live.map(({ type }, i) => there.literal(type, row[i]!)).join(', ')})`)
          const conflict = plan.conflict.kind === 'nothing' ? ' ON CONFLICT DO NOTHING' : ''
          yield* send(`INSERT INTO ${there.name} (${names}) VALUES ${tuples.join(', ')}${conflict}`, [])
        }
      }
    },
  }
}

/** A table's rows are judged and computed here, by the types and collations that the foreign table declares. */
function* isView(remote: Remote, { name }: RemoteTable): Generator<Pause, boolean, undefined> {
  const { rows } = yield* remote.ask(`SELECT relkind FROM pg_class WHERE oid = ${quoteLiteral(name)}::regclass`)
  return rows[0]?.[0] === 'v'
}
