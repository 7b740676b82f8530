/** Statements that change the catalog, one family a file. */

import { registerAlterTable } from './alter-table.ts'
import { registerCasts } from './casts.ts'
import { registerCatalogEdits } from './catalog-edits.ts'
import { registerCollations } from './collations.ts'
import { registerComment } from './comment.ts'
import { registerDatabases } from './databases.ts'
import { registerDefinitions } from './definitions.ts'
import { registerDomains } from './domains.ts'
import { registerDrop } from './drop.ts'
import { registerDropAbsent } from './drop-absent.ts'
import { registerEventTriggers } from './event-triggers.ts'
import { registerExtensions } from './extensions.ts'
import { registerForeignServers } from './foreign-servers.ts'
import { registerForeignTableStatements } from './foreign-tables.ts'
import { registerGrants } from './grants.ts'
import { registerIndexes } from './index-statements.ts'
import { registerLockTable } from './lock-table.ts'
import { registerMaintenance } from './maintenance.ts'
import { registerMaterialized } from './materialized.ts'
import { registerOperators } from './operators.ts'
import { registerOwned } from './owned.ts'
import { registerOwners } from './owner.ts'
import { registerPolicies } from './policies.ts'
import { registerPublications } from './publications.ts'
import { registerRangeTypes } from './range-types.ts'
import { registerRoles } from './roles.ts'
import { registerRoutines } from './routines.ts'
import { registerRules } from './rules.ts'
import { registerSchemas } from './schemas.ts'
import { registerSequences } from './sequences.ts'
import { registerStatistics } from './statistics.ts'
import { registerSubscriptions } from './subscriptions.ts'
import { registerTableAs } from './table-as.ts'
import { registerCreateTable } from './table-create.ts'
import { registerTextSearchStatements } from './text-search.ts'
import { registerTriggers } from './triggers.ts'
import { registerTruncate } from './truncate.ts'
import { registerTypes } from './type-statements.ts'
import { registerUnsupported } from './unsupported.ts'
import { createViewRule } from './view-rule.ts'
import { registerViews } from './views.ts'

export function registerDdl(): void {
  registerUnsupported()
  registerSchemas()
  registerCreateTable()
  registerTableAs()
  registerMaterialized()
  registerMaintenance()
  registerLockTable()
  registerAlterTable()
  registerCatalogEdits()
  registerOwners()
  registerOwned()
  registerTruncate()
  registerIndexes()
  registerSequences()
  registerViews()
  registerTypes()
  registerDomains()
  registerCollations()
  registerTextSearchStatements()
  registerDefinitions()
  registerOperators()
  registerCasts()
  registerRangeTypes()
  registerRoles()
  registerRoutines()
  registerTriggers()
  registerRules(createViewRule)
  registerEventTriggers()
  registerPolicies()
  registerStatistics()
  registerPublications()
  registerSubscriptions()
  registerForeignServers()
  registerForeignTableStatements()
  registerDatabases()
  registerExtensions()
  registerGrants()
  registerDrop()
  registerDropAbsent()
  registerComment()
}
