/** What the door tells of the server and of itself: health, figures, its routes as OpenAPI, and a page to try them. */
import { sqlError } from '../../sql/types/error.ts'
import { registryOf } from '../monitoring/metrics.ts'
import { PAGE, PAGE_POLICY } from './page.ts'
import { inSession, objectOf, type Route } from './route.ts'

export function aboutRoutes(others: readonly Route[]): readonly Route[] {
  const open = { method: 'GET', isPublic: true } as const
  const own: readonly Route[] = [
    { ...open, path: '/health', summary: '200 while the process answers.', answer: () => '{"status":"ok"}' },
    {
      ...open,
      path: '/ready',
      summary: '200 while it takes queries, else 503.',
      answer: ({ house }) => {
        if (!house.isReady) throw sqlError('57P03', 'this node takes no queries now')
        return '{"status":"ready"}'
      },
    },
    {
      method: 'GET',
      path: '/metrics',
      summary: 'Figures for Prometheus, as on --metrics-port.',
      answer: async (call) => {
        // Whoever may have a session may see them.
        await inSession(async () => {})(call)
        const registry = registryOf(call.house.options.database)
        call.reply.header('content-type', registry.contentType)
        return registry.metrics()
      },
    },
    {
      ...open,
      path: '/openapi.json',
      summary: 'These routes.',
      answer: ({ house }) => JSON.stringify(openApi([...others, ...own], house.options.version)),
    },
    {
      ...open,
      path: '/docs',
      summary: 'A page to try them.',
      answer: ({ reply }) => {
        reply.header('content-type', 'text/html; charset=utf-8').header('content-security-policy', PAGE_POLICY)
        return PAGE
      },
    },
  ]
  return own
}

function openApi(routes: readonly Route[], version: string): object {
  const paths: Record<string, object> = {}
  for (const route of routes) {
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route) }
  }
  const text = { type: 'string' }
  const error = {
    type: 'object',
    properties: { code: text, message: text, detail: text, hint: text },
    required: ['code', 'message'],
  }
  return {
    openapi: '3.1.0',
    info: { title: 'Alopex', version },
    paths,
    security: [{}, { token: [] }, { password: [] }],
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' }, password: { type: 'http', scheme: 'basic' } },
      schemas: { Error: objectOf({ error }, 'error') },
    },
  }
}

function operationOf({ summary, path, query, required = [], body, example, isPublic }: Route): object {
  const schema = { type: 'string' }
  const inPath = [...path.matchAll(/:(\w+)/g)].map(([, name]) => ({ name, in: 'path', required: true, schema }))
  const inQuery = Object.entries(isPublic ? {} : { ...query, database: 'which database (alopex)' }).map(
    ([name, description]) => ({
      name,
      in: 'query',
      description,
      required: required.includes(name),
      schema,
    }),
  )
  const content =
    body === 'raw'
      ? { 'application/json': { example }, 'text/plain': { schema } }
      : { 'application/json': { schema: body, example } }
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(body !== undefined && { requestBody: { required: true, content } }),
    responses: {
      '2XX': { description: 'Done.' },
      default: {
        description: 'Refused or failed.',
        content: { 'application/json': { schema: { $ref: '#/components/schemas/Error' } } },
      },
    },
  }
}
