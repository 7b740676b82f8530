/**
 * A folder remembers its cluster, so `--primary` means nothing to a member that starts again. Mostly it is the flag of its first start.
 * Where it names a stranger, somebody expects this server to follow that one, and is told that it does not.
 */
import { lookup } from 'node:dns/promises'
import type { NodeOptions } from '../options.ts'
import { type Address, connectAsMember } from '../store/copy.ts'
import { addressOf, type Contact } from './contact.ts'
import type { Identity } from './identity.ts'

const ANSWER_MS = 10_000

export async function warnOfStrangePrimary(
  options: NodeOptions,
  identity: Identity,
  members: readonly Contact[],
): Promise<void> {
  const { primary, folder, network, log } = options
  if (primary === undefined) return
  const member = await memberAt(primary, members)
  if (member?.name === identity.name) return
  // The members' password goes to no address but theirs.
  if (member !== undefined && !(await refuses(addressOf(member.address), identity, network !== undefined))) return
  const named = `${primary.host}:${primary.port}`
  // A machine has more addresses than it tells.
  const mayBeMember = member === undefined && members.some((each) => hasPort(each, primary.port))
  const [cluster, advice] = mayBeMember
    ? [
        `that knows no node by the address ${named}`,
        'If that is another address of one of these, all is well. To follow another cluster',
      ]
    : [`of which the server at ${named} is no node`, `To follow ${named}`]
  log.warn(
    `--primary is ignored: ${folder} belongs to a cluster ${cluster}. This server goes on with that ` +
      `cluster and its data (${members.map(({ name }) => name).join(', ')}). ${advice}, start it with an empty folder`,
  )
}

/** By either of its ports, and any name of its machine. */
async function memberAt({ host, port }: Address, members: readonly Contact[]): Promise<Contact | undefined> {
  const named = await namesOf(host)
  for (const member of members) {
    if (!hasPort(member, port)) continue
    if ((await namesOf(addressOf(member.address).host)).some((name) => named.includes(name))) return member
  }
  return undefined
}

const hasPort = (member: Contact, port: number): boolean =>
  port === member.port || port === addressOf(member.address).port

async function namesOf(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => []) // a name that is not known stands for itself
  return [host, ...found.map(({ address }) => address)]
}

/** Another server may have taken a member's port. One that does not answer may be the member still. */
async function refuses(node: Address, { secret }: Identity, isEncrypted: boolean): Promise<boolean> {
  try {
    await (await connectAsMember(node, Buffer.from(secret, 'hex'), isEncrypted, ANSWER_MS)).end()
    return false
  } catch (error) {
    const { cause } = error as Error
    return cause === '28P01' || cause === '28000'
  }
}
