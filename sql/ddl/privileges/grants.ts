/** GRANT and REVOKE of privileges on anything that has them (grant-targets.ts). */

import type { GrantStmt, Node } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import {
  ACL_RIGHTS,
  type AclObject,
  aclAllows,
  defaultAcl,
  grantAcl,
  PRIVILEGE_NAMES,
  parseAclItem,
  revokeAcl,
} from '../../catalog/privileges/acl.ts'
import { grantableColumn, grantableColumns } from '../../catalog/privileges/column-grants.ts'
import { memberships } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl, defineDdl, lockObject, roleFrom, roleOf, stringNode, warning } from '../context.ts'
import { lockLargeObject, objectNumber } from '../large-objects.ts'
import { alterDefaultPrivileges } from './default-privileges.ts'
import { columnTarget, type Securable, targetsOf, WORDS } from './grant-targets.ts'

const LETTERS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(PRIVILEGE_NAMES).flatMap(([letter, name]) => [
    [name.toLowerCase(), letter],
    ...(name === 'TEMPORARY' ? [['temp', letter]] : []),
  ]),
)
const OF_TABLES_ONLY: ReadonlySet<string> = new Set(['insert', 'delete', 'truncate', 'references', 'trigger'])
export function registerGrants(): void {
  defineDdl(
    'GrantStmt',
    (node) => (node.is_grant === true ? 'GRANT' : 'REVOKE'),
    async (ddl, node) => {
      await lockTargets(ddl, node)
      grant(ddl, node)
      return node.is_grant === true ? 'GRANT' : 'REVOKE'
    },
  )
  defineDdl('AlterDefaultPrivilegesStmt', 'ALTER DEFAULT PRIVILEGES', (ddl, node) => {
    alterDefaultPrivileges(ddl, node)
    return 'ALTER DEFAULT PRIVILEGES'
  })
}

/** Whoever changes privileges of the same things is waited for. */
async function lockTargets(ddl: Ddl, node: GrantStmt): Promise<void> {
  const isShared = ['OBJECT_DATABASE', 'OBJECT_TABLESPACE', 'OBJECT_PARAMETER_ACL'].includes(node.objtype!)
  const database = isShared ? 0 : ddl.session.databaseOid
  const names = targetsOf(ddl, node).map(
    (target) => `privileges ${database} ${target.kind} ${target.kind === 'parameter' ? target.name : target.oid}`,
  )
  for (const name of [...new Set(names)].sort()) await lockObject(ddl, name, 'exclusive')
  if (node.objtype === 'OBJECT_LARGEOBJECT')
    for (const each of node.objects ?? []) await lockLargeObject(ddl, objectNumber(each))
}

function grant(ddl: Ddl, node: GrantStmt): void {
  const grantees = (node.grantees ?? []).flatMap((each) =>
    'RoleSpec' in each ? [roleFrom(ddl, each.RoleSpec, true)] : [],
  )
  if (node.is_grant === true && node.grant_option === true && grantees.includes(oid(0)))
    throw sqlError('0LP01', 'grant options can only be granted to roles')
  if (node.grantor !== undefined && roleFrom(ddl, node.grantor) !== roleOf(ddl))
    throw sqlError('0A000', 'grantor must be current user')
  for (const target of targetsOf(ddl, node)) {
    const whole: string[] = []
    let isPartial = false
    let all = (node.privileges?.length ?? 0) === 0
    for (const each of node.privileges ?? []) {
      if (!('AccessPriv' in each)) continue
      const { priv_name: name, cols } = each.AccessPriv
      if (cols !== undefined && cols.length > 0) {
        columns(ddl, node, target, name, cols, grantees)
        continue
      }
      if (name === undefined || name === '') all = true
      else if (node.objtype === 'OBJECT_TABLE' && target.kind === 'sequence' && OF_TABLES_ONLY.has(name))
        isPartial = true
      else whole.push(letterOf(name, target.kind))
    }
    if (isPartial) warning(ddl, '0LP01', `sequence "${target.name}" only supports USAGE, SELECT, and UPDATE privileges`)
    if (!all && whole.length === 0) continue
    const letters = all ? ACL_RIGHTS[target.kind].all : whole.join('')
    change(ddl, node, target, letters, all, grantees)
    if (node.is_grant !== true && target.kind === 'relation') fromColumns(ddl, node, target, letters, grantees)
  }
}

