/** As whom, and with which settings, a routine runs: SECURITY DEFINER and SET; and who may run it. */

import type { Oid } from '../../storage/keys/brand.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import { allows, securable } from '../catalog/privileges/privileges.ts'
import { Pause } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { checkIdentity } from '../session/control.ts'
import type { Leave, Overridden } from '../session/settings/settings.ts'
import { sqlError } from '../types/error.ts'
import { keepingView } from './own-view.ts'

/** `isPause`: whether the routine, having given this result, is in the middle of something. */
export type Inside = <T>(work: () => T, isPause?: (result: T) => boolean) => T

export const isPausing = ({ value }: IteratorResult<unknown, unknown>): boolean => value instanceof Pause

/**
 * Runs something as the function does: as its owner, with its settings. What it sets itself stays when it ends, even one that its
 * SET clause names, but not with SET LOCAL.
 */
export function scopeOf(session: Backend, row: FunctionRow): Inside {
  const own = clausesOf(row)
  const inside: Inside = row.securityDefiner ? (work) => session.context.asUser(row.owner, work) : (work) => work()
  if (own.size === 0) return inside
  const overridden: Overridden = new Map()
  return (work, isPause) => {
    for (const [name, value] of own) if (!overridden.has(name)) checkIdentity(session, name, value)
    const leave = enterClauses(session, own, overridden)
    let failed = true
    let pauses = false
    entered.push({ session, own })
    try {
      const result = inside(work)
      failed = false
      pauses = isPause?.(result) === true
      return result
    } finally {
      entered.pop()
      leave(failed, pauses)
    }
  }
}
/** The SET clauses of the calls that are on the stack. */
const entered: { readonly session: Backend; readonly own: ReadonlyMap<string, string> }[] = []

const READ_ONLY = 'transaction_read_only'

/** READ ONLY is kept by the transaction, so the settings cannot set it back. */
function enterClauses({ settings, transaction }: Backend, own: Map<string, string>, overridden?: Overridden): Leave {
  const mode = own.get(READ_ONLY)
  if (mode === undefined) return settings.enter(own, overridden)
  const { txn, readOnly, isSetReadOnly } = transaction
  const leave = settings.enter(own, overridden)
  // After a pause, `enter` brings back only the values that it keeps.
  settings.set(READ_ONLY, mode, true, true)
  return (failed, pauses) => {
    leave(failed, pauses)
    if (transaction.txn !== txn) return
    own.set(READ_ONLY, transaction.readOnly ? 'on' : 'off')
    transaction.readOnly = readOnly
    transaction.isSetReadOnly = isSetReadOnly
  }
}

/**
 * Starts a routine's statement that may go on asynchronously, as DDL does. By then the routine has paused and left its scope, so its
 * user, settings, transition tables and snapshot are put back before the statement's next step, and stay until it ends.
 */
export const keepingScope = <T>(session: Backend, start: () => T | Promise<T>): T | Promise<T> =>
  keepingView(session, () => keepingIdentity(session, start))

function keepingIdentity<T>(session: Backend, start: () => T | Promise<T>): T | Promise<T> {
  const { context, settings } = session
  const names = entered.flatMap((each) => (each.session === session ? [...each.own.keys()] : []))
  const hasScope = session.isDefiner || names.length > 0 || (context.transitions?.size ?? 0) > 0
  // Where the caller cannot wait, nothing may outlast it.
  if (!hasScope || session.mustAnswer) return start()
  let resume: (() => void) | undefined
  let leave: (() => void) | undefined
  queueMicrotask(() => resume?.())
  const running = start()
  if (!(running instanceof Promise)) return running
  const inner = identityOf(session)
  const own = new Map(names.map((name) => [name, settings.get(name)]))
  resume = () => {
    if (!session.running || session.isInterrupted) return
    const outer = identityOf(session)
    const leaveSettings = enterClauses(session, own)
    assume(session, inner)
    leave = () => {
      leaveSettings(false)
      assume(session, outer)
    }
  }
  return running.finally(() => leave?.())
}

const identityOf = ({ userOid, isDefiner, context }: Backend) => ({
  userOid,
  isDefiner,
  transitions: context.transitions,
})

function assume(session: Backend, { userOid, isDefiner, transitions }: ReturnType<typeof identityOf>): void {
  session.userOid = userOid
  session.isDefiner = isDefiner
  session.context.transitions = transitions
}

function clausesOf({ config }: FunctionRow): Map<string, string> {
  const clauses = new Map<string, string>()
  for (const setting of config ?? []) {
    const [name, value] = splitAt(setting, setting.indexOf('='))
    clauses.set(name, value)
    // Another session user begins without SET ROLE.
    if (name === 'session_authorization') clauses.set('role', 'none')
  }
  return clauses
}

const splitAt = (text: string, at: number): [string, string] => [text.slice(0, at), text.slice(at + 1)]

/**
 * Fills something from what its owner has written (an index's expressions, a materialized view's query), whoever asks for it. What
 * those functions set ends with it, and they leave nothing that would run later, as somebody else.
 */
export async function asOwner<T>(session: Backend, owner: Oid, work: () => Promise<T>): Promise<T> {
  const { userOid, isDefiner, isRestricted, settings } = session
  const mark = settings.mark()
  session.userOid = owner
  session.isDefiner = false
  session.isRestricted = true
  try {
    return await work()
  } finally {
    settings.undoTo(mark)
    session.userOid = userOid
    session.isDefiner = isDefiner
    session.isRestricted = isRestricted
  }
}

/** Who was found to have the right, while the function's row is the same. */
const granted = new WeakMap<FunctionRow, { readonly catalog: number; readonly user: number }>()

/** Throws 42501; `name`: what the error calls the function. */
export function checkExecute(session: Backend, row: FunctionRow, name = row.name): void {
  const { catalog, userOid } = session
  const known = granted.get(row)
  if (known !== undefined && known.user === userOid && known.catalog === catalog.version) return
  const object = securable(catalog, 'function', row.oid)
  if (object !== undefined && !allows(catalog, userOid, object, 'X'))
    throw sqlError('42501', `permission denied for ${row.kind === 'p' ? 'procedure' : 'function'} ${name}`)
  granted.set(row, { catalog: catalog.version, user: userOid })
}
