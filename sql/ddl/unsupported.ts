/** What PostgreSQL has and this server has not yet, refused by its name. */

import type { DefineStmt } from '@pgsql/types'
import { define, utilityFor } from '../session/utility.ts'
import { notSupported, type SqlError } from '../types/error.ts'

const NAMES = {
  CreateOpClassStmt: 'CREATE OPERATOR CLASS',
  CreateOpFamilyStmt: 'CREATE OPERATOR FAMILY',
  AlterOpFamilyStmt: 'ALTER OPERATOR FAMILY',
  AlterTypeStmt: 'ALTER TYPE ... SET',
  CreateConversionStmt: 'CREATE CONVERSION',
  CreateTransformStmt: 'CREATE TRANSFORM',
  CreatePLangStmt: 'CREATE LANGUAGE',
  CreateAmStmt: 'CREATE ACCESS METHOD',
  CreateTableSpaceStmt: 'CREATE TABLESPACE',
  AlterTableSpaceOptionsStmt: 'ALTER TABLESPACE',
  AlterObjectDependsStmt: 'ALTER ... DEPENDS ON EXTENSION',
  AlterTableMoveAllStmt: 'ALTER TABLE ALL IN TABLESPACE',
  SecLabelStmt: 'SECURITY LABEL',
  LoadStmt: 'LOAD',
} as const

const DEFINED: Readonly<Record<string, string>> = {
  OBJECT_TSPARSER: 'CREATE TEXT SEARCH PARSER',
  OBJECT_TSTEMPLATE: 'CREATE TEXT SEARCH TEMPLATE',
}

export function registerUnsupported(): void {
  for (const [tag, name] of Object.entries(NAMES)) {
    if (utilityFor(tag) !== undefined) continue
    define(tag as keyof typeof NAMES, () => {
      throw notSupported(name)
    })
  }
}

/** For the kinds of CREATE that share one statement. */
export const refusedDefinition = (node: DefineStmt): SqlError => notSupported(DEFINED[node.kind ?? ''] ?? 'this CREATE')
