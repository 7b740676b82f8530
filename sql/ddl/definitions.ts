/** CREATE … (name = value, …): statements that share one node, by the kind of object that they define. */
import type { DefineStmt } from '@pgsql/types'
import { type Ddl, defineDdl, qualifiedName } from './context.ts'
import { createAggregate } from './routines/aggregates.ts'
import { createOperator } from './routines/operators.ts'
import { objectNamespace } from './tables/temporary.ts'
import { createCollation } from './types/collations.ts'
import { createConfiguration, createDictionary } from './types/text-search.ts'
import { createShellType } from './types/types.ts'
import { refusedDefinition } from './unsupported.ts'

const KINDS: Readonly<
  Record<string, { readonly tag: string; create(ddl: Ddl, node: DefineStmt): void | Promise<void> }>
> = {
  OBJECT_COLLATION: { tag: 'CREATE COLLATION', create: createCollation },
  OBJECT_OPERATOR: { tag: 'CREATE OPERATOR', create: createOperator },
  OBJECT_AGGREGATE: { tag: 'CREATE AGGREGATE', create: createAggregate },
  OBJECT_TYPE: { tag: 'CREATE TYPE', create: createShellType },
  OBJECT_TSCONFIGURATION: { tag: 'CREATE TEXT SEARCH CONFIGURATION', create: createConfiguration },
  OBJECT_TSDICTIONARY: { tag: 'CREATE TEXT SEARCH DICTIONARY', create: createDictionary },
}

export function registerDefinitions(): void {
  defineDdl(
    'DefineStmt',
    (node) => KINDS[node.kind ?? '']?.tag ?? 'CREATE',
    async (ddl, node) => {
      const kind = KINDS[node.kind ?? '']
      if (kind === undefined) throw refusedDefinition(node)
      await objectNamespace(ddl, qualifiedName(node.defnames ?? []).schema)
      await kind.create(ddl, node)
      return kind.tag
    },
  )
}
