/** Rows and plans as messages carry them. A message keeps no value's class, so values travel as in temporary files. */
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row, Value } from '../../types/value.ts'
import { Decoder, Encoder } from '../memory/spill.ts'
import type { RowBatch } from '../operator.ts'

/** In memory of their own, which can be given away. */
export function packRows(rows: readonly Row[], staysInProcess = false): Uint8Array {
  const encoder = new Encoder(staysInProcess)
  encoder.reserve(rows.length * (4 + 9 * (rows[0]?.length ?? 0)))
  for (let i = 0; i < rows.length; i++) encoder.list(rows[i]!)
  return new Uint8Array(encoder.buffer.subarray(0, encoder.length))
}

export function unpackRows({ buffer, byteOffset, length }: Uint8Array): RowBatch {
  const decoder = new Decoder(Buffer.from(buffer, byteOffset, length))
  const rows: RowBatch = []
  while (decoder.at < length) rows.push(decoder.list())
  return rows
}

export interface PackedPlan {
  /** The same for as long as the plan is: who has compiled it need not look at the rest. */
  readonly id: number
  /** The root first. Their constants are without values. */
  readonly nodes: readonly Plan[]
  readonly constants: readonly { value: Value }[]
  /** One row: a value for each constant. */
  readonly values: Uint8Array
}

let plans = 0

/** `nodes`: the plan's own, in the order of the packed ones. */
export function packPlan(plan: Plan): { readonly packed: PackedPlan; readonly nodes: readonly Plan[] } {
  const copies = new Map<object, object>()
  const nodes: Plan[] = []
  const constants: { value: Value }[] = []
  const values: Value[] = []
  const copy = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part
    if (Array.isArray(part)) return part.map(copy)
    if (copies.has(part)) return copies.get(part)
    if ('estimate' in part && 'columns' in part) nodes.push(part as Plan)
    const node = part as Expression
    let made: object
    if (node.kind === 'const') {
      constants.push((made = { ...node, value: null }) as { value: Value })
      values.push(node.value)
    } else made = Object.fromEntries(Object.entries(part).map(([name, each]) => [name, copy(each)]))
    copies.set(part, made)
    return made
  }
  copy(plan)
  const packed = nodes.map((node) => copies.get(node) as Plan)
  return { packed: { id: ++plans, nodes: packed, constants, values: packRows([values]) }, nodes }
}

/** Puts the values back; gives the nodes. */
export function unpackPlan({ nodes, constants, values }: PackedPlan): readonly Plan[] {
  const [row] = unpackRows(values)
  constants.forEach((constant, i) => {
    constant.value = row![i]!
  })
  return nodes
}
