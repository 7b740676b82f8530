/**
 * CREATE EXTENSION and ALTER EXTENSION. What an extension brings is built in and seen once its row is there (catalog/extensions/extension-home.ts);
 * of pgcrypto and uuid-ossp each function becomes one of the schema that belongs to the extension. Others are scripts
 * (catalog/extensions/extension-files.ts).
 */

import type { Node } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { ExtensionRow, NamespaceRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { availableExtensions, PLPGSQL } from '../../catalog/extensions/available-extensions.ts'
import {
  type ExtensionFiles,
  extensionFiles,
  needsLibrary,
  scriptsTo,
} from '../../catalog/extensions/extension-files.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { FUNCTION_EXTENSIONS } from '../../types/extension/extensions.ts'
import { install } from '../../types/function.ts'
import { PG_CATALOG } from '../../types/oids.ts'
import { setComment } from '../comment.ts'
import {
  creationNamespace,
  currentSchema,
  type Ddl,
  defaultsToTemporary,
  defineDdl,
  notice,
  requireOwner,
  requireRight,
  requireSchema,
  requireUpgraded,
  roleOf,
} from '../context.ts'
import { createPostgresWrapper } from '../foreign/foreign-servers.ts'
import { makeSchema } from '../schemas.ts'
import { DUMPED_TABLE_FUNCTIONS } from './dumped-tables.ts'
import { changeMembers } from './extension-members.ts'
import { runScripts } from './extension-scripts.ts'

export function registerExtensions(): void {
  install(DUMPED_TABLE_FUNCTIONS)
  defineDdl('CreateExtensionStmt', 'CREATE EXTENSION', async (ddl, node) => {
    const name = node.extname!
    if (extensionNamed(ddl, name) !== undefined) {
      if (node.if_not_exists !== true) throw sqlError('42710', `extension "${name}" already exists`)
      notice(ddl, `extension "${name}" already exists, skipping`, '42710')
      return 'CREATE EXTENSION'
    }
    const options = optionsOf(node.options ?? [])
    await create(ddl, name, options, options.has('cascade'))
    return 'CREATE EXTENSION'
  })

  defineDdl('AlterExtensionStmt', 'ALTER EXTENSION', async (ddl, node) => {
    const row = requireExtension(ddl, node.extname!)
    requireOwner(ddl, row.owner, 'extension', row.name)
    await update(ddl, row, optionsOf(node.options ?? []).get('new_version'))
    return 'ALTER EXTENSION'
  })

  defineDdl('AlterExtensionContentsStmt', 'ALTER EXTENSION', async (ddl, node) => {
    const row = requireExtension(ddl, node.extname!)
    requireOwner(ddl, row.owner, 'extension', row.name)
    await changeMembers(ddl, row, node)
    return 'ALTER EXTENSION'
  })
}

const extensionNamed = (ddl: Ddl, name: string): ExtensionRow | undefined =>
  [...ddl.editor.extensions()].find((each) => each.name === name)

function requireExtension(ddl: Ddl, name: string): ExtensionRow {
  const row = extensionNamed(ddl, name)
  if (row === undefined) throw sqlError('42704', `extension "${name}" does not exist`)
  return row
}

function optionsOf(nodes: readonly Node[]): ReadonlyMap<string, string> {
  const options = new Map<string, string>()
  for (const node of nodes) {
    if (!('DefElem' in node)) continue
    const { defname, arg } = node.DefElem
    if (options.has(defname!)) throw sqlError('42601', 'conflicting or redundant options')
    options.set(defname!, arg !== undefined && 'String' in arg ? (arg.String.sval ?? '') : '')
  }
  return options
}

const filesOf = ({ session }: Ddl, name: string): ExtensionFiles | undefined =>
  extensionFiles(session.context.extensionPath, name)

async function create(ddl: Ddl, name: string, options: ReadonlyMap<string, string>, cascade: boolean): Promise<void> {
  const builtIn = availableExtensions().find((each) => each.name === name)
  const files = builtIn === undefined ? filesOf(ddl, name) : undefined
  const available = builtIn ?? files
  if (available === undefined) {
    throw sqlError('0A000', `extension "${name}" is not available`, {
      detail: `Could not open extension control file "/usr/share/postgresql/15/extension/${name}.control": No such file or directory.`,
      hint: 'The extension must first be installed on the system where PostgreSQL is running.',
    })
  }
  const refused = `permission denied to create extension "${name}"`
  requireRight(ddl, 'database', ddl.editor.databaseOid, 'C', refused)
  if (available.isForSuperuser && !available.isTrusted && !ddl.session.isSuperuser)
    throw sqlError('42501', refused, { hint: 'Must be superuser to create this extension.' })
  if (name === 'bloom') requireUpgraded(ddl, 'bloom indexes')
  const version = options.get('new_version') ?? available.version
  if (files === undefined && version !== available.version)
    throw sqlError('22023', `extension "${name}" has no installation script nor update path for version "${version}"`)
  const scripts = files === undefined ? [] : scriptsTo(files, undefined, version)
  if (needsLibrary(scripts))
    throw notSupported(`the extension ${name}`, {
      detail: 'Its functions are in a library, which this server cannot load.',
    })
  const requires = await createRequired(ddl, available.requires, options, cascade)
  const fixed = files?.schema
  if (fixed !== undefined && ddl.editor.namespaceByName(fixed) === undefined) await makeSchema(ddl, fixed, roleOf(ddl))
  const namespace = homeFor(ddl, name, (cascade ? fixed : undefined) ?? options.get('schema'), fixed)
  const row: ExtensionRow = {
    oid: ddl.editor.nextOid(),
    name,
    owner: roleOf(ddl),
    namespace: namespace.oid,
    version,
    ...(requires.length > 0 ? { requires } : {}),
  }
  ddl.editor.put('extension', row)
  setComment(ddl, CLASS.extension, row.oid, 0, available.comment)
  createMembers(ddl, row)
  if (name === 'postgres_fdw') createPostgresWrapper(ddl, row)
  if (files !== undefined) await runScripts(ddl, row.oid, files, namespace.name, scripts)
}

async function createRequired(
  ddl: Ddl,
  names: readonly string[],
  options: ReadonlyMap<string, string>,
  cascade: boolean,
): Promise<readonly Oid[]> {
  for (const required of names) {
    if (extensionNamed(ddl, required) !== undefined) continue
    if (!cascade)
      throw sqlError('42704', `required extension "${required}" is not installed`, {
        hint: 'Use CREATE EXTENSION ... CASCADE to install required extensions too.',
      })
    notice(ddl, `installing required extension "${required}"`)
    const schema = options.get('schema')
    await create(ddl, required, new Map(schema === undefined ? [] : [['schema', schema]]), true)
  }
  return names.map((required) => requireExtension(ddl, required).oid)
}

/** Its schema: where it has to be, as the statement says, or the first of the path. */
function homeFor(ddl: Ddl, name: string, given: string | undefined, fixed: string | undefined): NamespaceRow {
  if (name === PLPGSQL.name) return ddl.editor.namespace(PG_CATALOG)!
  if (fixed !== undefined && given !== undefined && given !== fixed)
    throw sqlError('0A000', `extension "${name}" must be installed in schema "${fixed}"`)
  const schema = given ?? fixed
  if (defaultsToTemporary(ddl, schema))
    throw sqlError('0A000', 'extensions in a temporary schema are not supported', {
      hint: 'Name another one with SCHEMA.',
    })
  return schema === undefined ? (currentSchema(ddl) ?? creationNamespace(ddl, undefined)) : requireSchema(ddl, schema)
}

/** ALTER EXTENSION … UPDATE. What a later release of this server has more functions of gets them. */
async function update(ddl: Ddl, row: ExtensionRow, wanted: string | undefined): Promise<void> {
  const builtIn = availableExtensions().find((each) => each.name === row.name)
  const files = builtIn === undefined ? filesOf(ddl, row.name) : undefined
  const version = wanted ?? (builtIn ?? files)?.version ?? row.version
  if (version === row.version) {
    if (createMembers(ddl, row) === 0)
      notice(ddl, `version "${row.version}" of extension "${row.name}" is already installed`)
    return
  }
  if (files === undefined)
    throw sqlError(
      '22023',
      `extension "${row.name}" has no update path from version "${row.version}" to version "${version}"`,
    )
  const scripts = scriptsTo(files, row.version, version)
  ddl.editor.put('extension', { ...row, requires: files.requires.map((name) => installed(ddl, name)) })
  await runScripts(ddl, row.oid, files, ddl.editor.namespace(row.namespace)!.name, scripts)
}

function installed(ddl: Ddl, required: string): Oid {
  const row = extensionNamed(ddl, required)
  if (row === undefined) throw sqlError('42704', `required extension "${required}" is not installed`)
  return row.oid
}

/** ALTER EXTENSION … SET SCHEMA: what is built in is seen where the extension is. */
export function moveExtension(ddl: Ddl, name: string, schema: string): void {
  const row = requireExtension(ddl, name)
  requireOwner(ddl, row.owner, 'extension', name)
  const target = requireSchema(ddl, schema)
  if (name === PLPGSQL.name || row.isFixed) throw sqlError('0A000', `extension "${name}" does not support SET SCHEMA`)
  if (row.members !== undefined) throw notSupported(`ALTER EXTENSION ${name} SET SCHEMA`)
  ddl.editor.put('extension', { ...row, namespace: target.oid })
  for (const each of ddl.editor.ownAll('function'))
    if (each.extension === row.oid) ddl.editor.put('function', { ...each, namespace: target.oid })
}

/** The functions that are rows of their own; those that are not there yet. Gives how many. */
function createMembers(ddl: Ddl, { oid: extension, name, namespace }: ExtensionRow): number {
  const declared = FUNCTION_EXTENSIONS.find((each) => each.name === name)?.functions ?? []
  return declared.filter((declaration) => createMember(ddl, declaration, namespace, extension)).length
}

const DECLARATION = /^(\w+)\(([^)]*)\) (setof )?([\w[\]]+) ([iv])(?: = (\w+))?$/
const LANGUAGE_C = oid(13)

