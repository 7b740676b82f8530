/** What drizzle-kit generates its migration from. */
import { index, integer, jsonb, pgTable, serial, text } from 'drizzle-orm/pg-core'

export const notes = pgTable(
  'notes',
  {
    id: serial().primaryKey(),
    title: text().notNull().unique(),
    facts: jsonb(),
    edits: integer().notNull().default(0),
  },
  (table) => [index().using('gin', table.facts)],
)
