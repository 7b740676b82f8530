/** A page has no files to back up, and so need not load how that is done. */
import { sqlError } from '../../sql/types/error.ts'

const refuse = (): Promise<never> =>
  Promise.reject(sqlError('0A000', 'this store is in memory and has no files to back up'))

export class Backups {
  readonly store = ''
  readonly begin = refuse
  readonly changes = refuse
  readonly read = (): Promise<never> => Promise.reject(sqlError('55000', 'a backup is not in progress'))
  readonly isUsedBy = (): boolean => false
  readonly end = (): Promise<void> => Promise.resolve()
  readonly left = this.end
}
