/** Foreign-data wrappers, servers and user mappings. The only wrapper that reaches data is postgres_fdw's, made with its extension. */
import type { Node, RoleSpec } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { ExtensionRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import type { ServerRow, UserMappingRow, WrapperRow } from '../../catalog/descriptors/foreign.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import {
  claimName,
  type Ddl,
  defineDdl,
  hasRight,
  lockName,
  notice,
  requireOwner,
  requireUpgraded,
  roleFrom,
  roleOf,
} from '../context.ts'
import { findNamed, ownNamed, placeNamed, requireNamed } from '../named-objects.ts'
import { changedOptions } from './foreign-options.ts'

const WRAPPER = 'foreign-data-wrapper'
const SERVER = 'foreign-server'
const NONE = oid(0)
const parts = (name = ''): Node[] => [{ String: { sval: name } }]

function newObject(ddl: Ddl, name = '') {
  requireUpgraded(ddl, 'foreign objects')
  return { oid: ddl.editor.nextOid(), name, namespace: NONE, owner: roleOf(ddl) }
}

export const wrapperOf = ({ editor }: Ddl, server: Oid): WrapperRow =>
  editor.own(WRAPPER, editor.own(SERVER, server)!.wrapper)!

/** Nobody drops or alters it until this transaction ends. */
export function usableServer(ddl: Ddl, name: string | undefined): ServerRow {
  const server = requireNamed(ddl, SERVER, parts(name))
  if (!hasRight(ddl, SERVER, server.oid, 'U')) throw sqlError('42501', `permission denied for foreign server ${name}`)
  ddl.editor.put(SERVER, server)
  return server
}

/** Part of CREATE EXTENSION postgres_fdw, after its functions. */
export function createPostgresWrapper(ddl: Ddl, extension: ExtensionRow): void {
  const member = (name: string): Oid =>
    ddl.editor.functionsByName(name).find((row) => row.extension === extension.oid)!.oid
  const row = {
    ...newObject(ddl, extension.name),
    handler: member('postgres_fdw_handler'),
    validator: member('postgres_fdw_validator'),
    options: [],
  }
  placeNamed(ddl, WRAPPER, row)
  ddl.editor.put('extension', { ...extension, members: [{ classOid: CLASS.wrapper, object: row.oid }] })
}

export function registerForeignServers(): void {
  defineDdl('CreateFdwStmt', 'CREATE FOREIGN DATA WRAPPER', async (ddl, node) => {
    checkWrapper(ddl, 'create', node)
    await lockName(ddl, WRAPPER, { name: node.fdwname!, namespace: NONE })
    const row = { ...newObject(ddl, node.fdwname), handler: NONE, validator: NONE }
    placeNamed(ddl, WRAPPER, { ...row, options: changedOptions(ddl, row, 'wrapper', node.options) })
    return 'CREATE FOREIGN DATA WRAPPER'
  })
  defineDdl('AlterFdwStmt', 'ALTER FOREIGN DATA WRAPPER', (ddl, node) => {
    checkWrapper(ddl, 'alter', node)
    const row = requireNamed(ddl, WRAPPER, parts(node.fdwname))
    ddl.editor.put(WRAPPER, { ...row, options: changedOptions(ddl, row, 'wrapper', node.options, row.options) })
    return 'ALTER FOREIGN DATA WRAPPER'
  })
  defineDdl('CreateForeignServerStmt', 'CREATE SERVER', async (ddl, node) => {
    if (
      !(await claimName(ddl, SERVER, { name: node.servername!, namespace: NONE }, () =>
        findNamed(ddl, SERVER, parts(node.servername)),
      ))
    ) {
      skip(ddl, node.if_not_exists, '42710', `server "${node.servername}" already exists`)
      return 'CREATE SERVER'
    }
    const wrapper = requireNamed(ddl, WRAPPER, parts(node.fdwname))
    if (!hasRight(ddl, WRAPPER, wrapper.oid, 'U'))
      throw sqlError('42501', `permission denied for foreign-data wrapper ${wrapper.name}`)
    const options = changedOptions(ddl, wrapper, 'server', node.options)
    ddl.editor.put(WRAPPER, wrapper)
    ddl.editor.put(SERVER, {
      ...newObject(ddl, node.servername),
      wrapper: wrapper.oid,
      type: node.servertype ?? null,
      version: node.version ?? null,
      options,
    })
    return 'CREATE SERVER'
  })
  defineDdl('AlterForeignServerStmt', 'ALTER SERVER', (ddl, node) => {
    const row = ownNamed(ddl, SERVER, parts(node.servername))
    const options = changedOptions(ddl, wrapperOf(ddl, row.oid), 'server', node.options, row.options)
    ddl.editor.put(SERVER, { ...row, version: node.has_version ? (node.version ?? null) : row.version, options })
    return 'ALTER SERVER'
  })
  registerUserMappings()
}