/** REVOKE on a table takes the same rights on its columns away as well. */
function fromColumns(
  ddl: Ddl,
  node: GrantStmt,
  target: Securable & { relation?: Oid },
  letters: string,
  grantees: readonly Oid[],
): void {
  const wanted = [...letters].filter((letter) => ACL_RIGHTS.column.all.includes(letter)).join('')
  if (wanted === '' || target.relation === undefined) return
  for (const { number, acl } of grantableColumns(current(ddl, target.relation))) {
    if (acl === undefined) continue
    const table = current(ddl, target.relation)
    change(ddl, node, columnTarget(ddl, table, grantableColumn(table, number)!), wanted, true, grantees, target)
  }
}

function letterOf(name: string, kind: AclObject): string {
  // Scripts from before PostgreSQL 8.2 have it.
  if (name === 'rule') return ''
  const letter = LETTERS[name.toLowerCase()]
  if (letter === undefined) throw sqlError('42601', `unrecognized privilege type "${name}"`)
  const allowed = ACL_RIGHTS[kind].all
  // GRANT ... ON TABLE takes a sequence too, and then its rights.
  if (!allowed.includes(letter))
    throw sqlError('0LP01', `invalid privilege type ${PRIVILEGE_NAMES[letter]} for ${WORDS[kind] ?? kind}`)
  return letter
}

function columns(
  ddl: Ddl,
  node: GrantStmt,
  target: Securable & { relation?: Oid },
  name: string | undefined,
  cols: readonly Node[],
  grantees: readonly Oid[],
): void {
  if (target.relation === undefined) throw sqlError('0LP01', 'column privileges are only valid for relations')
  const letters = name === undefined || name === '' ? ACL_RIGHTS.column.all : letterOf(name, 'column')
  for (const col of cols) {
    const table = current(ddl, target.relation)
    const columnName = stringNode(col)!
    const column = grantableColumns(table).find((each) => each.name === columnName && !each.dropped)
    if (column === undefined)
      throw sqlError('42703', `column "${columnName}" of relation "${table.name}" does not exist`)
    change(ddl, node, columnTarget(ddl, table, column), letters, name === undefined || name === '', grantees, target)
  }
}

function change(
  ddl: Ddl,
  node: GrantStmt,
  target: Securable,
  letters: string,
  all: boolean,
  grantees: readonly Oid[],
  whole?: Securable,
): void {
  let acl = target.acl ?? defaultAcl(target.kind, target.owner)
  const { grantor, options } = selectGrantor(ddl, target, acl, letters, whole)
  const usable = [...letters].filter((letter) => options.includes(letter)).join('')
  if (options === '') {
    const roles = memberships(ddl.editor, roleOf(ddl), true)
    const held = [...acl, ...(whole?.acl ?? [])]
    if (![...ACL_RIGHTS[target.kind].all].some((letter) => aclAllows(held, roles, letter)))
      throw sqlError('42501', `permission denied for ${target.word} ${target.shown ?? target.name}`)
  }
  if (usable.length < letters.length && (usable === '' || !all)) {
    const verb = node.is_grant === true ? 'granted' : 'revoked'
    const code = node.is_grant === true ? '01007' : '01006'
    if (usable === '')
      warning(
        ddl,
        code,
        `no privileges ${node.is_grant === true ? 'were granted' : 'could be revoked'} for "${target.name}"`,
      )
    else
      warning(
        ddl,
        code,
        `not all privileges ${node.is_grant === true ? `were ${verb}` : `could be ${verb}`} for "${target.name}"`,
      )
  }
  if (usable === '') return
  const before = acl
  for (const grantee of grantees) {
    if (node.is_grant === true && node.grant_option === true && grantor !== target.owner)
      refuseCircle(ddl, target.owner, acl, grantee, grantor, usable)
    if (node.is_grant === true) acl = grantAcl(acl, grantee, grantor, usable, node.grant_option === true)
    else
      acl = revoke(
        target.owner,
        acl,
        grantee,
        grantor,
        usable,
        node.grant_option === true,
        node.behavior === 'DROP_CASCADE',
      )
  }
  if (acl === before && target.acl !== undefined) return
  target.put(acl)
}

