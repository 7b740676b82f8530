import type * as Dom from 'slimdom'

export interface PathResult {
  stringValue(): string
  numberValue(): number
  booleanValue(): boolean
}
export interface NodeSet extends PathResult {
  nodes: Dom.Node[]
  size: number
  /** The nodes in order; null: to be made when it is asked for. */
  tree: unknown
  /** Not the library's: see evaluator.ts. */
  members?: Set<Dom.Node>
  add(node: Dom.Node): void
  first(): Dom.Node | null
  stringForNode(node: Dom.Node): string
  toUnsortedArray(): Dom.Node[]
}
export interface Step {
  readonly axis: number
  readonly nodeTest: { readonly type: number; matches(node: Dom.Node, context: unknown): boolean }
  /** A bare number is a `filter` with nothing behind it. */
  readonly predicates: readonly { readonly filter?: unknown }[]
}
export type PathFunction = (context: { contextNode: Dom.Node }, ...args: PathResult[]) => string | number
export interface CompiledPath {
  evaluate(options: { node: Dom.Node; namespaces(prefix: string): string; functions(name: string, namespace: string): PathFunction | undefined }): PathResult
}

export function dom(): typeof Dom
export function xpath(): {
  parse(text: string): CompiledPath
  PathExpr: {
    applyStep(step: Step, context: unknown, node: Dom.Node): Dom.Node[]
    applySteps(steps: readonly Step[], context: unknown, nodes: Dom.Node[]): Dom.Node[]
  }
  Step: Readonly<Record<'ANCESTORORSELF' | 'ATTRIBUTE' | 'CHILD' | 'DESCENDANTORSELF' | 'FOLLOWINGSIBLING' | 'PRECEDINGSIBLING' | 'SELF', number>>
  NodeTest: { readonly NODE: number }
  XNodeSet: { new (): NodeSet; prototype: NodeSet }
  XNumber: { new (): { num: number }; prototype: { num: number; numberFormat: RegExp; toString(): string } }
  XBoolean: new () => { b: boolean }
}
