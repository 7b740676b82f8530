/**
 * The kernel's own network between nodes: each in a namespace of its own, joined by a bridge. A cut drops packets, so connections
 * time out and retransmit as between machines. It wants root, iproute2, and a namespace to make the bridge in: `unshare --net`.
 */
import { execFileSync } from 'node:child_process'
import type { Cut, Network, Place } from './network.ts'

const ip = (words: string): string => execFileSync('ip', words.split(' '), { encoding: 'utf8' })
const spaceOf = (name: string): string => `alopex-${process.pid}-${name}`
/** Of no interface: what is sent there is lost without an error. */
const NOWHERE = '02:00:00:00:00:01'

export class Namespaces implements Network {
  readonly #hosts = new Map<string, string>()

  constructor() {
    if (ip('route') !== '') throw new Error('this would change the network of the machine: run it under unshare --net')
    ip('link set lo up')
    ip('link add name nodes up type bridge')
    ip('address add 10.0.0.254/24 dev nodes')
  }

  async place(name: string): Promise<Place> {
    const space = spaceOf(name)
    const host = `10.0.0.${this.#hosts.size + 1}`
    ip(`netns add ${space}`)
    this.#hosts.set(name, host)
    ip(`link add name to-${name} up master nodes type veth peer name wire netns ${space}`)
    for (const words of ['link set lo up', 'link set wire up', `address add ${host}/24 dev wire`])
      ip(`-n ${space} ${words}`)
    return { host, advertised: host, launcher: ['nsenter', `--net=/run/netns/${space}`] }
  }

  cut(cut: Cut): void {
    for (const from of this.#hosts.keys()) {
      ip(`-n ${spaceOf(from)} neighbour flush dev wire nud permanent`)
      for (const [to, host] of this.#hosts)
        if (from !== to && cut(from, to)) ip(`-n ${spaceOf(from)} neighbour replace ${host} lladdr ${NOWHERE} dev wire`)
    }
  }
  heal(): void {
    this.cut(() => false)
  }

  close(): void {
    for (const name of this.#hosts.keys()) ip(`netns delete ${spaceOf(name)}`)
  }
}
