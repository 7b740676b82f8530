/** What the nodes of a cluster know of each other: it is kept with the members, in the log. */
import type { Log } from '../../monitoring/log.ts'
import type { Address, Newcomer } from '../store/copy.ts'

export type Contact = Pick<
  Newcomer,
  'name' | 'address' | 'port' | 'host' | 'region' | 'version' | 'isForReads' | 'isWitness'
>

export const readContact = (data: Uint8Array): Contact => JSON.parse(Buffer.from(data).toString()) as Contact
export const contactBytes = (contact: Contact): Buffer => Buffer.from(JSON.stringify(contact))

export function addressOf(text: string): Address {
  const at = text.lastIndexOf(':')
  return { host: text.slice(0, at).replace(/^\[(.*)\]$/, '$1'), port: Number(text.slice(at + 1)) }
}

/** As in a container that was made anew. Unless the old name still leads here, this node hears nothing from the others. */
export function warnOfOtherHost(
  all: ReadonlyMap<number, Contact>,
  self: number,
  { host, name }: Contact,
  log: Log,
): void {
  const known = all.get(self)?.host
  if (all.size === 1 || known === undefined || known === host) return
  log.warn(
    `the other nodes look for this one at ${known}, not at ${host ?? 'localhost'}. Make that name lead here; or take it out (alopex-cli replication remove ${name}), and let it join with an empty folder`,
  )
}
