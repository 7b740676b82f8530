/** Statements that change the catalog, one family a file. */

import { registerCatalogEdits } from './catalog-edits.ts'
import { registerComment } from './comment.ts'
import { registerDatabases } from './databases.ts'
import { registerDefinitions } from './definitions.ts'
import { registerDrop } from './drop/drop.ts'
import { registerDropAbsent } from './drop/drop-absent.ts'
import { registerEventTriggers } from './events/event-triggers.ts'
import { registerExtensions } from './extensions/extensions.ts'
import { registerForeignServers } from './foreign/foreign-servers.ts'
import { registerForeignTableStatements } from './foreign/foreign-tables.ts'
import { registerPublications } from './foreign/publications.ts'
import { registerSubscriptions } from './foreign/subscriptions.ts'
import { registerIndexes } from './indexes/index-statements.ts'
import { registerMaintenance } from './maintenance.ts'
import { registerOwners } from './owner.ts'
import { registerGrants } from './privileges/grants.ts'
import { registerOwned } from './privileges/owned.ts'
import { registerRoles } from './privileges/roles.ts'
import { registerOperators } from './routines/operators.ts'
import { registerRoutines } from './routines/routines.ts'
import { registerSchemas } from './schemas.ts'
import { registerSequences } from './sequences.ts'
import { registerStatistics } from './statistics.ts'
import { registerAlterTable } from './tables/alter-table.ts'
import { registerLockTable } from './tables/lock-table.ts'
import { registerPolicies } from './tables/policies.ts'
import { registerTableAs } from './tables/table-as.ts'
import { registerCreateTable } from './tables/table-create.ts'
import { registerTriggers } from './tables/triggers.ts'
import { registerTruncate } from './tables/truncate.ts'
import { registerCasts } from './types/casts.ts'
import { registerCollations } from './types/collations.ts'
import { registerDomains } from './types/domains.ts'
import { registerRangeTypes } from './types/range-types.ts'
import { registerTextSearchStatements } from './types/text-search.ts'
import { registerTypes } from './types/type-statements.ts'
import { registerUnsupported } from './unsupported.ts'
import { registerMaterialized } from './views/materialized.ts'
import { registerRules } from './views/rules.ts'
import { createViewRule } from './views/view-rule.ts'
import { registerViews } from './views/views.ts'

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