/** Grant options that rest on each other would outlast the owner's REVOKE … CASCADE (PostgreSQL's check_circularity). */
function refuseCircle(ddl: Ddl, owner: Oid, acl: readonly string[], grantee: Oid, grantor: Oid, letters: string): void {
  const groups = new Set([...memberships(ddl.editor, grantee, true)].filter((role) => role !== grantee))
  const own = [...letters].filter((letter) => !aclAllows(acl, groups, letter, true))
  let without = acl
  for (const item of acl.map(parseAclItem))
    if (item.grantee === grantee) without = revoke(owner, without, grantee, item.grantor, own.join(''), true, true)
  if (own.some((letter) => !aclAllows(without, memberships(ddl.editor, grantor, true), letter, true)))
    throw sqlError('0LP01', 'grant options cannot be granted back to your own grantor')
}

/** REVOKE: what the grantee has granted on with a right it no longer may goes too, or nothing goes. */
export function revoke(
  owner: Oid,
  acl: readonly string[],
  grantee: Oid,
  grantor: Oid,
  letters: string,
  optionOnly: boolean,
  cascade: boolean,
): string[] {
  const could = new Set(
    [...letters].filter((letter) =>
      acl.map(parseAclItem).some((item) => item.grantee === grantee && item.grantable.includes(letter)),
    ),
  )
  let out = revokeAcl(acl, grantee, grantor, letters, optionOnly)
  // An owner may always grant: what it has granted does not hang on its own entry.
  if (grantee === 0 || grantee === owner) return out
  for (const letter of could) {
    if (out.map(parseAclItem).some((item) => item.grantee === grantee && item.grantable.includes(letter))) continue
    for (const dependent of out
      .map(parseAclItem)
      .filter((item) => item.grantor === grantee && item.grantee !== grantee && item.privileges.includes(letter))) {
      if (!cascade) throw sqlError('2BP01', 'dependent privileges exist', { hint: 'Use CASCADE to revoke them too.' })
      out = revoke(owner, out, dependent.grantee, grantee, letter, false, true)
    }
  }
  return out
}

/** PostgreSQL's select_best_grantor: the owner's rights for who has them, else the role that may grant most of what is wanted. */
function selectGrantor(
  ddl: Ddl,
  target: Securable,
  acl: readonly string[],
  wanted: string,
  whole: Securable | undefined,
): { readonly grantor: Oid; readonly options: string } {
  const { editor } = ddl
  const me = roleOf(ddl)
  const roles = memberships(editor, me, true)
  const all = ACL_RIGHTS[target.kind].all
  if (editor.role(me)?.superuser === true || roles.has(target.owner)) return { grantor: target.owner, options: all }
  let best = { grantor: me, options: '' }
  const lists = whole === undefined ? [acl] : [acl, whole.acl ?? defaultAcl(whole.kind, whole.owner)]
  for (const role of roles) {
    const options = [...wanted]
      .filter((letter) => lists.some((list) => aclAllows(list, new Set([role]), letter, true)))
      .join('')
    if (options.length > best.options.length) best = { grantor: role, options }
  }
  return best
}
