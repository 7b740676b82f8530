/** The one list of which node of a plan has which inputs. Subqueries' plans are parts of expressions. */
import type { Plan } from './plan.ts'

export function inputsOf(plan: Plan): readonly Plan[] {
  switch (plan.kind) {
    case 'filter':
    case 'sample':
    case 'project':
    case 'project-set':
    case 'sort':
    case 'limit':
    case 'unique':
    case 'group-top':
    case 'aggregate':
    case 'window':
    case 'materialize':
    case 'gather':
    case 'lock-rows':
    case 'insert':
    case 'update':
    case 'delete':
    case 'merge':
      return [plan.input]
    case 'nested-loop':
    case 'hash-join':
    case 'merge-join':
      return [plan.outer, plan.inner]
    case 'append':
      return plan.inputs
    case 'set-op':
      return [plan.left, plan.right]
    case 'recursive-union':
      return [plan.base, plan.step]
    case 'with':
      return [...plan.ctes.map((cte) => cte.plan), plan.body]
    default:
      return []
  }
}

/** The node over other inputs; itself where `f` changes none. */
export function mapInputs(plan: Plan, f: (input: Plan) => Plan): Plan {
  const made = new Map<unknown, Plan>(inputsOf(plan).map((input) => [input, f(input)]))
  if ([...made].every(([input, other]) => input === other)) return plan
  if (plan.kind === 'append') return { ...plan, inputs: plan.inputs.map((input) => made.get(input)!) }
  const fields = Object.entries(plan).map(([name, part]) => [name, made.get(part) ?? part])
  const node = Object.fromEntries(fields) as Plan
  return node.kind === 'with'
    ? { ...node, ctes: node.ctes.map((cte) => ({ ...cte, plan: made.get(cte.plan)! })) }
    : node
}

/** A nested loop that only fills slots for its inner side has one row of nothing outside. */
export const onlyFillsSlots = ({ outer, params, on }: Extract<Plan, { kind: 'nested-loop' }>): boolean =>
  outer.kind === 'result' &&
  outer.targets.length === 0 &&
  outer.filter === undefined &&
  params.length > 0 &&
  on === undefined
