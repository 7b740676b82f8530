/** Roles: CREATE, ALTER, DROP, membership, settings. Passwords are kept as verifiers only. */

import type { Node, VariableSetStmt } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { RoleRow } from '../../catalog/catalog.ts'
import { DATABASE_OWNER, maySet, memberships } from '../../catalog/privileges/privileges.ts'
import type { Amendment } from '../../catalog/store/editor.ts'
import { listText } from '../../session/control.ts'
import { isMd5Verifier, makeMd5Verifier, makeScramVerifier, parseScramVerifier } from '../../session/scram-verifier.ts'
import { settingDefinition } from '../../session/settings/definitions.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { type Ddl, defineDdl, lockName, notice, requireRole, roleFrom, roleOf, warning } from '../context.ts'
import { lockRoleToDrop } from './role-locks.ts'
import { roleUses } from './role-uses.ts'

const FLAGS = {
  superuser: 'superuser',
  inherit: 'inherit',
  createrole: 'createRole',
  createdb: 'createDatabase',
  canlogin: 'canLogin',
  isreplication: 'replication',
  bypassrls: 'bypassRls',
} as const

/** A session outlives its role, without any of its rights. */
const me = (ddl: Ddl): Pick<RoleRow, 'oid' | 'superuser' | 'createRole'> =>
  ddl.editor.role(roleOf(ddl)) ?? { oid: roleOf(ddl), superuser: false, createRole: false }

function truth(arg: Node | undefined): boolean {
  if (arg === undefined) return true
  if ('Boolean' in arg) return arg.Boolean.boolval === true
  if ('Integer' in arg) return (arg.Integer.ival ?? 0) !== 0
  return true
}

interface RoleOptions {
  readonly change: Partial<RoleRow>
  readonly clearPassword: boolean
  readonly memberOf: readonly Oid[]
  readonly members: readonly Oid[]
  readonly admins: readonly Oid[]
  readonly names: ReadonlySet<string>
}

function roleOptions(ddl: Ddl, nodes: readonly Node[] | undefined, name: string): RoleOptions {
  const change: { -readonly [K in keyof RoleRow]?: RoleRow[K] } = {}
  let clearPassword = false
  const lists = { addroleto: [] as Oid[], rolemembers: [] as Oid[], adminmembers: [] as Oid[] }
  const names = new Set<string>()
  for (const node of nodes ?? []) {
    if (!('DefElem' in node)) continue
    const { defname, arg } = node.DefElem
    const key = defname!
    if (names.has(key)) throw sqlError('42601', 'conflicting or redundant options')
    names.add(key)
    if (key in FLAGS) change[FLAGS[key as keyof typeof FLAGS]] = truth(arg)
    else if (key === 'password') {
      const text = arg !== undefined && 'String' in arg ? (arg.String.sval ?? '') : undefined
      if (text === '') notice(ddl, 'empty string is not a valid password, clearing password')
      if (text === undefined || text === '') clearPassword = true
      else change.password = verifier(ddl, text, name)
    } else if (key === 'connectionlimit') {
      const limit = arg !== undefined && 'Integer' in arg ? (arg.Integer.ival ?? 0) : 0
      if (limit < -1) throw sqlError('22023', `invalid connection limit: ${limit}`)
      change.connectionLimit = limit
    } else if (key === 'validUntil') {
      const text = arg !== undefined && 'String' in arg ? (arg.String.sval ?? '') : ''
      change.validUntil = isoText(ddl, text)
    } else if (key === 'addroleto' || key === 'rolemembers' || key === 'adminmembers') {
      const items = arg !== undefined && 'List' in arg ? (arg.List.items ?? []) : []
      lists[key] = items.map((item) => ('RoleSpec' in item ? roleFrom(ddl, item.RoleSpec) : oid(0)))
    } else if (key === 'sysid') notice(ddl, 'SYSID can no longer be specified')
    else throw sqlError('42601', `unrecognized role option "${key}"`)
  }
  return {
    change,
    clearPassword,
    memberOf: lists.addroleto,
    members: lists.rolemembers,
    admins: lists.adminmembers,
    names,
  }
}

function verifier(ddl: Ddl, password: string, name: string): string {
  if (parseScramVerifier(password) !== undefined || isMd5Verifier(password)) return password
  return ddl.session.settings.get('password_encryption') === 'md5'
    ? makeMd5Verifier(password, name)
    : makeScramVerifier(password)
}

