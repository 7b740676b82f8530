// A command-line tool that keeps notes in ./notes-data. Several may run at once: leave `watch` open, and add a note in another terminal.
import { Database } from 'alopex'

const ALL = 'SELECT id, body FROM notes ORDER BY id'
const MATCHING = `SELECT id, body FROM notes WHERE to_tsvector('english', body) @@ websearch_to_tsquery('english', $1) ORDER BY id`

function show(notes) {
  for (const { id, body } of notes) console.log(`${id}\t${body}`)
}

const commands = {
  add: async (db, body) => show(await db.query('INSERT INTO notes (body) VALUES ($1) RETURNING id, body', [body])),
  list: async (db) => show(await db.query(ALL)),
  find: async (db, words) => show(await db.query(MATCHING, [words])),
  async remove(db, id) {
    if ((await db.execute('DELETE FROM notes WHERE id = $1', [id])) === 0) throw new Error(`there is no note ${id}`)
  },
  async watch(db) {
    for await (const notes of db.live(ALL)) {
      console.clear()
      show(notes)
    }
  },
}

const [command, ...words] = process.argv.slice(2)
if (!Object.hasOwn(commands, command)) {
  console.error('usage: node notes.mjs add TEXT | list | find WORDS | remove ID | watch')
  process.exit(2)
}

const db = await Database.open('./notes-data')
try {
  await db.execute('CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, body text NOT NULL)')
  await commands[command](db, words.join(' '))
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  await db.close()
}
