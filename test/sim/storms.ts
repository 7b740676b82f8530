/**
 * Storms by the thousand: `node test/sim/storms.ts SEEDS [FILE]`. The file says how far it came, so that it can be stopped at any time
 * and goes on there.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { storm } from './storm.ts'

const [seeds = '100000', file = 'storms.json'] = process.argv.slice(2)
const state: { seed: number; wrong: number[] } = existsSync(file)
  ? JSON.parse(readFileSync(file, 'utf8'))
  : { seed: 0, wrong: [] }
while (state.seed < Number(seeds)) {
  state.seed++
  const { wrong } = await storm(state.seed).catch((error: Error) => ({ wrong: error.message }))
  if (wrong !== undefined) {
    state.wrong.push(state.seed)
    console.log(`seed ${state.seed}: ${wrong}`)
  }
  if (state.seed % 100 === 0 || wrong !== undefined) writeFileSync(file, JSON.stringify(state))
}
writeFileSync(file, JSON.stringify(state))
console.log(`${state.seed} storms, ${state.wrong.length} went wrong`)
process.exit(state.wrong.length === 0 ? 0 : 1)
