/** A walk over a table of edges, by alopex_graph_walk (sql/catalog/own-routines/graph.ts). */
import { SqlError } from '../../sql/types/error.ts'
import { type Link, textsOf } from '../doors/link.ts'
import { forFeature } from '../doors/pool.ts'
import { type Call, inSession, type Route, rereading, trueOrFalse, wholeNumber } from './route.ts'
import { Allowance, ROWS_MAX } from './rows.ts'
import { notFound, tableName } from './tables.ts'

const USUAL_EDGES = 'alopex.edges'
/** The table's name is looked up when the statement runs: one that is found at Bind may be gone by then. */
const WALK =
  'select * from pg_catalog.alopex_graph_walk($1::pg_catalog.text::pg_catalog.regclass, $2, $3, $4, $5, $6, $7, $8)'
/** For nodes of earlier releases, each of which has all ranges. */
const WHOLE_WALK = `select case when edge is null then 'start' else 'edge' end, *, $8::boolean
  from pg_catalog.alopex_graph_traverse($1, $2, $3, $4, $5, $6, $7)`

/** Nobody has named the usual table, so it must be one that the role can trust. */
const overEdges = (work: (link: Link, call: Call) => Promise<string>) => (call: Call) =>
  inSession(rereading(work))(
    call.query.edges === undefined ? { ...call, caller: forFeature(call.caller, 'edges') } : call,
  )

export const GRAPH_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/graph/traverse',
    summary: 'The nodes that can be reached from one, and the edges on the way.',
    query: {
      from: 'where to begin',
      depth: 'steps at most (1)',
      direction: 'outbound, inbound or both (outbound)',
      edges: `the table (${USUAL_EDGES})`,
      source: 'its column for where an edge begins (source)',
      target: 'and for where it ends (target)',
      max_edges: 'more edges are an error (10000)',
      require_complete: 'true: a range that cannot be reached is an error, and no gap that "missing" names (false)',
    },
    required: ['from'],
    answer: overEdges(async (link, { query, house }) => {
      const { from, direction = 'outbound', edges: table, source = 'source', target = 'target' } = query
      const depth = wholeNumber(query.depth, 'depth', 0, 1000) ?? 1
      const most = wholeNumber(query.max_edges, 'max_edges', 0, ROWS_MAX - 1) ?? 10_000
      if (!['outbound', 'inbound', 'both'].includes(direction))
        throw new SqlError('22023', 'direction must be outbound, inbound or both')
      const allowance = new Allowance()
      const depths = new Map<string, number>()
      const [edges, asked, missing]: [string[], string[], string[]] = [[], [], []]
      const row = (bytes: Buffer, at: number): void => {
        const [kind, node, step, begin, end, detail] = textsOf(bytes, at, 6)
        allowance.take(detail?.length ?? 0)
        if (node !== null && !depths.has(node!)) depths.set(node!, Number(step))
        if (kind === 'edge')
          edges.push(
            `{"source":${JSON.stringify(begin)},"target":${JSON.stringify(end)},"depth":${step},"row":${detail}}`,
          )
        else if (kind !== 'start') (kind === 'asked' ? asked : missing).push(JSON.stringify(JSON.parse(detail!)))
      }
      const parameters = [
        tableName(table ?? USUAL_EDGES),
        from!,
        String(depth),
        direction,
        source,
        target,
        String(most),
        String(trueOrFalse(query.require_complete, 'require_complete')),
      ]
      try {
        await link.run(house.hasOlderNodes ? WHOLE_WALK : WALK, parameters, {
          columns: () => {},
          row,
        })
      } catch (error) {
        // Where nobody has made the usual table there are no edges.
        if (table !== undefined || notFound(error) === error) throw notFound(error)
      }
      const nodes = JSON.stringify([...depths].map(([id, steps]) => ({ id, depth: steps })))
      return `{"nodes":${nodes},"edges":[${edges}],"complete":${missing.length === 0},"missing":[${missing}],"asked":[${asked}]}`
    }),
  },
]