/** VALID UNTIL as ISO text in UTC, or 'infinity'. */
function isoText(ddl: Ddl, text: string): string {
  const value = ddl.editor.type(OID.timestamptz).input(text, -1, ddl.session.context)
  if (value === Number.POSITIVE_INFINITY) return 'infinity'
  // Logins of every release compare it as a date.
  if (value === Number.NEGATIVE_INFINITY) return '0001-01-01T00:00:00.000Z'
  const date = new Date(Number(value) / 1000 + Date.UTC(2000, 0, 1))
  // JavaScript's dates end in the year 275760.
  return Number.isNaN(date.getTime()) ? 'infinity' : date.toISOString()
}

function mayAlter(ddl: Ddl, role: RoleRow, change: Partial<RoleRow>): void {
  const self = me(ddl)
  if (self.superuser) return
  if (role.superuser || change.superuser !== undefined)
    throw sqlError('42501', 'must be superuser to alter superuser roles or change superuser attribute')
  if (role.replication || change.replication !== undefined)
    throw sqlError('42501', 'must be superuser to alter replication roles or change replication attribute')
  if (change.bypassRls !== undefined) throw sqlError('42501', 'must be superuser to change bypassrls attribute')
  if (!self.createRole) throw sqlError('42501', 'permission denied')
}

/** Tokens (server/auth/token.ts) are settings, and as good as the password. */
const tokensIn = (settings: readonly string[]): string =>
  settings.filter((each) => /^alopex_token\./i.test(each)).join('\0')

/** PostgreSQL refuses superusers too. */
function refusePredefined(ddl: Ddl, { name }: RoleRow): void {
  if (!me(ddl).superuser) refuseReserved(name, 'Cannot alter reserved roles.')
}

export function refuseReserved(name: string, detail = 'Role names starting with "pg_" are reserved.'): void {
  if (name.startsWith('pg_')) throw sqlError('42939', `role name "${name}" is reserved`, { detail })
  if (name === 'public' || name === 'none') throw sqlError('42939', `role name "${name}" is reserved`)
}

