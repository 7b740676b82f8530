/** Transaction control and settings: BEGIN … ROLLBACK TO, SET, SHOW, RESET, SET CONSTRAINTS, DISCARD. */

import type { A_Const, Node, RangeVar, TypeCast, VariableSetStmt } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { resolveTypeName } from '../binder/binder.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { namespaceNamed } from '../catalog/names.ts'
import { maySet, ownedBy, refuseRestricted } from '../catalog/privileges/privileges.ts'
import { sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import type { Backend } from './backend.ts'
import type { Field, MaybePromise } from './session.ts'
import { allSettings, CONFIDENTIAL, type SettingDefinition, settingDefinition } from './settings/definitions.ts'
import { shown } from './settings/values.ts'
import { importSnapshot } from './shared-snapshots.ts'
import { bindContext, fieldOf } from './statement.ts'
import { define } from './utility.ts'
import type { UtilityCall } from './utility-call.ts'

const warn = (session: Backend, code: string, message: string): void =>
  session.notice({ severity: 'WARNING', code, message, fields: {} })

/** 25001 unless the command stands alone, outside of any transaction block. */
export function preventInBlock(session: Backend, call: UtilityCall, command: string): void {
  if (session.transaction.inBlock || call.several)
    throw sqlError('25001', `${command} cannot run inside a transaction block`)
  if (call.nested) throw sqlError('25001', `${command} cannot be executed from a function`)
}

/** The same for a command that commits on its way. False: it must not, since its pipeline has written and may yet fail. */
export function mayCommitOnItsWay(session: Backend, call: UtilityCall, command: string): boolean {
  preventInBlock(session, call, command)
  return call.followsWrites !== true
}

/** Whether what lasts until the transaction's end lasts longer than the statement: several statements of one Query share a transaction. */
const isAmongOthers = (session: Backend, call: UtilityCall): boolean =>
  session.transaction.inBlock || call.several || call.nested
const onlyInBlocks = (command: string): string => `${command} can only be used in transaction blocks`

/** 25P01 where the command would have no effect. */
export function requireBlock(session: Backend, call: UtilityCall, command: string): void {
  if (!isAmongOthers(session, call)) throw sqlError('25P01', onlyInBlocks(command))
}
function warnWithoutBlock(session: Backend, call: UtilityCall, command: string): void {
  if (!isAmongOthers(session, call)) warn(session, '25P01', onlyInBlocks(command))
}
/** Savepoints want a block that was begun. */
function requireBegin(session: Backend, command: string): void {
  if (!session.transaction.inBlock) throw sqlError('25P01', onlyInBlocks(command))
}

function transactionOptions(session: Backend, options: readonly Node[] | undefined): void {
  for (const option of options ?? []) {
    if (!('DefElem' in option)) continue
    const { defname, arg } = option.DefElem
    const text = constantText(arg)
    if (defname === 'transaction_isolation') setIsolation(session, text)
    else if (defname === 'transaction_read_only') session.setReadOnly(truth(text))
    else if (defname === 'transaction_deferrable') session.transaction.deferrable = truth(text)
  }
}
const truth = (text: string): boolean => text !== '0' && text !== 'off' && text !== 'false'

function after(session: Backend, chain: boolean | undefined, tag: string): string {
  if (chain) {
    const { isolationName, readOnly, isSetReadOnly, deferrable } = session.transaction
    session.beginBlock()
    session.transaction.setIsolation(isolationName)
    session.transaction.readOnly = readOnly
    session.transaction.isSetReadOnly = isSetReadOnly
    session.transaction.deferrable = deferrable
  }
  return tag
}

export function registerControl(): void {
  define('TransactionStmt', (session, node, call): MaybePromise<string> => {
    const { transaction } = session
    switch (node.kind!) {
      case 'TRANS_STMT_BEGIN':
      case 'TRANS_STMT_START':
        if (transaction.block === 'block') warn(session, '25001', 'there is already a transaction in progress')
        else if (transaction.block === 'idle') session.ensureTransaction()
        // One that fails has begun no block.
        transactionOptions(session, node.options)
        session.beginBlock()
        return node.kind === 'TRANS_STMT_BEGIN' ? 'BEGIN' : 'START TRANSACTION'
      case 'TRANS_STMT_COMMIT': {
        if (transaction.block === 'failed') {
          transaction.rollback()
          return after(session, node.chain, 'ROLLBACK')
        }
        if (transaction.block !== 'block') {
          if (node.chain) throw sqlError('25P01', 'COMMIT AND CHAIN can only be used in transaction blocks')
          warn(session, '25P01', 'there is no transaction in progress')
        }
        const waiting = transaction.commit()
        return waiting === undefined
          ? after(session, node.chain, 'COMMIT')
          : waiting.then(() => after(session, node.chain, 'COMMIT'))
      }
      case 'TRANS_STMT_ROLLBACK':
        if (!transaction.inBlock) {
          if (node.chain) throw sqlError('25P01', 'ROLLBACK AND CHAIN can only be used in transaction blocks')
          warn(session, '25P01', 'there is no transaction in progress')
        }
        transaction.rollback()
        return after(session, node.chain, 'ROLLBACK')
      case 'TRANS_STMT_SAVEPOINT':
        requireBegin(session, 'SAVEPOINT')
        transaction.savepoint(node.savepoint_name!)
        return 'SAVEPOINT'
      case 'TRANS_STMT_RELEASE':
        requireBegin(session, 'RELEASE SAVEPOINT')
        transaction.release(node.savepoint_name!)
        return 'RELEASE'
      case 'TRANS_STMT_ROLLBACK_TO':
        requireBegin(session, 'ROLLBACK TO SAVEPOINT')
        transaction.rollbackTo(node.savepoint_name!)
        return 'ROLLBACK'
      case 'TRANS_STMT_PREPARE': {
        if (transaction.block === 'failed') {
          transaction.rollback()
          return 'ROLLBACK'
        }
        if (transaction.block !== 'block') {
          warn(session, '25P01', 'there is no transaction in progress')
          return 'ROLLBACK'
        }
        return session.server.prepared
          .prepare(session, node.gid ?? '')
          .then(() => confirmed(session, 'PREPARE TRANSACTION'))
      }
      case 'TRANS_STMT_COMMIT_PREPARED':
      case 'TRANS_STMT_ROLLBACK_PREPARED': {
        const isCommit = node.kind === 'TRANS_STMT_COMMIT_PREPARED'
        const tag = isCommit ? 'COMMIT PREPARED' : 'ROLLBACK PREPARED'
        preventInBlock(session, call, tag)
        // Its record goes, and so do locks that may keep a table from being dropped.
        if (isCommit) session.server.cluster?.checkCommit(true)
        return session.server.prepared
          .end(session, node.gid ?? '', isCommit)
          .then(() => (isCommit ? confirmed(session, tag) : tag))
      }
    }
  })

  define('VariableSetStmt', (session, node, call) => {
    setVariable(session, node, call)
    return node.kind === 'VAR_RESET' || node.kind === 'VAR_RESET_ALL' ? 'RESET' : 'SET'
  })

  define(
    'VariableShowStmt',
    (session, node, call) => {
      const name = node.name!
      const fields = showFields(session, name)
      if (call.simple) call.sink.fields(fields, [])
      if (name === 'all') {
        for (const definition of settingsShown(session)) {
          call.sink.row([
            definition.name,
            shown(definition, session.settings.get(definition.name)),
            definition.description,
          ])
        }
        return 'SHOW'
      }
      call.sink.row([showByName(session, name)])
      return 'SHOW'
    },
    (session, node) => showFields(session, node.name!),
  )

  define('ConstraintsSetStmt', (session, node, call): MaybePromise<string> => {
    warnWithoutBlock(session, call, 'SET CONSTRAINTS')
    const isAll = (node.constraints ?? []).length === 0
    const isDeferred = node.deferred === true
    const constraints = (node.constraints ?? []).flatMap((each) =>
      'RangeVar' in each ? constraintsNamed(session, each.RangeVar, isDeferred) : [],
    )
    session.deferred.setMode(isAll ? undefined : constraints, isDeferred)
    const waiting = node.deferred ? undefined : session.runDeferred(true)
    return waiting === undefined ? 'SET CONSTRAINTS' : waiting.then(() => 'SET CONSTRAINTS')
  })

  define('DiscardStmt', (session, node, call, statement): MaybePromise<string> => {
    switch (node.target!) {
      case 'DISCARD_ALL':
        preventInBlock(session, call, 'DISCARD ALL')
        for (const portal of session.portals.values()) session.extended.closePortalNow(portal)
        setOne(session, 'session_authorization', undefined, false, true)
        session.settings.resetAll()
        for (const name of session.prepared.keys()) if (name !== '') session.prepared.delete(name)
        session.kv.unlockSessionAll(session.pid)
        session.sequences.discard()
        session.discardHooks()
        return session.dropTemporary?.(call, statement).then(() => 'DISCARD ALL') ?? 'DISCARD ALL'
      case 'DISCARD_PLANS':
        return 'DISCARD PLANS'
      case 'DISCARD_SEQUENCES':
        session.sequences.discard()
        return 'DISCARD SEQUENCES'
      case 'DISCARD_TEMP':
        return session.dropTemporary?.(call, statement).then(() => 'DISCARD TEMP') ?? 'DISCARD TEMP'
    }
  })
}

function showFields(session: Backend, name: string): Field[] {
  const text = (title: string): Field => fieldOf(session.catalog, { name: title, type: OID.text, typmod: -1 })
  if (name === 'all') return [text('name'), text('setting'), text('description')]
  return [text(settingDefinition(name)?.name ?? name)]
}

function constantText(node: Node | undefined): string {
  if (node === undefined) return ''
  if ('A_Const' in node) return constText(node.A_Const)
  if ('TypeCast' in node) return constantText(node.TypeCast.arg)
  if ('String' in node) return node.String.sval ?? ''
  if ('Integer' in node) return String(node.Integer.ival ?? 0)
  if ('Float' in node) return node.Float.fval ?? ''
  throw sqlError('42601', 'SET takes constants only')
}
function constText(value: A_Const): string {
  if (value.ival !== undefined) return String(value.ival.ival ?? 0)
  if (value.fval !== undefined) return value.fval.fval ?? ''
  if (value.sval !== undefined) return value.sval.sval ?? ''
  if (value.boolval !== undefined) return value.boolval.boolval ? 'on' : 'off'
  return ''
}

/** Lists of names, and other lists: GUC_LIST_QUOTE and GUC_LIST_INPUT. */
const NAME_LISTS: ReadonlySet<string> = new Set(
  `local_preload_libraries search_path session_preload_libraries shared_preload_libraries temp_tablespaces
   unix_socket_directories`.split(/\s+/),
)
const LISTS: ReadonlySet<string> = new Set(
  `datestyle listen_addresses log_destination synchronous_standby_names wal_consistency_checking`.split(' '),
)

/** Lists are kept as one text, with quoted names. Throws 22023. */
export function listText(name: string, args: readonly Node[]): string {
  const isNames = NAME_LISTS.has(name.toLowerCase())
  if (args.length > 1 && !isNames && !LISTS.has(name.toLowerCase()))
    throw sqlError('22023', `SET ${name} takes only one argument`)
  return args
    .map((arg) => {
      const text = constantText(arg)
      return isNames && !/^[a-z_][a-z0-9_$]*$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
    })
    .join(', ')
}

const READ_ALL_SETTINGS = oid(3374)
export const mayExamine = (session: Backend, name: string): boolean =>
  !CONFIDENTIAL.has(name) || ownedBy(session.catalog, session.userOid, READ_ALL_SETTINGS)

/** What SHOW ALL and pg_settings list for the current user, by name. */
export const settingsShown = (session: Backend): SettingDefinition[] =>
  allSettings()
    .filter(({ name }) => mayExamine(session, name))
    .sort((x, y) => (x.name.toLowerCase() < y.name.toLowerCase() ? -1 : 1))

/** SHOW and current_setting. Throws 42704, 42501. */
export function showByName(session: Backend, name: string): string {
  const known = settingDefinition(name)?.name ?? name
  if (!mayExamine(session, known))
    throw sqlError('42501', `must be superuser or have privileges of pg_read_all_settings to examine "${known}"`)
  return session.settings.show(name)
}

/** SET name TO value, undefined its default: set_config. */
export function setByName(session: Backend, name: string, value: string | undefined, local: boolean): void {
  setOne(session, name, value, local, maySet(session.catalog, session.userOid, name))
}

function setVariable(session: Backend, node: VariableSetStmt, call: UtilityCall): void {
  const name = node.name ?? ''
  const local = node.is_local === true
  const isPrivileged = maySet(session.catalog, session.userOid, name)
  if (local && node.kind !== 'VAR_SET_MULTI') warnWithoutBlock(session, call, 'SET LOCAL')
  switch (node.kind!) {
    case 'VAR_SET_VALUE': {
      const args = node.args ?? []
      if (name === 'timezone' && args[0] !== undefined && 'TypeCast' in args[0]) {
        session.settings.set(name, `INTERVAL '${intervalText(session, args[0].TypeCast)}'`, local, isPrivileged)
        return
      }
      setOne(session, name, listText(name, args), local, isPrivileged)
      return
    }
    case 'VAR_SET_DEFAULT':
    case 'VAR_RESET':
      setOne(session, name, undefined, local, isPrivileged)
      return
    case 'VAR_SET_CURRENT':
      session.settings.set(name, session.settings.get(name), local, isPrivileged)
      return
    case 'VAR_SET_MULTI':
      if (name === 'TRANSACTION') {
        warnWithoutBlock(session, call, 'SET TRANSACTION')
        transactionOptions(session, node.args)
        return
      }
      if (name === 'TRANSACTION SNAPSHOT') {
        warnWithoutBlock(session, call, 'SET TRANSACTION')
        importSnapshot(session, constantText(node.args?.[0]))
        return
      }
      if (name === 'SESSION CHARACTERISTICS') {
        for (const option of node.args ?? []) {
          if ('DefElem' in option)
            session.settings.set(
              `default_${option.DefElem.defname}`,
              normal(option.DefElem.defname!, constantText(option.DefElem.arg)),
              local,
              isPrivileged,
            )
        }
        return
      }
      throw sqlError('0A000', `SET ${name} is not supported`)
    case 'VAR_RESET_ALL':
      session.settings.resetAll()
      return
  }
}
/** INTERVAL '5' HOUR is five hours. */
function intervalText(session: Backend, { arg, typeName }: TypeCast): string {
  if (typeName?.typmods === undefined) return constantText(arg)
  const { typmod } = resolveTypeName(bindContext(session, '', [], true), typeName)
  const type = session.catalog.type(OID.interval)
  return type.output(type.input(constantText(arg), typmod, session.context), session.context)
}

const normal = (name: string, text: string): string =>
  name === 'transaction_isolation' ? text : truth(text) ? 'on' : 'off'

function refuseInDefiner(session: Backend, name: string): void {
  if (session.isDefiner) throw sqlError('42501', `cannot set parameter "${name}" within security-definer function`)
  refuseRestricted(session, `set parameter "${name}"`)
}

/** Who the session may become by these settings. Throws 42501, 22023. */
export function checkIdentity(session: Backend, name: string, value: string | undefined): void {
  if (name !== 'role' && name !== 'session_authorization') return
  refuseInDefiner(session, name)
  if (value === undefined || value === (name === 'role' ? 'none' : 'default')) return
  const role = session.catalog.roleByName(value)
  if (role === undefined) throw sqlError('22023', `role "${value}" does not exist`)
  const me = name === 'role' ? session.catalog.role(session.sessionUser) : session.identity.authenticatedUser
  if (
    me?.superuser !== true &&
    !(name === 'role' ? memberOf(session, session.sessionUser, role.oid) : me?.oid === role.oid)
  )
    throw sqlError('42501', `permission denied to set ${name.replace('_', ' ')} "${value}"`)
  session.allowedRoles.set(`${name}=${value}`, role.oid)
}
function memberOf(session: Backend, member: number, role: number): boolean {
  if (member === role) return true
  return session.catalog.role(oid(member))?.memberOf.some((each) => memberOf(session, each.role, role)) === true
}

/** Sets one setting; another session user begins without SET ROLE. */
function setOne(
  session: Backend,
  name: string,
  value: string | undefined,
  local: boolean,
  isPrivileged: boolean,
): void {
  const known = name.toLowerCase()
  checkIdentity(session, known, value)
  if (known !== 'session_authorization') {
    session.settings.set(name, value, local, isPrivileged)
    return
  }
  const user = value === 'default' ? undefined : value
  session.settings.set('role', user === undefined ? undefined : 'none', local, isPrivileged)
  session.settings.set(name, user, local, isPrivileged)
}

/** SET CONSTRAINTS: those of the name in the first schema that has any; not deferrable ones matter only to DEFERRED. */
function constraintsNamed(
  session: Backend,
  { schemaname: schema, relname: name }: RangeVar,
  isDeferred: boolean,
): readonly Oid[] {
  const { catalog, searchPath } = session
  const place = schema === undefined ? undefined : namespaceNamed(session, schema)
  if (schema !== undefined && place === undefined) throw sqlError('3F000', `schema "${schema}" does not exist`)
  const relations = [...catalog.relations()]
  for (const namespace of place === undefined ? searchPath : [place]) {
    const found = relations
      .filter((row) => row.namespace === namespace)
      .flatMap((row) => [
        ...row.constraints.filter((each) => each.name === name),
        ...(row.triggers ?? []).flatMap((each) =>
          each.name === name && each.constraint !== undefined ? [each.constraint] : [],
        ),
      ])
    if (found.length === 0) continue
    if (isDeferred && found.some((each) => !each.deferrable))
      throw sqlError('42809', `constraint "${name}" is not deferrable`)
    return withParts(
      relations,
      found.filter((each) => each.deferrable).map((each) => each.oid),
    )
  }
  throw sqlError('42704', `constraint "${name}" does not exist`)
}

/** What holds for a constraint holds for its parts, in partitions and for them. */
function withParts(relations: readonly RelationRow[], constraints: readonly Oid[]): readonly Oid[] {
  const all = new Set(constraints)
  const parts = relations.flatMap((row) => row.constraints.filter(({ parent }) => parent !== undefined))
  for (let before = 0; before < all.size;) {
    before = all.size
    for (const { oid, parent } of parts) if (all.has(parent!)) all.add(oid)
  }
  return [...all]
}

/** The tag, unless all nodes were to have what was written and one was given up on. */
function confirmed(session: Backend, tag: string): string {
  const unconfirmed = session.server.cluster?.unconfirmed()
  if (unconfirmed !== undefined) throw unconfirmed
  return tag
}

/** Whether the body that CALL or DO runs may commit and roll back. */
export const mayEndTransaction = (session: Backend, call: UtilityCall): boolean =>
  !session.transaction.inBlock && !call.several && session.aroundUtility?.isAtomic !== true

/** Only the primary knows of the writers. PostgreSQL's standby refuses the level; programs here may count on its being taken. */
function setIsolation(session: Backend, level: string): void {
  const { transaction, passage } = session
  transaction.setIsolation(level)
  if (level === 'serializable' && passage?.isOfPrimary === false && !passage.passesWrites) {
    const message = 'SERIALIZABLE is REPEATABLE READ on a replica that passes nothing on'
    session.notice({ severity: 'WARNING', code: '01000', message, fields: { hint: 'Connect to the primary.' } })
  }
}