/** One function of an extension, as FunctionExtension.functions writes it. False: it is there. */
function createMember(ddl: Ddl, declaration: string, namespace: Oid, extension: Oid): boolean {
  const { editor } = ddl
  const [, name, list, setOf, result, volatility, source] = DECLARATION.exec(declaration) ?? []
  invariant(name !== undefined && list !== undefined, `an extension declares ${declaration}`)
  const typeOf = (type: string): Oid => {
    const row = editor.typeByName(PG_CATALOG, type.replace(/^(.*)\[\]$/, '_$1'))
    invariant(row, `an extension's function has type ${type}`)
    return row.oid
  }
  const all = list === '' ? [] : list.split(',').map((arg) => arg.split(' '))
  const isOut = (arg: readonly string[]): boolean => arg[0] === 'OUT'
  const argTypes = all.filter((arg) => !isOut(arg)).map((arg) => typeOf(arg.at(-1)!))
  const taken = editor
    .functionsByName(name)
    .find((row) => row.namespace === namespace && String(row.argTypes) === String(argTypes))
  if (taken?.extension === extension) return false
  if (taken !== undefined) throw sqlError('42723', `function "${name}" already exists with same argument types`)
  const names = all.map((arg) => (arg.length > 1 ? arg.at(-2)! : ''))
  editor.put('function', {
    oid: editor.nextOid(),
    name,
    namespace,
    owner: roleOf(ddl),
    language: LANGUAGE_C,
    kind: 'f',
    strict: name !== 'gen_random_uuid',
    returnsSet: setOf !== undefined,
    volatility: volatility as 'i' | 'v',
    parallel: 's',
    argDefaults: 0,
    returnType: typeOf(result!),
    argTypes,
    ...(all.some(isOut)
      ? { allArgTypes: all.map((arg) => typeOf(arg.at(-1)!)), argModes: all.map((arg) => (isOut(arg) ? 'o' : 'i')) }
      : {}),
    ...(names.some((each) => each !== '') ? { argNames: names } : {}),
    variadic: oid(0),
    cost: 1,
    rows: setOf === undefined ? 0 : 1000,
    securityDefiner: false,
    leakproof: false,
    source: source ?? name,
    extension,
  })
  return true
}
