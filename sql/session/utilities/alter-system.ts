/** ALTER SYSTEM: settings of the whole server, written down for the next reload or start (manual, ALTER SYSTEM). */

import { maySet } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import type { Backend } from '../backend.ts'
import { listText, preventInBlock } from '../control.ts'
import { alone, type Cluster, type ReplicationPolicy } from '../nodes/cluster.ts'
import { AGREED_PARAMETER, SHARDING_NAMES } from '../settings/cluster.ts'
import type { Configuration } from '../settings/configuration.ts'
import { checkSystemSetting, SessionSettings } from '../settings/settings.ts'
import { define } from '../utility.ts'

const ONE_NODE_ALONE = {
  severity: 'NOTICE',
  code: '00000',
  message: 'this holds only for the node that coordinates now, and for nodes that join while it does',
  fields: { hint: 'ALTER DATABASE and ALTER ROLE set a parameter whichever node coordinates.' },
} as const

export function registerAlterSystem(): void {
  define('AlterSystemStmt', (session, node, call) => {
    preventInBlock(session, call, 'ALTER SYSTEM')
    const { kind, name = '', args = [] } = node.setstmt!
    const configuration = writable(session, kind === 'VAR_RESET_ALL' ? undefined : name)
    if (kind === 'VAR_RESET_ALL') configuration.alterNone()
    else {
      const value = kind === 'VAR_SET_VALUE' ? listText(name, args) : undefined
      const setting = checkSystemSetting(name, value, session.settings)
      if (setting === AGREED_PARAMETER) return agree(session.server.cluster, value)
      const sharding = session.server.cluster?.distribution?.sharding
      if (sharding !== undefined && SHARDING_NAMES.includes(setting))
        return sharding
          .agree(setting, value && new SessionSettings([[setting, value]]).get(setting))
          .then(() => 'ALTER SYSTEM')
      configuration.alter(setting, value)
    }
    // The client may be connected to any node, and cannot tell whose file this was.
    if (session.server.cluster?.distribution !== undefined) session.notice(ONE_NODE_ALONE)
    return 'ALTER SYSTEM'
  })
}

async function agree(cluster: Cluster | undefined, value = 'semi-sync'): Promise<string> {
  if (cluster === undefined) throw alone()
  await cluster.setPolicy(value.toLowerCase() as ReplicationPolicy)
  return 'ALTER SYSTEM'
}

function writable({ isSuperuser, catalog, userOid, server }: Backend, name: string | undefined): Configuration {
  if (name === undefined ? !isSuperuser : !maySet(catalog, userOid, name, 'A'))
    throw sqlError(
      '42501',
      name === undefined
        ? 'permission denied to perform ALTER SYSTEM RESET ALL'
        : `permission denied to set parameter "${name}"`,
    )
  if (server.configuration === undefined) throw notSupported('ALTER SYSTEM without a server')
  return server.configuration
}
