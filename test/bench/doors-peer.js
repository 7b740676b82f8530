/** What people would write instead of the HTTP door: fastify and a pool of pg in front of PostgreSQL. Prints its port. */
import { fastify } from 'fastify'
import pg from 'pg'

const pool = new pg.Pool({ host: '127.0.0.1', port: Number(process.argv[2]), user: 'postgres', database: 'alopex' })
const app = fastify()
app.post('/v1/query', async ({ body }) => ({ rows: (await pool.query(body.sql, body.params)).rows }))
await app.listen({ host: '127.0.0.1', port: 0 })
console.log(app.server.address().port)
