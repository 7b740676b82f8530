/**
 * Many drivers write their values into the text, and planning takes ten times as long as a short query runs. So literals that have
 * been seen to vary become parameters, and all texts of a shape share one plan:
 *
 *     select b from t where a = 17 and c = 'x' limit 5       runs as it is written
 *     select b from t where a = 42 and c = 'x' limit 5       is kept as … a = $1 and c = 'x' limit 5
 *
 * What never varies stays a constant, for partial indexes and estimates. What may not vary (spots.ts, trial.ts) stays too, and texts
 * that differ in it have plans of their own.
 */
import type { A_Const, Node } from '@pgsql/types'
import { LRUCache } from 'lru-cache'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Places, Taken } from '../../executor/exchange/loans.ts'
import { tagOf } from '../../parser/parser.ts'
import { makeStatement, type Statement } from '../statement.ts'
import { fixedText, literalAt, type Shape } from './shape.ts'
import { type Spot, spotsOf, withParameters } from './spots.ts'

const SHAPES = 1000
/** Shapes are weighed as statements are, in characters of text (statement-cache.ts). */
const CHARACTERS = { all: 1_000_000, shape: 20, literal: 2 }
const STATEMENTS_PER_SHAPE = 50
const ROLES_PER_STATEMENT = 8
/** A literal is lifted when it has had so many values. A few plans with constants serve better than one that is in doubt. */
const VALUES = { plain: 2, other: 4 }
const LIFTABLE = new Set(['SelectStmt', 'InsertStmt', 'UpdateStmt', 'DeleteStmt'])

export type LiftedSpot = Spot & Taken

/** A statement with parameters in place of some literals. */
export interface Lifted {
  readonly statement: Statement
  readonly written: Node
  /** One for each parameter; the plain ones come first. */
  readonly spots: readonly LiftedSpot[]
  readonly places: Places
  readonly isSearch: boolean
  readonly byRole: Map<Oid, Statement>
  /** These stay literals for as long as the catalog stays as it is. */
  pin(spots: readonly LiftedSpot[], catalogVersion: number): void
}

/** What is known of a shape. */
class Known {
  places: Places = { fixed: [], lifted: [] }
  /** By the literals that stay. */
  readonly statements = new Map<string, Lifted>()
  /** For each literal, the hashes of its first few values. */
  readonly #seen: number[][] = []
  /** Hashes of the literals that stayed in recent texts: a plan is kept for those that come again. */
  readonly #asked = new Set<number>()
  readonly #pinned = new Set<number>()
  #pinnedAt = 0

