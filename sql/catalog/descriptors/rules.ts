/** Which of a relation's rules a change sets off. */
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Settings } from '../../types/settings.ts'
import type { RelationRow, RuleRow } from '../catalog.ts'

export const firingRules = ({ rules }: RelationRow, command: string, settings: Settings): readonly RuleRow[] =>
  rules?.filter(
    ({ event, enabled }) =>
      event === command &&
      settings.isReplaying !== true &&
      (settings.isReplica === true ? 'RA' : 'OA').includes(enabled),
  ) ?? []

export const replacesAll = ({ instead, when }: RuleRow): boolean => instead && when === undefined

export const ruledConflict = (): SqlError =>
  sqlError('0A000', 'INSERT with ON CONFLICT clause cannot be used with table that has INSERT or UPDATE rules')
