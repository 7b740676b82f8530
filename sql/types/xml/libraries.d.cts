import type * as Dom from 'slimdom'

export interface PathResult {
  stringValue(): string
  numberValue(): number
  booleanValue(): boolean
}
export interface CompiledPath {
  evaluate(options: { node: Dom.Node; namespaces(prefix: string): string }): PathResult
}

export function dom(): typeof Dom
export function xpath(): {
  parse(text: string): CompiledPath
  XNodeSet: new () => PathResult & { toUnsortedArray(): Dom.Node[] }
  XNumber: new () => { num: number }
  XBoolean: new () => { b: boolean }
}
