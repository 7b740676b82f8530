/**
 * A node that cannot go on with the group that it has closes it, mends the store, and opens the group again:
 *
 *     its disk was full                         ─▶ waits for room, or until it is needed (room.ts)
 *     its disk has stalled (stall.ts)           ─▶ waits until it writes again
 *     it lacks what nobody keeps any more       ─▶ takes a new copy, in a distributed cluster of range 1; a witness begins its log anew
 *     it has answered what the others have not  ─▶ sets its store aside, takes a new copy, tells what is lost (lost.ts)
 *     a person makes it the primary by force    ─▶ its log becomes the one that counts (promotion.ts)
 */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CLUSTER, contactsBytes, EntryStore } from '../../../replication/log/entry-store.ts'
import { AnotherHistory, LogTurnedBack } from '../../../replication/log/group-options.ts'
import type { Snapshot } from '../../../replication/raft/message.ts'
import { EngineError } from '../../../storage/engine/engine.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import { ConfigError } from '../../config/config.ts'
import { PASSING } from '../../monitoring/writing.ts'
import { ASIDE } from '../../store-files.ts'
import { addressOf, type Contact } from '../members/contact.ts'
import { LOOK_MS } from '../members/membership.ts'
import { agreementBytes } from '../members/policy.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions, NodeState } from '../options.ts'
import { FAREWELL_MS, type Serving } from '../serving.ts'
import { whileClaimed } from './claim.ts'
import { copyAnew, isPrimary, isUnfinished } from './copy.ts'
import { reportLost, unreported } from './lost.ts'
import type { Room } from './room.ts'
import { DiskStalled, StallWatch } from './stall.ts'
import { beginBehind, syncStore } from './stored-log.ts'

const AFTER_TURNING_BACK =
  'Put the newest one back; or take the node out (alopex-cli replication remove), and let it join with an empty folder'
/** Then a node whose store is untouched opens it again: the next primary may need its vote. */
const COPY_TRIES = 3
/** The log tells of one in so many tries. */
const TOLD_TRIES = 30

export interface RecoveryParts {
  readonly state: NodeState
  readonly roster: Roster
  readonly serving: Serving
  readonly room: Room
  readonly secret: Buffer
  openGroup(): Promise<void>
  /** That node accepts what this one sends. */
  reaches(node: NodeId): boolean
}

export class Recovery {
  /** Why the group has closed, until it is open again. */
  failure: Error | undefined
  /** Resolves when nothing is being looked through for lost commits. */
  reported: Promise<void> = Promise.resolve()
  readonly #options: NodeOptions
  readonly #parts: RecoveryParts
  readonly #stalls: StallWatch
  /** The latest that this node has heard of. A store of an earlier history must not lead or vote again. */
  #promotion = 0

  constructor(options: NodeOptions, parts: RecoveryParts) {
    this.#options = options
    this.#parts = parts
    this.#stalls = new StallWatch(options, parts.state, parts.roster)
  }

