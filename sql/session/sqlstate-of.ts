/** Every storage failure has one SQLSTATE and PostgreSQL's words. A new kind of KvReason does not compile until it has both. */
import { key, timestamp } from '../../storage/keys/brand.ts'
import { type CommitMark, KvError, type KvReason, ofFailedRead } from '../../storage/range/errors.ts'
import { type SqlError, sqlError } from '../types/error.ts'
import { fileErrorWords, isFileError } from '../types/file-error.ts'

/** In the words of PostgreSQL's own file access. */
const ENGINE_WORDS = {
  locked: (message: string) => sqlError('55006', message),
  corruption: (message: string) => sqlError('XX001', message),
  io: (message: string) => sqlError('58030', message),
  'disk-full': () =>
    sqlError('53100', 'could not write to the store: No space left on device', {
      hint: 'Check free disk space. Reads go on; writes will, by themselves, when there is room again.',
    }),
  'too-many-files': () =>
    sqlError('53000', 'out of file descriptors: Too many open files; release and retry', {
      hint: 'Raise the limit (ulimit -n, LimitNOFILE) or lower max_connections. Reads go on; writes will, by themselves.',
    }),
  closed: (message: string) => sqlError('57P01', message, { severity: 'FATAL' }),
  invalid: (message: string) => sqlError('XX000', message),
} as const satisfies { readonly [K in (KvReason & { kind: 'engine' })['reason']]: (message: string) => SqlError }

/** A commit as clients keep it. */
export const commitText = ({ key: written, at }: CommitMark): string =>
  `${at}.${Buffer.from(written, 'latin1').toString('base64url')}`
export const askOutcome = (commit: string): string =>
  `Whether the transaction was committed is told by alopex_txn_outcome('${commit}').`
/** The parameter by which a replica hears of a commit of its client's, in case the primary dies before the answer. */
export const COMMITTING = 'alopex.committing'
/** undefined: that is none. */
export function readCommit(text: string): CommitMark | undefined {
  const [, at, written] = /^(\d{1,16})\.([\w-]+)$/.exec(text) ?? []
  if (at === undefined) return undefined
  return { at: timestamp(Number(at)), key: key(Buffer.from(written!, 'base64url').toString('latin1')) }
}

/** For whoever would take a snapshot while `Kv.isLosingRows`. */
export const losingRows = (): SqlError =>
  sqlError('40001', 'canceling statement due to conflict with recovery', {
    detail: 'User query might have needed to see row versions that must be removed.',
  })

const WORDS = {
  'write-conflict': (reason: KvReason & { kind: 'write-conflict' }) =>
    sqlError('40001', `could not serialize access due to concurrent ${reason.deleted ? 'delete' : 'update'}`),
  'read-conflict': ({ role, pivot, during }: KvReason & { kind: 'read-conflict' }) =>
    sqlError('40001', 'could not serialize access due to read/write dependencies among transactions', {
      detail:
        role === 'pivot'
          ? `Reason code: Canceled on identification as a pivot, during ${during}.`
          : `Reason code: Canceled on conflict out to pivot ${pivot}, during read.`,
      hint: 'The transaction might succeed if retried.',
    }),
  'lock-not-available': () => sqlError('55P03', 'could not obtain lock on row'),
  'lock-timeout': () => sqlError('55P03', 'canceling statement due to lock timeout'),
  deadlock: (reason: KvReason & { kind: 'deadlock' }) =>
    sqlError('40P01', 'deadlock detected', {
      detail: reason.detail.replaceAll(/( on relation \d+) (?=\d+;)/g, '$1 of database '),
      hint: 'See server log for query details.',
    }),
  'not-leader': () =>
    sqlError('40001', 'could not commit because the primary is changing', { hint: 'Nothing was written: try again.' }),
  'out-of-reach': ({ cannotAsk }: KvReason & { kind: 'out-of-reach' }, message: string) =>
    sqlError(
      '57P03',
      message,
      cannotAsk ? {} : { hint: 'Try again. alopex_ranges() and alopex_nodes tell where it lies.' },
    ),
  'range-moved': () =>
    sqlError('55006', 'the range is being moved to other nodes', { hint: 'Try again when it has arrived.' }),
  'range-away': ({ range, mayPass }: KvReason & { kind: 'range-away' }) =>
    mayPass
      ? sqlError('40001', `could not commit because the leader of range ${range} is changing`, {
          hint: 'Nothing was written: try again.',
        })
      : sqlError('57P03', `range ${range} has no leader`, {
          detail: 'Nothing was written.',
          hint: 'Its nodes elect one within seconds, if a majority of them is running: see alopex_ranges().',
        }),
  'commit-unknown': ({ commit }: KvReason & { kind: 'commit-unknown' }) =>
    sqlError('08007', 'the outcome of the commit is not known', {
      ...(commit && { detail: askOutcome(commitText(commit)) }),
    }),
  engine: ({ reason }: KvReason & { kind: 'engine' }, message: string) => ENGINE_WORDS[reason](message),
  'too-large': () =>
    sqlError('53200', 'out of memory', {
      detail: 'The transaction holds more uncommitted data than there is memory for.',
      hint: 'Write it in several transactions, or give the server more memory. One transaction may write 3.75 GiB.',
    }),
  cancelled: () => sqlError('57014', 'canceling statement due to user request'),
} as const satisfies { readonly [K in KvReason['kind']]: (reason: KvReason & { kind: K }, message: string) => SqlError }

/** What a statement ends with. Errors that are not known here are bugs and pass through. */
export function toSqlError(thrown: unknown): unknown {
  const error = ofFailedRead(thrown)
  if (error instanceof KvError) {
    const words = WORDS[error.reason.kind] as (reason: KvReason, message: string) => SqlError
    return words(error.reason, error.message)
  }
  if (error instanceof RangeError && error.message.includes('call stack')) {
    return sqlError('54001', 'stack depth limit exceeded', {
      hint: 'Increase the configuration parameter "max_stack_depth" (currently 2048kB), after ensuring the platform\'s stack depth limit is adequate.',
    })
  }
  if (error instanceof RangeError && /Invalid (string|array) length|Array buffer allocation/.test(error.message))
    return sqlError('54000', 'out of memory: a value is larger than the server can hold')
  if (isFileError(error)) {
    const [state, words] = fileErrorWords(error)
    return sqlError(state, `could not ${error.syscall} file "${error.path ?? ''}": ${words}`)
  }
  return error
}
