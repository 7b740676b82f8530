/**
 * What contains expressions and is contained in them. binder.ts joins the circle here, so that the files of the binder need
 * not import each other.
 */
import type { FuncCall, Node } from '@pgsql/types'
import type { Expression } from '../plan/expression.ts'
import type { Query } from '../plan/query.ts'
import type { BindContext } from './context.ts'
import type { Scope } from './scope.ts'

export interface Containers {
  expression(b: BindContext, scope: Scope, node: Node): Expression
  subquery(b: BindContext, scope: Scope, node: Node): Query
  call(b: BindContext, scope: Scope, node: FuncCall): Expression
  /** `row.name` where the row has no such field: the function of that name, called with the row. undefined: there is none. */
  method(b: BindContext, scope: Scope, row: Expression, name: string, location?: number): Expression | undefined
}

let provided: Containers | undefined

export const provideContainers = (given: Containers): void => {
  provided = given
}
export const containers = (): Containers => provided!
