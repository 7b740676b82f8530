/**
 * A PL/pgSQL body as it was read: blocks, declarations and statements. SQL inside stays text; names are not looked up yet.
 * `line` is the line of a statement in the body, from 1, as errors show it.
 */

/** SQL as it was written, and where in the body. */
export interface Fragment {
  readonly text: string
  readonly at: number
  /** How errors speak of it. */
  readonly kind: 'expression' | 'statement' | 'assignment'
  /** Of an assignment's value: the whole of it, which errors show, and where the value stands in it. */
  readonly whole?: { readonly text: string; readonly before: number }
}

/** `a`, `a.b`: a variable, or a field of one. */
export interface Name {
  readonly path: readonly string[]
  readonly at: number
}

export type Declaration = { readonly name: string; readonly at: number; readonly line: number } & (
  | {
      readonly kind: 'variable'
      readonly type: TypeText
      readonly constant: boolean
      readonly notNull: boolean
      readonly value: Fragment | undefined
    }
  | { readonly kind: 'alias'; readonly of: Name | number }
  | {
      readonly kind: 'cursor'
      readonly scroll: boolean | undefined
      readonly parameters: readonly { readonly name: string; readonly at: number; readonly type: TypeText }[]
      readonly query: Fragment
    }
)

/** `like`: the type of a variable or column (%TYPE), `row`: of a table's rows (%ROWTYPE). */
export interface TypeText {
  readonly kind: 'type' | 'like' | 'row'
  readonly text: string
  readonly path: readonly string[]
  /** `t.a%TYPE[]` is not PostgreSQL 15's; the collation of COLLATE. */
  readonly collation: readonly string[] | undefined
  readonly at: number
}

interface Placed {
  readonly line: number
}

export interface Block extends Placed {
  readonly kind: 'block'
  readonly label: string | undefined
  readonly declarations: readonly Declaration[]
  readonly body: readonly Statement[]
  readonly handlers: readonly Handler[] | undefined
}
export interface Handler extends Placed {
  /** Names, and SQLSTATEs of five characters. */
  readonly conditions: readonly { readonly name?: string; readonly code?: string; readonly at: number }[]
  readonly body: readonly Statement[]
}

/** INTO a, b: where a row goes. */
export interface Into {
  readonly strict: boolean
  readonly targets: readonly Name[]
}

interface Loop extends Placed {
  readonly label: string | undefined
  readonly body: readonly Statement[]
}

export type FetchDirection =
  | { readonly kind: 'relative' | 'absolute'; readonly count: Fragment | number }
  /** So many rows forward or backward: for MOVE. */
  | { readonly kind: 'forward' | 'backward'; readonly count: Fragment | 'all' | number }

export type RaiseLevel = 'debug' | 'log' | 'info' | 'notice' | 'warning' | 'exception'

export interface CursorArguments {
  readonly values: readonly { readonly name: string | undefined; readonly value: Fragment }[]
  readonly at: number
}

export type Statement =
  | Block
  | (Placed & { readonly kind: 'null' })
  | (Placed & {
      readonly kind: 'assign'
      readonly target: Name
      /** x[1].f := …: what follows the name. */
      readonly subscripts: string
      readonly value: Fragment
    })
  | (Placed & {
      readonly kind: 'if'
      readonly branches: readonly {
        readonly condition: Fragment
        readonly line: number
        readonly body: readonly Statement[]
      }[]
      readonly otherwise: readonly Statement[] | undefined
    })
  | (Placed & {
      readonly kind: 'case'
      readonly value: Fragment | undefined
      readonly branches: readonly {
        readonly when: readonly Fragment[]
        readonly line: number
        readonly body: readonly Statement[]
      }[]
      readonly otherwise: readonly Statement[] | undefined
    })
  | (Loop & { readonly kind: 'loop' })
  | (Loop & { readonly kind: 'while'; readonly condition: Fragment })
  | (Loop & {
      readonly kind: 'for-integer'
      readonly variable: Name
      readonly reverse: boolean
      readonly from: Fragment
      readonly to: Fragment
      readonly by: Fragment | undefined
    })
  | (Loop & {
      readonly kind: 'for-query'
      readonly targets: readonly Name[]
      readonly query: Fragment
      /** The query could as well name a cursor: `c`, `c(1, 2)`. */
      readonly cursor: Name | undefined
      readonly arguments: CursorArguments | undefined
    })
  | (Loop & {
      readonly kind: 'for-execute'
      readonly targets: readonly Name[]
      readonly text: Fragment
      readonly using: readonly Fragment[]
    })
  | (Loop & {
      readonly kind: 'foreach'
      readonly targets: readonly Name[]
      readonly slice: number
      readonly array: Fragment
    })
  | (Placed & {
      readonly kind: 'exit' | 'continue'
      readonly label: string | undefined
      readonly at: number
      readonly condition: Fragment | undefined
    })
  | (Placed & { readonly kind: 'return'; readonly value: Fragment | undefined; readonly at: number })
  | (Placed & { readonly kind: 'return-next'; readonly value: Fragment | undefined; readonly at: number })
  | (Placed & { readonly kind: 'return-query'; readonly query: Fragment; readonly at: number })
  | (Placed & {
      readonly kind: 'return-execute'
      readonly text: Fragment
      readonly using: readonly Fragment[]
      readonly at: number
    })
  | (Placed & {
      readonly kind: 'raise'
      readonly level: RaiseLevel
      /** Absent with all else: the error that is being handled, once more. */
      readonly message: string | undefined
      readonly parameters: readonly Fragment[]
      readonly condition: string | undefined
      readonly options: readonly { readonly name: RaiseOption; readonly value: Fragment }[]
    })
  | (Placed & { readonly kind: 'assert'; readonly condition: Fragment; readonly message: Fragment | undefined })
  | (Placed & { readonly kind: 'sql'; readonly query: Fragment; readonly into: Into | undefined })
  | (Placed & { readonly kind: 'perform'; readonly query: Fragment })
  | (Placed & {
      readonly kind: 'execute'
      readonly text: Fragment
      readonly into: Into | undefined
      readonly using: readonly Fragment[]
    })
  | (Placed & {
      readonly kind: 'diagnostics'
      readonly stacked: boolean
      readonly items: readonly { readonly target: Name; readonly item: string }[]
    })
  | (Placed & {
      readonly kind: 'open'
      readonly cursor: Name
      readonly scroll: boolean | undefined
      readonly arguments: CursorArguments | undefined
      readonly query: Fragment | undefined
      /** FOR EXECUTE text USING …. */
      readonly text: Fragment | undefined
      readonly using: readonly Fragment[]
    })
  | (Placed & {
      readonly kind: 'fetch'
      readonly cursor: Name
      readonly direction: FetchDirection
      /** Undefined for MOVE. */
      readonly into: Into | undefined
    })
  | (Placed & { readonly kind: 'close'; readonly cursor: Name })
  | (Placed & { readonly kind: 'commit' | 'rollback'; readonly chain: boolean })

export const RAISE_OPTIONS = [
  'errcode',
  'message',
  'detail',
  'hint',
  'column',
  'constraint',
  'datatype',
  'table',
  'schema',
] as const
export type RaiseOption = (typeof RAISE_OPTIONS)[number]

export interface Body {
  readonly block: Block
  /** #variable_conflict: what a name means that a variable and a column have. */
  readonly conflict: 'error' | 'use_variable' | 'use_column' | undefined
  /** #print_strict_params: whether the errors of INTO STRICT tell the query's parameters. */
  readonly printsParameters: boolean | undefined
  readonly source: string
}
