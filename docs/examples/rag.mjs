// Retrieval-augmented generation: finds the passages of your files that bear on a question, and prints a prompt for a language model.
//
//     node rag.mjs 'How are backups made?' manual/*.md      files are read into ./rag-data
//     node rag.mjs 'Who may connect?' | your-model          and stay there for later questions
import { readFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { Database } from 'alopex'

const DIMENSIONS = 384

// Hashes groups of four letters, so it needs no download and matches spelling only. To match meaning, call an embedding model here.
async function embed(text) {
  const vector = new Float32Array(DIMENSIONS)
  const letters = ` ${text.toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, ' ')} `.padEnd(4)
  for (let at = 0; at + 4 <= letters.length; at++) {
    const hash = crc32(letters.slice(at, at + 4))
    vector[hash % DIMENSIONS] += hash >>> 31 ? 1 : -1
  }
  return vector
}

const [question, ...files] = process.argv.slice(2)
if (question === undefined) {
  console.error('usage: node rag.mjs QUESTION [FILE...]')
  process.exit(2)
}

const db = await Database.open('./rag-data')
await db.execute(`
  CREATE TABLE IF NOT EXISTS passages (file text, place int, body text, embedding vector(${DIMENSIONS}), PRIMARY KEY (file, place));
  CREATE INDEX IF NOT EXISTS passages_near ON passages USING hnsw (embedding vector_cosine_ops)`)

for (const file of files) {
  const passages = (await readFile(file, 'utf8')).split(/\n\s*\n/).map((each) => each.trim()).filter(Boolean)
  // A file's old passages are replaced all at once.
  await db.transaction(async (tx) => {
    await tx.execute('DELETE FROM passages WHERE file = $1', [file])
    for (const [place, body] of passages.entries())
      await tx.execute('INSERT INTO passages VALUES ($1, $2, $3, $4)', [file, place, body, await embed(body)])
  })
}

const nearest = await db.query('SELECT file, body FROM passages ORDER BY embedding <=> $1 LIMIT 3', [await embed(question)])
await db.close()

console.log('Answer the question from these passages, and name your sources.\n')
for (const { file, body } of nearest) console.log(`[${file}] ${body}\n`)
console.log(`Question: ${question}`)