export function registerRoles(): void {
  defineDdl('CreateRoleStmt', 'CREATE ROLE', async (ddl, node) => {
    const name = node.role!
    const options = roleOptions(ddl, node.options, name)
    const { change } = options
    const self = me(ddl)
    if (change.superuser === true && !self.superuser) throw sqlError('42501', 'must be superuser to create superusers')
    if (change.replication === true && !self.superuser)
      throw sqlError('42501', 'must be superuser to create replication users')
    if (change.bypassRls === true && !self.superuser)
      throw sqlError('42501', 'must be superuser to create bypassrls users')
    if (!self.createRole && !self.superuser) throw sqlError('42501', 'permission denied to create role')
    refuseReserved(name)
    await lockName(ddl, 'role', { name })
    if (ddl.editor.roleByName(name) !== undefined) throw sqlError('42710', `role "${name}" already exists`)
    const grantor = roleOf(ddl)
    const row: RoleRow = {
      oid: ddl.editor.nextOid(),
      name,
      superuser: false,
      inherit: true,
      createRole: false,
      createDatabase: false,
      canLogin: node.stmt_type === 'ROLESTMT_USER',
      replication: false,
      bypassRls: false,
      connectionLimit: -1,
      memberOf: [],
      ...change,
    }
    ddl.editor.put('role', row)
    for (const group of options.memberOf) {
      requireAdmin(ddl, ddl.editor.role(group)!)
      addMember(ddl, group, row.oid, false, grantor)
    }
    for (const member of options.members) addMember(ddl, row.oid, member, false, grantor)
    for (const member of options.admins) addMember(ddl, row.oid, member, true, grantor)
    return 'CREATE ROLE'
  })

  defineDdl('AlterRoleStmt', 'ALTER ROLE', (ddl, node) => {
    const role = ddl.editor.role(roleFrom(ddl, node.role!))!
    const options = roleOptions(ddl, node.options, role.name)
    const { change } = options
    if (!options.names.has('rolemembers')) refusePredefined(ddl, role)
    const onlyPassword = [...options.names].every((each) => each === 'password') && role.oid === roleOf(ddl)
    if (!onlyPassword) mayAlter(ddl, role, change)
    amend(ddl, role.oid, 'attributes', (now) => {
      const { password: _, ...rest } = now
      return { ...(options.clearPassword ? rest : now), ...change }
    })
    for (const member of options.members) {
      if (node.action === -1) removeMember(ddl, role.oid, member, false)
      else addMember(ddl, role.oid, member, false, roleOf(ddl))
    }
    return 'ALTER ROLE'
  })

  defineDdl('DropRoleStmt', 'DROP ROLE', async (ddl, node) => {
    const self = me(ddl)
    if (!self.superuser && !self.createRole) throw sqlError('42501', 'permission denied to drop role')
    for (const each of node.roles ?? []) {
      if (!('RoleSpec' in each)) continue
      const spec = each.RoleSpec
      if (spec.roletype !== undefined && spec.roletype !== 'ROLESPEC_CSTRING')
        throw sqlError('42602', 'cannot use special role specifier in DROP ROLE')
      const row = ddl.editor.roleByName(spec.rolename!)
      if (row === undefined) {
        const message = `role "${spec.rolename}" does not exist`
        if (node.missing_ok !== true) throw sqlError('42704', message)
        notice(ddl, `${message}, skipping`)
        continue
      }
      if (row.oid === ddl.session.userOid) throw sqlError('55006', 'current user cannot be dropped')
      if (row.oid === ddl.session.sessionUser) throw sqlError('55006', 'session user cannot be dropped')
      if (row.superuser && !self.superuser) throw sqlError('42501', 'must be superuser to drop superusers')
      if (row.oid < 16384)
        throw sqlError('2BP01', `cannot drop role ${row.name} because it is required by the database system`)
      await lockRoleToDrop(ddl, row.oid)
      const uses = roleUses(ddl, row.oid)
      if (uses.length > 0)
        throw sqlError('2BP01', `role "${row.name}" cannot be dropped because some objects depend on it`, {
          detail: uses.join('\n'),
        })
      for (const other of [...ddl.editor.roles()]) {
        if (other.memberOf.some((each) => each.role === row.oid)) setMembership(ddl, row.oid, other.oid, undefined)
      }
      ddl.editor.remove('role', row.oid)
    }
    return 'DROP ROLE'
  })

  defineDdl(
    'GrantRoleStmt',
    (node) => (node.is_grant === true ? 'GRANT ROLE' : 'REVOKE ROLE'),
    (ddl, node) => {
      const grantor = node.grantor === undefined ? roleOf(ddl) : roleFrom(ddl, node.grantor)
      let admin: boolean | undefined
      for (const option of node.opt ?? []) {
        if (!('DefElem' in option)) continue
        if (option.DefElem.defname !== 'admin') throw notSupported(`the ${option.DefElem.defname} option of GRANT`)
        admin = truth(option.DefElem.arg)
      }
      const members = (node.grantee_roles ?? []).flatMap((each) =>
        'RoleSpec' in each ? [roleFrom(ddl, each.RoleSpec)] : [],
      )
      for (const granted of node.granted_roles ?? []) {
        if (!('AccessPriv' in granted)) continue
        if ((granted.AccessPriv.cols?.length ?? 0) > 0)
          throw sqlError('0LP01', 'column names cannot be included in GRANT/REVOKE ROLE')
        const role = requireRole(ddl, granted.AccessPriv.priv_name!)
        requireAdmin(ddl, role)
        for (const member of members) {
          if (node.is_grant === true) addMember(ddl, role.oid, member, admin === true, grantor)
          else removeMember(ddl, role.oid, member, admin !== undefined)
        }
      }
      return node.is_grant === true ? 'GRANT ROLE' : 'REVOKE ROLE'
    },
  )

  defineDdl('AlterRoleSetStmt', 'ALTER ROLE', (ddl, node) => {
    const self = me(ddl)
    const scope =
      node.database === undefined || node.database === '' ? '0' : String(requireDatabase(ddl, node.database).oid)
    if (node.role === undefined) throw notSupported('ALTER ROLE ALL SET')
    const role = ddl.editor.role(roleFrom(ddl, node.role))!
    refusePredefined(ddl, role)
    if (role.superuser ? !self.superuser : !self.superuser && !self.createRole && role.oid !== self.oid)
      throw sqlError('42501', role.superuser ? 'must be superuser to alter superusers' : 'permission denied')
    const settings = changeSettings(ddl, role.settings?.[scope] ?? [], node.setstmt!)
    if (role.oid !== self.oid && tokensIn(settings) !== tokensIn(role.settings?.[scope] ?? [])) mayAlter(ddl, role, {})
    keepSettings(ddl, role.oid, scope, settings)
    return 'ALTER ROLE'
  })
}

function keepSettings(ddl: Ddl, role: Oid, scope: string, settings: readonly string[]): void {
  amend(ddl, role, `settings ${scope}`, ({ settings: before, ...rest }) => {
    const all = { ...before, [scope]: settings }
    if (settings.length === 0) delete (all as Record<string, unknown>)[scope]
    return Object.keys(all).length === 0 ? rest : { ...rest, settings: all }
  })
}

/** Those of ALTER ROLE … IN DATABASE. */
export function dropSettingsIn(ddl: Ddl, database: Oid): void {
  const roles = [...ddl.editor.roles()].filter(({ settings }) => settings?.[database] !== undefined)
  for (const { oid } of roles) keepSettings(ddl, oid, String(database), [])
}

