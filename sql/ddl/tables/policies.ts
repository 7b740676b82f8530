/** CREATE, ALTER and DROP POLICY, and row-level security switched on and off (PostgreSQL 15 manual, "Row Security Policies"). */
import type { AlterPolicyStmt, AlterTableCmd, CreatePolicyStmt, Node, RenameStmt } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { bindTableCondition } from '../../binder/binder.ts'
import type { PolicyCommand, PolicyRow, RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { sqlError } from '../../types/error.ts'
import { binder, type Ddl, defineDdl, requireOpen, requireRelationOwner, roleFrom, update } from '../context.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'

const COMMANDS: Readonly<Record<string, PolicyCommand>> = {
  all: '*',
  select: 'r',
  insert: 'a',
  update: 'w',
  delete: 'd',
}

export function registerPolicies(): void {
  defineDdl('CreatePolicyStmt', 'CREATE POLICY', createPolicy)
  defineDdl('AlterPolicyStmt', 'ALTER POLICY', alterPolicy)
}

function isMine(ddl: Ddl, row: RelationRow): void {
  requireRelationOwner(ddl, row)
  if (row.kind !== 'r') throw sqlError('42809', `"${row.name}" is not a table`)
}

async function createPolicy(ddl: Ddl, node: CreatePolicyStmt): Promise<string> {
  const command = COMMANDS[node.cmd_name ?? 'all']!
  if ((command === 'r' || command === 'd') && node.with_check !== undefined)
    throw sqlError('42601', 'WITH CHECK cannot be applied to SELECT or DELETE')
  if (command === 'a' && node.qual !== undefined)
    throw sqlError('42601', 'only WITH CHECK expression allowed for INSERT')
  const roles = rolesOf(ddl, node.roles)
  const table = await requireOpen(ddl, node.table!, 'access-exclusive', isMine)
  const name = node.policy_name!
  const conditions = {
    ...part(ddl, table, 'using', node.qual),
    ...part(ddl, table, 'check', node.with_check),
  }
  if (table.policies?.some((each) => each.name === name))
    throw sqlError('42710', `policy "${name}" for table "${table.name}" already exists`)
  const policy: PolicyRow = {
    oid: ddl.editor.nextOid(),
    name,
    command,
    permissive: node.permissive === true,
    roles,
    ...conditions,
  }
  update(ddl, { ...table, policies: [...(table.policies ?? []), policy] })
  return 'CREATE POLICY'
}

async function alterPolicy(ddl: Ddl, node: AlterPolicyStmt): Promise<string> {
  const roles = node.roles === undefined ? undefined : rolesOf(ddl, node.roles)
  const table = await requireOpen(ddl, node.table!, 'access-exclusive', isMine)
  const conditions = {
    ...part(ddl, table, 'using', node.qual),
    ...part(ddl, table, 'check', node.with_check),
  }
  const policy = requirePolicy(table, node.policy_name!)
  if ((policy.command === 'r' || policy.command === 'd') && node.with_check !== undefined)
    throw sqlError('42601', 'only USING expression allowed for SELECT, DELETE')
  if (policy.command === 'a' && node.qual !== undefined)
    throw sqlError('42601', 'only WITH CHECK expression allowed for INSERT')
  replace(ddl, table, { ...policy, ...(roles === undefined ? {} : { roles }), ...conditions })
  return 'ALTER POLICY'
}

export async function renamePolicy(ddl: Ddl, node: RenameStmt): Promise<void> {
  const name = node.newname!
  const table = await requireOpen(ddl, node.relation!, 'access-exclusive', isMine)
  if (table.policies?.some((each) => each.name === name))
    throw sqlError('42710', `policy "${name}" for table "${table.name}" already exists`)
  replace(ddl, table, { ...requirePolicy(table, node.subname!), name })
}

function requirePolicy(table: RelationRow, name: string): PolicyRow {
  const policy = table.policies?.find((each) => each.name === name)
  if (policy === undefined) throw sqlError('42704', `policy "${name}" for table "${table.name}" does not exist`)
  return policy
}

function replace(ddl: Ddl, table: RelationRow, policy: PolicyRow): void {
  update(ddl, { ...table, policies: table.policies!.map((each) => (each.oid === policy.oid ? policy : each)) })
}

/** PUBLIC takes in everybody else. */
function rolesOf(ddl: Ddl, nodes: readonly Node[] | undefined): readonly Oid[] {
  const roles = (nodes ?? []).flatMap((each) => ('RoleSpec' in each ? [roleFrom(ddl, each.RoleSpec, true)] : []))
  if (roles.length === 0) return [oid(0)]
  if (!roles.includes(oid(0))) return roles
  if (roles.length > 1)
    ddl.session.notice({
      severity: 'WARNING',
      code: '22023',
      message: 'ignoring specified roles other than PUBLIC',
      fields: { hint: 'All roles are members of the PUBLIC role.' },
    })
  return [oid(0)]
}

function part(
  ddl: Ddl,
  table: RelationRow,
  name: 'using' | 'check',
  node: Node | undefined,
): { readonly using?: Expression; readonly check?: Expression } {
  if (node === undefined) return {}
  const condition = bindTableCondition(binder(ddl), table, node, 'policy', 'POLICY')
  requireUsageIn(ddl, condition)
  return { [name]: condition }
}

export function withoutPolicy(table: RelationRow, policy: Oid): RelationRow {
  const { policies = [], ...rest } = table
  const left = policies.filter((each) => each.oid !== policy)
  return left.length === 0 ? rest : { ...rest, policies: left }
}

/** ALTER TABLE … ENABLE, DISABLE, FORCE, NO FORCE ROW LEVEL SECURITY. */
export function withRowSecurity(table: RelationRow, action: AlterTableCmd['subtype']): RelationRow {
  if (table.kind !== 'r') throw sqlError('42809', `"${table.name}" is not a table`)
  const { rowSecurity, forcesRowSecurity, ...rest } = table
  const isOn = action === 'AT_EnableRowSecurity' || (action !== 'AT_DisableRowSecurity' && rowSecurity === true)
  const isForced =
    action === 'AT_ForceRowSecurity' || (action !== 'AT_NoForceRowSecurity' && forcesRowSecurity === true)
  return { ...rest, ...(isOn ? { rowSecurity: true } : {}), ...(isForced ? { forcesRowSecurity: true } : {}) }
}
