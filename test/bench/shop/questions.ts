/** The shop's queries by name, and a session that answers them as text, row by row in the server's order. */
import { readFileSync } from 'node:fs'
import pg from 'pg'
import type { TestServer } from '../../support/server.ts'

export interface Question {
  readonly name: string
  readonly text: string
}

export const QUESTIONS: readonly Question[] = [
  ...readFileSync(new URL('queries.sql', import.meta.url), 'utf8').matchAll(/^-- (.+)\n([^-\n][^;]+);/gm),
].map(([, name, text]) => ({ name: name!, text: text! }))

export interface Analyst {
  ask(text: string): Promise<string[]>
  close(): Promise<void>
}

export async function connectAnalyst({ host, port }: TestServer, database: string): Promise<Analyst> {
  const types = { getTypeParser: () => (text: string) => text }
  const client = new pg.Client({ host, port, database, user: 'postgres', types })
  await client.connect()
  return {
    ask: async (text) => (await client.query({ text, rowMode: 'array' })).rows.map((row) => JSON.stringify(row)),
    close: () => client.end(),
  }
}