  /** Where `work` fails the folder says what the node is, and a start goes on from there. */
  #orExit(message: string, work: () => Promise<void>): void {
    void this.#parts.serving.inTurn(work, (error) => {
      this.#options.log.fatal({ err: error }, message)
      process.exit(1)
    })
  }

  // ── A store that fails ─────────────────────────────────────────────────────────────────────────────────────────

  look(): void {
    const stalled = this.#stalls.look()
    if (stalled !== undefined) this.failed(stalled)
  }

  /** The others go on without this node, which answers queries with what it has. Where it only lacked room or time, it comes back. */
  failed(error: Error): void {
    const { log } = this.#options
    const { roster, serving } = this.#parts
    if (error instanceof LogTurnedBack) this.#turnedBack(error.message, AFTER_TURNING_BACK)
    if (error instanceof AnotherHistory) {
      log.fatal(
        `${this.#options.folder} has another history than its primary, as after the cluster was put back from copies: ${error.message}. If the primary has the rows that you want, take this node out (alopex-cli replication remove), and let it join with an empty folder`,
      )
      process.exit(1)
    }
    const passing =
      error instanceof EngineError ? PASSING[error.reason] : error instanceof DiskStalled ? error.message : undefined
    this.failure = error
    roster.stepAside()
    void serving.reopen()
    if (passing === undefined) log.fatal(`this node takes no part any more: ${error.message}`)
    else {
      log.error(`this node takes no part in its cluster for now: ${passing}`)
      this.#comeBackSoon()
    }
  }

  #comeBackSoon(): void {
    const { log } = this.#options
    const { state, serving, room, openGroup } = this.#parts
    const tryIt = async (): Promise<void> => {
      if (state.isClosing || this.failure === undefined) return
      if (!(await room.isTimeToReturn())) return this.#comeBackSoon()
      await syncStore(state.engine)
      await serving.close()
      await openGroup()
      log.warn('this node takes part in its cluster again')
      void serving.reopen()
    }
    // The store has logged why it still refuses.
    setTimeout(() => void serving.inTurn(tryIt, () => this.#comeBackSoon()), LOOK_MS).unref()
  }

  // ── Another history ────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * It must not wait for the other to go: it lacks what that one has confirmed. A program is not ended, and reads what the folder has.
   * False: it stays, since the primary has chosen it. The other nodes may disagree, and both would go.
   */
  doubled(by: NodeId): boolean {
    const { log, folder, isProgram } = this.#options
    const { state, roster } = this.#parts
    const { leader } = roster.group
    if (leader !== undefined && leader !== by && this.#parts.reaches(leader)) return false
    log.fatal(
      `${folder} is a copy of the folder of "${state.identity.name}", or a copy has taken its place: "${roster.nameOf(by)}" sees that node running elsewhere. Keep that one, and do not start this folder again. A new node joins with an empty folder`,
    )
    if (!isProgram) process.exit(1)
    return true
  }

  /** An only voter has every entry that a replica has applied. No election would find out that it does not. */
  checkAgainst(applied: number, by: NodeId): void {
    const { roster } = this.#parts
    const { group } = roster
    if (group.isClosed || !roster.isOnlyVoter || applied <= group.last.index) return
    this.#turnedBack(
      `"${roster.nameOf(by)}" has entry ${applied} of a log that ends at ${group.last.index}`,
      'Put the newest one back; or promote that node (alopex-cli replication promote --force)',
    )
  }

  #turnedBack(proof: string, advice: string): never {
    const { log, folder } = this.#options
    log.fatal(`${folder} is an older copy of this node's folder: ${proof}. ${advice}`)
    process.exit(1)
  }

  /** By force: this node's log is the one that counts. */
  promote(promotion: number): void {
    const { roster, serving, openGroup } = this.#parts
    const agreed = agreementBytes({ ...roster.agreement, inStep: [], joining: [], promotion })
    this.#orExit('this node could not be made the primary: start it again', async () => {
      await sleep(FAREWELL_MS)
      await serving.close()
      await roster.group.promote(agreed)
      await openGroup()
      roster.group.campaign()
      await roster.group.readBarrier()
    })
    void serving.reopen()
  }

  /** Another node was made the primary by force, and has removed this one: there is nobody to follow. */
  giveUpLead(): void {
    const { roster, serving, openGroup } = this.#parts
    roster.stepAside()
    this.#orExit('this node was removed from its cluster, and could not stop leading', async () => {
      await serving.close()
      await openGroup()
    })
    void serving.reopen()
  }

  /** Another node was made the primary by force. What a witness has then belongs to a history that has ended. */
  metPromotion(promotion: number, from: NodeId): void {
    const { state, roster } = this.#parts
    // One that was removed while it was away still takes these nodes for its own.
    if (!roster.dialled().has(from)) return
    if (state.identity.isWitness !== true) {
      this.#promotion = Math.max(this.#promotion, promotion)
      this.setAside(from)
      return
    }
    const { contacts, members } = roster.group
    const data = contactsBytes(new Map([...contacts, [CLUSTER, agreementBytes({ ...roster.agreement, promotion })]]))
    this.#beginWitnessAnew({ index: 0, term: 0, members, data })
  }

  /** Another node has become the primary, by force or with async. This one may have answered what the others have never heard of. */
  setAside(from: NodeId): void {
    const name = `${ASIDE}${new Date().toISOString().replaceAll(/[:.]/g, '-')}`
    const { folder } = this.#options
    this.copyAnew(from, `its old store is in ${folder}/${name}, to look up what was lost: alopex-server --data`, name)
  }

  /** In the background: this node follows again. */
  tellLost(): void {
    const { folder, name, log, openEngine, isProgram } = this.#options
    const { state, roster } = this.#parts
    // A program shows nothing below errors.
    const level = isProgram ? 'error' : 'warn'
    if (state.isClosing || state.isCopying) return
    this.reported = this.reported
      .then(async () => {
        for (const aside of unreported(folder)) {
          const path = join(folder, aside)
          const engine = openEngine(path)
          const own = EntryStore.open(state.engine, roster.group.applied)!
          const count = await reportLost(state.identity.name || name, path, engine, state.engine, own).finally(() =>
            engine.close(),
          )
          if (count === 0) log.info('nothing is lost that this node had answered as the primary')
          else
            log[level](`${count} changes that this node had made as the primary are lost: alopex-cli replication lost`)
        }
      })
      .catch((error: unknown) => log.error({ err: error }, 'could not find out what was lost'))
  }

  // ── Copies, in place of what this node has ─────────────────────────────────────────────────────────────────────

  /** The leader does not keep what this node lacks. */
  copyNeeded(from: NodeId, snapshot: Snapshot): void {
    const { state, roster } = this.#parts
    if (state.identity.isWitness === true) this.#beginWitnessAnew(snapshot)
    else if (roster.group.isAhead) this.setAside(from)
    else if (roster.ranges?.fetchSystem(from) !== true) this.copyAnew(from)
  }

  copyAnew(from: NodeId | undefined, why = 'it lacks too much of the log', asideIn?: string): void {
    const { state, roster, serving, openGroup } = this.#parts
    if (state.isCopying || state.isClosing) return
    const primary = from === undefined ? undefined : roster.dialled().get(from)
    // A witness that leads has nothing to copy: another node has to come back, or a person to decide.
    if (primary === undefined || primary.isWitness === true) return
    state.isCopying = true
    const { folder, log, openEngine } = this.#options
    log.warn(`this node takes a new copy from ${primary.name}: ${why}`)
    // Commits that are under way are not to be answered any more.
    roster.closeGroups()
    this.#orExit('could not copy the primary: start this node again', async () => {
      let isCopied = false
      await whileClaimed(folder, async () => {
        await serving.close()
        roster.closeGroups()
        await state.courier?.close()
        state.courier = undefined
        await state.engine.close()
        isCopied = await this.#copyFrom(primary, asideIn)
        if (!state.isClosing) state.engine = openEngine()
      })
      // The next start goes on from what the folder has.
      if (state.isClosing) return
      await openGroup()
      state.isCopying = false
      if (!isCopied) return log.warn('this node waits for a primary to copy from: its store is as it was')
      await roster.group.readBarrier().catch((error: Error) => {
        // Else the log does not reach back to this copy, or another history has begun: the next copy has its turn.
        if (!state.isCopying && !state.isClosing)
          log.warn(`no primary can be reached: answering with the new copy as it is (${error.message})`)
      })
    })
    void serving.reopen().then(() => this.tellLost())
  }

  /** A node of a distributed cluster has got a copy of the system range, and keeps all else. */
  beginAnew(write: () => Promise<void>): void {
    const { state, roster, serving, openGroup } = this.#parts
    if (state.isCopying || state.isClosing) return
    state.isCopying = true
    this.#options.log.warn('this node takes a new copy of range 1: it lacks too much of the log')
    roster.stepAside()
    this.#orExit('this node could not follow: start it again', async () => {
      await serving.close()
      await write()
      await openGroup()
      state.isCopying = false
    })
    void serving.reopen()
  }

  /** It may be opening its database in a new role, or be replaced meanwhile. False: there is no new copy. */
  async #copyFrom(first: Contact, asideIn: string | undefined): Promise<boolean> {
    const { folder, log } = this.#options
    const { state, roster, secret } = this.#parts
    for (let tries = 1, primary = first; !state.isClosing; tries++) {
      try {
        await copyAnew(addressOf(primary.address), folder, secret, primary.host !== undefined, asideIn)
        return true
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error
        if (tries % TOLD_TRIES === 1) log.warn(`${error.message}; this node waits, and tries again`)
        if (tries >= COPY_TRIES && !isUnfinished(folder) && this.#promotion <= roster.agreement.promotion) break
        await sleep(LOOK_MS)
        primary = (await this.#findPrimary()) ?? primary
      }
    }
    return false
  }

  /** Without the group, which is closed. */
  async #findPrimary(): Promise<Contact | undefined> {
    const { roster, secret } = this.#parts
    const others = [...roster.dialled()].filter(([node]) => node !== roster.self).map(([, contact]) => contact)
    const answers = others.map(({ address, host }) => isPrimary(addressOf(address), secret, host !== undefined))
    return others[(await Promise.all(answers)).indexOf(true)]
  }

  /** What a witness does in place of a copy. */
  #beginWitnessAnew(snapshot: Snapshot): void {
    const { state, roster, openGroup } = this.#parts
    if (state.isCopying || state.isClosing) return
    state.isCopying = true
    roster.closeGroups()
    this.#orExit('this witness could not follow: start it again', async () => {
      await beginBehind(state.engine, snapshot)
      await openGroup()
      state.isCopying = false
    })
  }
}
