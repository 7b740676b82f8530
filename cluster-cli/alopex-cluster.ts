/**
 * The command `alopex-cluster`: a distributed cluster, and the certificates of any.
 *
 *     alopex-cluster init | start | stop                   its nodes on this machine
 *     alopex-cluster init --from                           makes one of a running primary and its replicas
 *     alopex-cluster join                                  a further node, in the foreground
 *     alopex-cluster status | ranges | split               asked of any node
 *     alopex-cluster move | drain | decommission | check   likewise
 *     alopex-cluster divide | remove | consistency         likewise, and of a primary with replicas too
 *     alopex-cluster migrate                               fills a server or cluster from another one
 *     alopex-cluster recover                               a new cluster of the folders that are left of one
 *     alopex-cluster cert create-ca                        an authority
 *     alopex-cluster cert create-node HOST [HOST…]         a server's certificate
 *     alopex-cluster cert create-client ROLE               a client's
 */
import { createRequire } from 'node:module'
import { Command, CommanderError, InvalidArgumentError } from 'commander'
import { createAuthority, createCertificate } from './certificates.ts'
import { addClusterCommands } from './distributed/cluster-commands.ts'
import { endWithReader, explained } from './printing.ts'
import { addRecoveryCommands } from './recover/commands.ts'

const { version } = createRequire(import.meta.url)('../package.json') as { version: string }

interface Where {
  readonly dir: string
  readonly days: number
}

/** Gives the arguments of the server that this process is to become, if any. */
export async function main(args: readonly string[]): Promise<readonly string[] | undefined> {
  let server: readonly string[] | undefined
  const program = new Command('alopex-cluster')
    .description('Runs a distributed cluster of Alopex servers. A primary and its replicas: alopex-cli replication.')
    .version(version)
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'alopex-cluster: ')) })
  addClusterCommands(program, (given) => {
    server = given
  })
  addRecoveryCommands(program)
  const cert = program.command('cert').description('Certificates of an authority that you keep.')
  const making = (command: Command, days: string): Command =>
    command
      .option('--dir <folder>', 'where ca.crt and ca.key are, and the new files go', 'certs')
      .option('--days <number>', 'how long it holds', count, count(days))
  making(cert.command('create-ca'), '3650')
    .description('Makes an authority: give ca.crt to servers (--tls-ca) and clients, and keep ca.key away from both.')
    .action(({ dir, days }: Where) => say(createAuthority(dir, days)))
  making(cert.command('create-node'), '825')
    .description('Makes the certificate of a server, by which it may also join a cluster.')
    .argument('<host...>', 'names and addresses by which clients and nodes reach it')
    .action((hosts: [string, ...string[]], { dir, days }: Where) => say(createCertificate(dir, { hosts }, days)))
  making(cert.command('create-client'), '825')
    .description('Makes a certificate that lets a client in as a role, without a password.')
    .argument('<role>')
    .action((role: string, { dir, days }: Where) => say(createCertificate(dir, { role }, days)))
  endWithReader()
  try {
    await program.parseAsync(args.length === 0 ? ['--help'] : args, { from: 'user' })
  } catch (error) {
    if (error instanceof CommanderError) process.exitCode = error.exitCode
    else {
      for (const line of explained(error).split('\n')) process.stderr.write(`alopex-cluster: ${line}\n`)
      process.exitCode = 1
    }
  }
  // A server does not end over its output.
  if (server !== undefined) process.stdout.removeAllListeners('error')
  return server
}

const say = (files: readonly string[]): void => void process.stdout.write(`${files.join('\n')}\n`)

function count(text: string): number {
  if (!/^[1-9]\d{0,4}$/.test(text)) throw new InvalidArgumentError('It must be a number from 1 to 99999.')
  return Number(text)
}
