/** SQL over HTTP: one statement, or several in one transaction. Values travel as parameters and never become SQL. */
import { SqlError } from '../../sql/types/error.ts'
import { checkStatement } from '../doors/statements.ts'
import { errorJson, statusOf } from './errors.ts'
import { parametersOf } from './json.ts'
import { answerRows, inSession, objectOf, type Route } from './route.ts'
import { Allowance, JsonRows } from './rows.ts'

interface Statement {
  readonly sql: string
  readonly params?: readonly unknown[]
}
interface Transaction {
  readonly statements: readonly Statement[]
  readonly isolation?: string
  readonly read_only?: boolean
}

const STATEMENT = objectOf({ sql: { type: 'string' }, params: { type: 'array' } }, 'sql')

export const QUERY_ROUTES: readonly Route[] = [
  {
    method: 'POST',
    path: '/v1/query',
    summary: 'Runs one statement. With Accept: application/x-ndjson or text/csv its rows are streamed.',
    body: STATEMENT,
    repeats: 'body',
    example: { sql: 'select $1::int + 1 as answer', params: [41] },
    answer: inSession(async (link, call) => {
      const { sql, params = [] } = call.body as Statement
      checkStatement(sql)
      return answerRows(link, call, sql, await parametersOf(link, sql, params))
    }),
  },
  {
    method: 'POST',
    path: '/v1/transaction',
    summary: 'Runs statements in one transaction: all of them, or none.',
    body: objectOf(
      {
        statements: { type: 'array', items: STATEMENT, minItems: 1, maxItems: 10_000 },
        isolation: { enum: ['read committed', 'repeatable read', 'serializable'] },
        read_only: { type: 'boolean' },
      },
      'statements',
    ),
    example: { statements: [{ sql: 'select 1 as one' }, { sql: 'select $1 as two', params: ['2'] }] },
    answer: inSession(async (link, { body, reply }) => {
      const { statements, isolation, read_only } = body as Transaction
      for (const { sql } of statements) checkStatement(sql)
      const modes = `${isolation === undefined ? '' : `isolation level ${isolation}`} ${read_only === true ? 'read only' : ''}`
      const allowance = new Allowance()
      const results: string[] = []
      try {
        await link.transaction(async () => {
          for (const { sql, params = [] } of statements) {
            const rows = new JsonRows(allowance)
            results.push(rows.result(await link.run(sql, await parametersOf(link, sql, params), rows)))
          }
        }, modes)
      } catch (error) {
        if (!(error instanceof SqlError) || results.length === statements.length) throw error
        reply.code(statusOf(error))
        return errorJson(error, { statement: results.length })
      }
      return `{"results":[${results.join(',')}]}`
    }),
  },
]