export function requireDatabase(ddl: Ddl, name: string) {
  const row = ddl.editor.databaseByName(name)
  if (row === undefined) throw sqlError('3D000', `database "${name}" does not exist`)
  return row
}

/** A list of name=value after SET or RESET. `mayNameAbsent`: what the value names may be made later, as in a dump. */
export function changeSettings(
  ddl: Ddl,
  before: readonly string[],
  node: VariableSetStmt,
  mayNameAbsent = true,
): string[] {
  const isReserved = (name: string): boolean =>
    !maySet(ddl.editor, roleOf(ddl), name) && settingDefinition(name)?.context === 'superuser'
  if (node.kind === 'VAR_RESET_ALL') return before.filter((each) => isReserved(each.slice(0, each.indexOf('='))))
  const name = node.name!.toLowerCase()
  const others = before.filter((each) => each.slice(0, each.indexOf('=')).toLowerCase() !== name)
  if (others.length < before.length && isReserved(name))
    throw sqlError('42501', `permission denied to set parameter "${name}"`)
  if (node.kind === 'VAR_RESET' || node.kind === 'VAR_SET_DEFAULT') return others
  const value = node.kind === 'VAR_SET_CURRENT' ? ddl.session.settings.get(name) : listText(name, node.args ?? [])
  // What SET would refuse is refused here: it is set and taken back.
  const { settings } = ddl.session
  if (mayNameAbsent && name === 'default_text_search_config' && settings.resolveSearchConfig(value) === undefined)
    notice(ddl, `text search configuration "${value}" does not exist`, '42704')
  else {
    const mark = settings.mark()
    settings.set(name, value, true, maySet(ddl.editor, roleOf(ddl), name))
    settings.undoTo(mark)
  }
  const entry = `${settingDefinition(name)?.name ?? node.name}=${value}`
  return others.length < before.length
    ? before.map((each) => (others.includes(each) ? each : entry))
    : [...before, entry]
}

function requireAdmin(ddl: Ddl, role: RoleRow): void {
  const self = me(ddl)
  if (self.superuser) return
  if (role.superuser) throw sqlError('42501', 'must be superuser to alter superusers')
  if (self.createRole) return
  const mine = memberships(ddl.editor, self.oid, false)
  for (const each of mine)
    if (ddl.editor.role(each)?.memberOf.some((one) => one.role === role.oid && one.admin) === true) return
  throw sqlError('42501', `must have admin option on role "${role.name}"`)
}

function addMember(ddl: Ddl, group: Oid, member: Oid, admin: boolean, grantor: Oid): void {
  const row = ddl.editor.role(member)!
  const groupName = ddl.editor.role(group)!.name
  if (!me(ddl).superuser) {
    // Who belongs to it differs from database to database.
    if (group === DATABASE_OWNER) throw sqlError('XX000', `role "${groupName}" cannot have explicit members`)
    if (member === DATABASE_OWNER) throw sqlError('XX000', `role "${row.name}" cannot be a member of any role`)
    if (grantor !== roleOf(ddl)) throw sqlError('42501', 'must be superuser to set grantor')
  }
  if (group === member || memberships(ddl.editor, group, false).has(member)) {
    throw sqlError('0LP01', `role "${groupName}" is a member of role "${row.name}"`)
  }
  const known = row.memberOf.find((each) => each.role === group)
  if (known !== undefined && (known.admin || !admin)) {
    notice(ddl, `role "${row.name}" is already a member of role "${groupName}"`, '00000')
    return
  }
  setMembership(ddl, group, member, { role: group, admin, grantor })
}

function removeMember(ddl: Ddl, group: Oid, member: Oid, adminOnly: boolean): void {
  const row = ddl.editor.role(member)!
  const known = row.memberOf.find((each) => each.role === group)
  if (known === undefined) {
    warning(ddl, '01000', `role "${row.name}" is not a member of role "${ddl.editor.role(group)!.name}"`)
    return
  }
  setMembership(ddl, group, member, adminOnly ? { ...known, admin: false } : undefined)
}

function setMembership(ddl: Ddl, group: Oid, member: Oid, membership: RoleRow['memberOf'][number] | undefined): void {
  amend(ddl, member, `in ${group}`, (row) => {
    const others = row.memberOf.filter((each) => each.role !== group)
    return { ...row, memberOf: membership === undefined ? others : [...others, membership] }
  })
}

const committing = new WeakSet<Ddl['editor']>()

function amend({ editor, session }: Ddl, role: Oid, part: string, amendment: Amendment): void {
  editor.amendRole(role, part, amendment)
  if (committing.has(editor)) return
  committing.add(editor)
  session.hooks.beforeCommit.push(() => editor.writeAmendments((lock) => session.waits.interruptible(lock, 'Lock')))
}
