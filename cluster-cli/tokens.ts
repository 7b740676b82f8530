/** `alopex-cli token`: bearer tokens for HTTP and gRPC. The secret is made here, and the server gets only its hash. */
import type { Command } from 'commander'
import type pg from 'pg'
import { makeToken, TOKEN_SETTING, type TokenRecord, tokensOf } from '../server/auth/token.ts'
import type { Server } from './alopex-cli.ts'
import { connected } from './replication/replication.ts'

interface Wanted {
  readonly role: string
  readonly name?: string
  readonly expires?: string
}

export function addTokens(
  program: Command,
  connecting: (command: Command) => Command,
  connectionOf: (server: Server) => pg.ClientConfig,
): void {
  const token = program
    .command('token')
    .description('Bearer tokens for HTTP and gRPC. Whoever may change a password may make one.')
  connecting(token.command('create'))
    .description('Prints a new token. It cannot be shown again.')
    .option('--role <name>', 'whose rights it has', 'alopex')
    .option('--name <text>', 'what it is for')
    .option('--expires <interval>', "after this time, like '30 days' (never)")
    .action(async (options: Server & Wanted) => {
      process.stdout.write(`${await connected(connectionOf(options), (client) => create(client, options))}\n`)
    })
  connecting(token.command('list'))
    .description('The tokens of all roles, without their secrets.')
    .option('--json', 'for programs')
    .action(async ({ json, ...server }: Server & { readonly json?: true }) => {
      const tokens = await connected(connectionOf(server), list)
      const lines = tokens.map(({ id, role, name = '', created_at, expires_at = 'never' }) =>
        // A role may write its own, and a terminal must not obey them.
        `${id}  ${role}  created ${created_at}  expires ${expires_at}  ${name}`.replace(/\p{Cc}/gu, '?').trimEnd(),
      )
      for (const line of json ? [JSON.stringify(tokens)] : lines) process.stdout.write(`${line}\n`)
    })
  connecting(token.command('revoke'))
    .description('Takes a token back: the next request with it is refused.')
    .argument('<id>', 'as token list shows it')
    .action(async (id: string, server: Server) => {
      await connected(connectionOf(server), (client) => revoke(client, id))
      process.stdout.write(`token ${id} is revoked\n`)
    })
}

async function create(client: pg.Client, { role, name, expires }: Wanted): Promise<string> {
  // The driver reads no other.
  await client.query('set datestyle = iso')
  const { rows } = await client.query<{ now: Date; expiry: Date | null }>(
    'select now(), now() + $1::interval as expiry',
    [expires],
  )
  const { now, expiry } = rows[0]!
  if (expiry !== null && !(expiry > now)) throw new Error('--expires must be more than no time')
  const { id, token, sha256 } = makeToken(role)
  const record: TokenRecord = { sha256, name, created_at: now.toISOString(), expires_at: expiry?.toISOString() }
  await client.query(
    `alter role ${client.escapeIdentifier(role)} set ${TOKEN_SETTING}${id} = ${client.escapeLiteral(JSON.stringify(record))}`,
  )
  return token
}

async function list(
  client: pg.Client,
): Promise<readonly (Omit<TokenRecord, 'sha256'> & { id: string; role: string })[]> {
  const { rows } = await client.query<{ rolname: string; rolconfig: string[] }>(
    'select rolname, rolconfig from pg_catalog.pg_roles where rolconfig is not null order by 1',
  )
  return rows.flatMap(({ rolname, rolconfig }) =>
    [...tokensOf(rolconfig)].map(([id, { sha256: _, ...rest }]) => ({ ...rest, id, role: rolname })),
  )
}

async function revoke(client: pg.Client, id: string): Promise<void> {
  const found = (await list(client)).filter((token) => token.id === id)
  if (found.length === 0) throw new Error(`there is no token ${id}`)
  for (const { role } of found)
    await client.query(
      `alter role ${client.escapeIdentifier(role)} reset ${client.escapeIdentifier(TOKEN_SETTING + id)}`,
    )
}