  /** Whether a text of this shape has been noted before. */
  note({ values }: Shape): boolean {
    values.forEach((value, at) => {
      const seen = (this.#seen[at] ??= [])
      if (seen.length < VALUES.other && !seen.includes(hashOf(value))) seen.push(hashOf(value))
    })
    if (this.#asked.size > 0) return true
    this.#asked.add(hashOf(values.join('\0')))
    return false
  }

  /** Undefined: the text is not worth a statement yet. */
  choose(shape: Shape, spots: readonly LiftedSpot[], catalogVersion: number): readonly LiftedSpot[] | undefined {
    if (catalogVersion !== this.#pinnedAt) this.#pinned.clear()
    const varies = ({ at, isPlain, isInRow }: LiftedSpot): boolean =>
      isInRow || this.#seen[at]!.length >= (isPlain ? VALUES.plain : VALUES.other)
    const chosen = spots.filter((spot) => varies(spot) && !this.#pinned.has(spot.at))
    chosen.sort((a, b) => Number(b.isPlain) - Number(a.isPlain))
    const lifted = new Set(chosen.map(({ at }) => at))
    const fixed = [...shape.starts.keys()].filter((at) => !lifted.has(at))
    if (fixed.join() !== this.places.fixed.join() || chosen.length !== this.places.lifted.length) {
      this.places = { fixed, lifted: chosen.map(({ at, negative }) => ({ at, negative })) }
      this.statements.clear()
    }
    const asked = hashOf(fixedText(this.places, shape))
    if (this.#asked.has(asked) || fixed.every((at) => this.#seen[at]!.length === 1)) return chosen
    if (this.#asked.size >= STATEMENTS_PER_SHAPE) this.#asked.clear()
    this.#asked.add(asked)
    return undefined
  }

  readonly pin: Lifted['pin'] = (spots, catalogVersion) => {
    for (const { at } of spots) this.#pinned.add(at)
    this.#pinnedAt = catalogVersion
    this.statements.clear()
  }
}

/** The statements that are kept by shape. */
export class ShapeCache {
  readonly #shapes = new LRUCache<string, Known>({
    max: SHAPES,
    maxSize: CHARACTERS.all,
  })
  readonly #keeps: ((statement: Statement) => void) | undefined
  readonly #grows: ((characters: number) => void) | undefined

  constructor(keeps?: (statement: Statement) => void, grows?: (characters: number) => void) {
    this.#keeps = keeps
    this.#grows = grows
  }

  /** Of what is known of the shapes, without their statements. */
  get weight(): number {
    return this.#shapes.calculatedSize
  }

  shrinkTo(share: number): void {
    const weight = this.weight * share
    while (this.weight > weight) this.#shapes.pop()
  }

  /** Those of the shape that was used last come first. */
  statements(): Statement[] {
    return [...this.#shapes.values()].flatMap(({ statements }) =>
      [...statements.values()].map((each) => each.statement),
    )
  }

  find(shape: Shape): Lifted | undefined {
    const known = this.#shapes.get(shape.key)
    return known?.statements.get(fixedText(known.places, shape))
  }

  /** For a text that `find` has nothing for. Undefined: this one is to run as it is written. */
  lift(shape: Shape, written: Node, sql: string, catalogVersion: number): Lifted | undefined {
    if (!LIFTABLE.has(tagOf(written)) || !makeStatement(written, sql, sql, []).isQuery) return undefined
    let known = this.#shapes.get(shape.key)
    if (known === undefined) {
      const size = CHARACTERS.shape + shape.key.length + CHARACTERS.literal * shape.values.length
      this.#grows?.(size)
      this.#shapes.set(shape.key, (known = new Known()), { size })
    }
    if (!known.note(shape)) return undefined
    const { spots: all, isSearch } = spotsOf(written)
    const spots = known.choose(shape, located(all, shape, sql), catalogVersion)
    if (spots === undefined) return undefined
    const { places, statements, pin } = known
    const key = fixedText(places, shape)
    const types = spots.map(({ at }) => shape.types[at]!)
    const statement = makeStatement(withParameters(written, spots), sql, sql, types)
    statement.forget = () => statements.delete(key)
    const lifted = { statement, written, spots, places, isSearch, byRole: new Map(), pin }
    if (statements.size >= STATEMENTS_PER_SHAPE) statements.clear()
    statements.set(key, lifted)
    this.#keeps?.(statement)
    return lifted
  }
}

/**
 * What a run goes by. Its text is one of this role's own, since statistics show it, comments included. It is never prepared: so where
 * the catalog changes while it waits for a lock, the runner gives it back, and does not bind it with the old types.
 */
export function runAs({ statement, byRole }: Lifted, role: Oid, text: string): Statement {
  let own = byRole.get(role)
  if (own === undefined) {
    if (byRole.size >= ROLES_PER_STATEMENT) byRole.clear()
    byRole.set(role, (own = makeStatement(statement.node, text, statement.source, statement.givenTypes)))
  }
  return own
}

/** The spots whose literals the scanner has found as the grammar did, and that stand in the tree once. */
function located(spots: readonly Spot[], shape: Shape, sql: string): LiftedSpot[] {
  const taken = takenByLocation(shape, sql)
  const uses = new Map<number | undefined, number>()
  for (const { literal } of spots) uses.set(literal.location, (uses.get(literal.location) ?? 0) + 1)
  return spots.flatMap((spot) => {
    const { literal } = spot
    const own = taken.get(literal.location)
    if (own === undefined || uses.get(literal.location)! > 1 || literalAt(own, shape) !== parsedValue(literal))
      return []
    return { at: own.at, negative: own.negative, ...spot }
  })
}

/** The grammar counts bytes, and its negative number begins at the minus. */
function takenByLocation({ starts }: Shape, sql: string): Map<number | undefined, Taken> {
  const taken = new Map<number | undefined, Taken>()
  let location = 0
  starts.forEach((start, at) => {
    const before = sql.slice(starts[at - 1] ?? 0, start)
    location += Buffer.byteLength(before)
    taken.set(location, { at, negative: false })
    const sign = /- *$/.exec(before)?.[0]
    if (sign !== undefined) taken.set(location - sign.length, { at, negative: true })
  })
  return taken
}

const parsedValue = ({ ival, sval, fval }: A_Const): number | string | undefined =>
  ival !== undefined ? (ival.ival ?? 0) : sval !== undefined ? (sval.sval ?? '') : fval?.fval

function hashOf(value: number | string): number {
  if (typeof value === 'number') return value
  let hash = 0
  for (let i = 0; i < value.length; i++) hash = Math.imul(hash ^ value.charCodeAt(i), 0x01000193)
  return hash
}
