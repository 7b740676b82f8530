/** Many schedules of peers that sync: node test/sync/schedules.ts [last seed: 10000] [first seed: 1] */
import { runSchedules } from './schedule.ts'

const [to = 10_000, from = 1] = process.argv.slice(2).map(Number)
const conflicts = runSchedules(from, to)
console.log(`${to - from + 1} schedules converged and lost no write; ${conflicts} conflicts were left to decide`)
