/** What the nodes of a cluster know of each other: it is kept with the members, in the log. */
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
