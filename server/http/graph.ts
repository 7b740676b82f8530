/** A walk over a table of edges, by alopex_graph_traverse (sql/catalog/own-routines/graph.ts). */
import { SqlError } from '../../sql/types/error.ts'
import { type Link, textsOf } from '../doors/link.ts'
import { forFeature } from '../doors/pool.ts'
import { type Call, inSession, type Route, wholeNumber } from './route.ts'
import { Allowance, ROWS_MAX } from './rows.ts'
import { notFound, tableName } from './tables.ts'

const USUAL_EDGES = 'alopex.edges'

/** Nobody has named the usual table, so it must be one that the role can trust. */
const overEdges = (work: (link: Link, call: Call) => Promise<string>) => (call: Call) =>
  inSession(work)(call.query.edges === undefined ? { ...call, caller: forFeature(call.caller, 'edges') } : call)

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
      require_complete: 'changes nothing: a part that cannot be reached is always an error',
    },
    required: ['from'],
    answer: overEdges(async (link, { query }) => {
      const { from, direction = 'outbound', edges: table, source = 'source', target = 'target' } = query
      const depth = wholeNumber(query.depth, 'depth', 0, 1000) ?? 1
      const most = wholeNumber(query.max_edges, 'max_edges', 0, ROWS_MAX - 1) ?? 10_000
      if (!['outbound', 'inbound', 'both'].includes(direction))
        throw new SqlError('22023', 'direction must be outbound, inbound or both')
      const allowance = new Allowance()
      const depths = new Map<string, number>()
      const edges: string[] = []
      const row = (bytes: Buffer, at: number): void => {
        const [node, step, begin, end, edge] = textsOf(bytes, at, 5)
        allowance.take(edge?.length ?? 0)
        if (!depths.has(node!)) depths.set(node!, Number(step))
        if (edge !== null)
          edges.push(
            `{"source":${JSON.stringify(begin)},"target":${JSON.stringify(end)},"depth":${step},"row":${edge}}`,
          )
      }
      const parameters = [
        tableName(table ?? USUAL_EDGES),
        from!,
        String(depth),
        direction,
        source,
        target,
        String(most),
      ]
      try {
        await link.run('select * from pg_catalog.alopex_graph_traverse($1, $2, $3, $4, $5, $6, $7)', parameters, {
          columns: () => {},
          row,
        })
      } catch (error) {
        // Where nobody has made the usual table there are no edges.
        if (table !== undefined || notFound(error) === error) throw notFound(error)
      }
      const nodes = JSON.stringify([...depths].map(([id, steps]) => ({ id, depth: steps })))
      return `{"nodes":${nodes},"edges":[${edges.join(',')}],"complete":true}`
    }),
  },
]
