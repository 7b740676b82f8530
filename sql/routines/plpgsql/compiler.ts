/**
 * What writes instructions: their list, the places they stand for, jumps to places not yet known, and the variables in sight.
 * compile.ts, loops.ts, rows.ts and messages.ts write with it, each its own statements.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import type { Backend } from '../../session/backend.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Target } from './assign.ts'
import { asText, type Evaluate, expression, partAssigned, type Wanted } from './expressions.ts'
import type { Frame, Instruction, Place, RowLoop } from './machine.ts'
import { statement } from './queries.ts'
import type { Scope, Variable } from './scope.ts'
import type { Surroundings } from './texts.ts'
import type { Body, Fragment, Name, Statement } from './tree.ts'

/** A place to jump to; `at` is known when all is written. */
export interface Label {
  at: number
}

/** A block or loop that EXIT and CONTINUE can mean. */
export interface Surrounding {
  readonly name: string | undefined
  readonly isLoop: boolean
  /** FOR and FOREACH do, however they are left. */
  readonly setsFound?: boolean
  readonly exit: Label
  readonly next: Label | undefined
  /** How many blocks with EXCEPTION, and handlers, are around it. */
  readonly active: number
  readonly handling: number
}

/** What a function gives back. */
export interface Returns {
  readonly type: Oid
  readonly isSet: boolean
  /** OUT parameters and the columns of RETURNS TABLE. */
  readonly outs: readonly Variable[]
  readonly kind: 'value' | 'row' | 'record' | 'void' | 'trigger'
  readonly isProcedure: boolean
}

export class Compiler implements Surroundings {
  readonly session: Backend
  readonly row: FunctionRow | undefined
  returns: Returns
  readonly source: string
  readonly conflict: Surroundings['conflict']
  readonly printsParameters: Body['printsParameters']
  readonly instructions: Instruction[] = []
  readonly places: Place[] = []
  readonly variables: Variable[] = []
  scope: Scope
  readonly around: Surrounding[] = []
  active = 0
  handling = 0
  loops = 0
  readonly rowLoops: RowLoop[] = []
  /** Declarations that hide a variable around them. */
  readonly shadowing: { readonly name: string; readonly at: number }[] = []
  found!: Variable
  /** COMMIT or ROLLBACK is somewhere inside: rows of open loops must outlive the transaction. */
  endsTransactions = false
  /** That of the call's arguments: variables have it unless they state their own. */
  collation: Oid | undefined
  /** CALL or DO is somewhere inside: the procedure may end the transaction too. */
  callsProcedures = false
  #place: Place = { line: 0, what: undefined }

  constructor(session: Backend, row: FunctionRow | undefined, body: Body, returns: Returns, scope: Scope) {
    this.session = session
    this.row = row
    this.returns = returns
    this.source = body.source
    this.conflict = body.conflict
    this.printsParameters = body.printsParameters
    this.scope = scope
  }

  /** What follows stands for this statement. */
  place(line: number, what: string | undefined): void {
    this.#place = { line, what }
  }
  get next(): number {
    return this.instructions.length
  }
  /** Writes an instruction; `make` is told where the next one is. */
  emit(make: (next: number) => Instruction): void {
    this.places.push(this.#place)
    this.instructions.push(make(this.instructions.length + 1))
  }
  label(): Label {
    return { at: -1 }
  }
  set(label: Label): void {
    label.at = this.next
  }

  variable(name: string, type: Oid, options: Partial<Variable> = {}): Variable {
    const ofType = this.session.catalog.typeRow(type)?.collation
    const made: Variable = {
      name,
      slot: this.variables.length,
      type,
      typmod: -1,
      constant: false,
      notNull: false,
      shape: this.shapeOf(type),
      ...(ofType && type !== OID.name ? { collation: this.collation ?? ofType } : {}),
      ...options,
    }
    this.variables.push(made)
    return made
  }
  /** A place for what the compiler itself keeps. */
  slot(): number {
    return this.variable('', OID.text).slot
  }
  shapeOf(type: Oid): Variable['shape'] {
    if (type === OID.record) return 'record'
    let row = this.session.catalog.typeRow(type)
    while (row?.kind === 'd') row = this.session.catalog.typeRow(row.baseType)
    return row?.kind === 'c' ? 'row' : 'scalar'
  }

  error(message: string, at: number, code = '42601'): SqlError {
    return sqlError(code, message, { position: at + 1 })
  }

  /** The variable that a name means. `write`: it is going to be assigned to. */
  target(name: Name, write = true): Target {
    const found = this.scope.find(name.path)
    const shown = name.path.join('.')
    if (found === undefined || found.rest.length > 1) throw this.error(`"${shown}" is not a known variable`, name.at)
    const { variable, rest } = found
    if (write && variable.constant)
      throw this.error(`variable "${variable.name}" is declared CONSTANT`, name.at, '22005')
    return { variable, field: rest[0] }
  }

  value(fragment: Fragment, wanted?: Wanted, type?: (found: Wanted) => void): Evaluate {
    return expression(this, this.scope, fragment, wanted, type)
  }
  text(fragment: Fragment): (frame: Frame) => string | null {
    return asText(this, this.scope, fragment)
  }
  isTrue(fragment: Fragment): Evaluate {
    return this.value(fragment, { type: OID.bool, typmod: -1 })
  }
  /** The whole, or the field, that a path names, with a part of it replaced. */
  part(path: readonly string[], subscripts: string, fragment: Fragment): Evaluate {
    return partAssigned(this, this.scope, path, subscripts, fragment)
  }
  query(fragment: Fragment, scope = this.scope) {
    return statement(this, scope, fragment)
  }
}

export type StatementOf<K extends Statement['kind']> = Extract<Statement, { kind: K }>