function checkWrapper(
  ddl: Ddl,
  verb: string,
  node: { readonly fdwname?: string; readonly func_options?: Node[] },
): void {
  if (!ddl.session.isSuperuser)
    throw sqlError('42501', `permission denied to ${verb} foreign-data wrapper "${node.fdwname}"`, {
      hint: `Must be superuser to ${verb} a foreign-data wrapper.`,
    })
  if (node.func_options !== undefined) throw notSupported('HANDLER or VALIDATOR of a foreign-data wrapper')
}

function skip(ddl: Ddl, isAllowed: boolean | undefined, code: '42710' | '42704', message: string): void {
  if (isAllowed !== true) throw sqlError(code, message)
  notice(ddl, `${message}, skipping`, code === '42710' ? code : '00000')
}

function registerUserMappings(): void {
  defineDdl('CreateUserMappingStmt', 'CREATE USER MAPPING', (ddl, node) => {
    const { server, role, row, message } = mappingOf(ddl, node)
    const options = changedOptions(ddl, wrapperOf(ddl, server), 'mapping', node.options)
    if (row === undefined) ddl.editor.put('user-mapping', { oid: ddl.editor.nextOid(), server, role, options })
    else skip(ddl, node.if_not_exists, '42710', message)
    return 'CREATE USER MAPPING'
  })
  defineDdl('AlterUserMappingStmt', 'ALTER USER MAPPING', (ddl, node) => {
    const { server, row, message } = mappingOf(ddl, node)
    if (row === undefined) throw sqlError('42704', message)
    ddl.editor.put('user-mapping', {
      ...row,
      options: changedOptions(ddl, wrapperOf(ddl, server), 'mapping', node.options, row.options),
    })
    return 'ALTER USER MAPPING'
  })
  defineDdl('DropUserMappingStmt', 'DROP USER MAPPING', (ddl, node) => {
    const name = node.user!.rolename
    let found: { readonly row?: UserMappingRow | undefined; readonly message: string }
    if (name !== undefined && ddl.editor.roleByName(name) === undefined)
      found = { message: `role "${name}" does not exist` }
    else if (findNamed(ddl, SERVER, parts(node.servername)) === undefined)
      found = { message: `server "${node.servername}" does not exist` }
    else found = mappingOf(ddl, node)
    if (found.row === undefined) skip(ddl, node.missing_ok, '42704', found.message)
    else ddl.editor.remove('user-mapping', found.row.oid)
    return 'DROP USER MAPPING'
  })
}

/** A server's owner may change every mapping, and whoever may use it their own. `message` says whether it exists. */
function mappingOf(ddl: Ddl, node: { readonly user?: RoleSpec; readonly servername?: string }) {
  const role = roleFrom(ddl, node.user!, true)
  const server = requireNamed(ddl, SERVER, parts(node.servername))
  if (role !== roleOf(ddl)) requireOwner(ddl, server.owner, 'foreign server', server.name)
  else if (!ownedBy(ddl.editor, role, server.owner)) usableServer(ddl, server.name)
  // Changes of one server's mappings take turns.
  ddl.editor.put(SERVER, server)
  const row = [...ddl.editor.ownAll('user-mapping')].find((each) => each.server === server.oid && each.role === role)
  const state = row === undefined ? 'does not exist' : 'already exists'
  return {
    server: server.oid,
    role,
    row,
    message: `user mapping for "${ddl.editor.role(role)?.name ?? 'public'}" ${state} for server "${server.name}"`,
  }
}
