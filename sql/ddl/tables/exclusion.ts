/** EXCLUDE USING method (element WITH operator, …): the constraint and its index. How it is kept: executor/modify/exclusion.ts. */
import type { Constraint, IndexElem } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { errorAt, findBinaryOperator, namesOf, type OperatorName, operatorMissing } from '../../binder/binder.ts'
import { isIndexMethod, METHOD_PROPERTIES } from '../../catalog/builtin/index-methods.ts'
import type { ConstraintRow, IndexKey } from '../../catalog/catalog.ts'
import { readRow } from '../../catalog/functions/functions-describe.ts'
import { operatorSignature } from '../../catalog/names.ts'
import { sqlError } from '../../types/error.ts'
import { binder, claimRelationName, current, type Ddl } from '../context.ts'
import { bindPredicate, findColumn, includeColumns, keyOfElement, putIndex } from '../indexes/index-make.ts'
import { chooseRelationName, indexColumnNames, nameAddition } from '../names.ts'
import { type Adding, append, requireFree } from './constraint-rows.ts'
import { optionList } from './options.ts'
import { fillIndex } from './storage.ts'

export async function addExclusion(ddl: Ddl, tableOid: Oid, node: Constraint, adding: Adding): Promise<ConstraintRow> {
  const table = current(ddl, tableOid)
  if (table.partitioning !== undefined)
    throw errorAt(
      binder(ddl),
      '0A000',
      'exclusion constraints are not supported on partitioned tables',
      adding.fresh ? node.location : undefined,
    )
  const method = node.access_method ?? 'btree'
  const parts = exclusionParts(node)
  for (const { element } of parts)
    if (element.name !== undefined && element.name !== '' && findColumn(table, element.name) === undefined)
      throw errorAt(binder(ddl), '42703', `column "${element.name}" named in key does not exist`, node.location)
  if (!isIndexMethod(ddl.editor, method)) throw sqlError('42704', `access method "${method}" does not exist`)
  if (!METHOD_PROPERTIES[method].can_exclude)
    throw sqlError('0A000', `access method "${method}" does not support exclusion constraints`)
  const keys = parts.map(({ element }) => keyOfElement(ddl, table, element, method))
  const exclusion = keys.map((key, i) => exclusionOperator(ddl, key, parts[i]!.operator))
  const include = includeColumns(ddl, table, node.including, (each) =>
    'String' in each ? each.String.sval : undefined,
  )
  const addition = nameAddition(
    indexColumnNames([...keys.map((key) => key.name), ...include.map((number) => table.columns[number - 1]!.name)]),
  )
  const name =
    node.conname === undefined || node.conname === ''
      ? chooseRelationName(ddl.editor, table.namespace, table.name, addition, 'excl', true)
      : node.conname
  if (!(await claimRelationName(ddl, table.namespace, name)))
    throw sqlError('42P07', `relation "${name}" already exists`)
  requireFree(table, name)
  const deferrable = node.deferrable === true
  const index = putIndex(ddl, tableOid, {
    name,
    method,
    keys,
    include,
    unique: false,
    nullsNotDistinct: false,
    primary: false,
    predicate: node.where_clause && bindPredicate(ddl, table, node.where_clause),
    clustered: false,
    immediate: !deferrable,
    options: optionList(ddl, node.options, method === 'gist' ? method : 'index'),
  })
  const row: ConstraintRow = {
    oid: ddl.editor.nextOid(),
    name,
    type: 'x',
    columns: keys.flatMap((key) => (key.column > 0 ? [key.column] : [])),
    index: index.oid,
    exclusion,
    deferrable,
    initiallyDeferred: node.initdeferred === true,
    validated: true,
  }
  append(ddl, tableOid, row)
  if (!adding.fresh) await fillIndex(ddl, current(ddl, tableOid), index)
  return row
}

interface ExclusionPart {
  readonly element: IndexElem
  readonly operator: OperatorName
}

/** `element WITH operator`, as the grammar gives them: lists of two. */
function exclusionParts(node: Constraint): readonly ExclusionPart[] {
  return (node.exclusions ?? []).map((each) => {
    const [element, operator] = 'List' in each ? (each.List.items ?? []) : []
    const isPart = element !== undefined && 'IndexElem' in element && operator !== undefined && 'List' in operator
    if (!isPart) throw new TypeError('an exclusion constraint is of pairs of an index element and an operator')
    const names = namesOf(operator.List.items)
    return { element: element.IndexElem, operator: { schema: names.at(-2), name: names.at(-1)! } }
  })
}

/** What excludes two rows must mean the same from both sides, and something to the index. Throws 42883, 42809. */
export function exclusionOperator(ddl: Ddl, key: Pick<IndexKey, 'type' | 'opclass'>, name: OperatorName): Oid {
  const b = binder(ddl)
  const row = findBinaryOperator(b, name, key.type, key.type)
  if (row === undefined) throw operatorMissing(b, name, key.type, key.type)
  const shown = operatorSignature({ catalog: ddl.editor, searchPath: b.searchPath }, row)
  if (row.commutator !== row.oid)
    throw sqlError('42809', `operator ${shown} is not commutative`, {
      detail: 'Only commutative operators can be used in exclusion constraints.',
    })
  const { family } = ddl.editor.opclass(key.opclass)!
  if (ddl.editor.familyStrategy(family, row.oid) === undefined)
    throw sqlError(
      '42809',
      `operator ${shown} is not a member of operator family "${readRow('pg_opfamily', family)?.text('opfname')}"`,
      {
        detail: 'The exclusion operator must be related to the index operator class for the constraint.',
      },
    )
  return row.oid
}
