/** The way down is what node-pg-migrate infers from this. */
export function up(pgm) {
  pgm.createTable('notes', { id: 'id', title: { type: 'text', notNull: true, unique: true }, facts: 'jsonb' })
  pgm.addColumn('notes', { edits: { type: 'integer', notNull: true, default: 0 } })
  pgm.createIndex('notes', 'facts', { method: 'gin' })
  const trigger = { when: 'BEFORE', operation: 'UPDATE', level: 'ROW', language: 'plpgsql' }
  pgm.createTrigger('notes', 'count_edit', trigger, 'begin new.edits := old.edits + 1; return new; end')
}
