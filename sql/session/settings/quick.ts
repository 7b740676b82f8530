/** The few parameters that every statement asks for are also kept as plain fields, parsed once. */

export interface QuickSettings {
  statementTimeoutMs: number
  logMinDurationMs: number
  logsDurations: boolean
  /** Temporary files from so many bytes on. */
  logSpilledBytes: number
  logStatement: 'none' | 'ddl' | 'mod' | 'all'
  idleSessionMs: number
  idleInTransactionMs: number
  workMemBytes: number
  tracksCounts: boolean
  spillBytesMax: number
  quotesAll: boolean
  /** backslash_quote */
  allowsEscapedQuote: boolean
  searchPath: string
  defaultIsolation: string
  defaultReadOnly: boolean
  defaultDeferrable: boolean
  trackFunctions: 'none' | 'pl' | 'all'
  /** parallel_setup_cost, force_parallel_mode */
  gatherCost: number
  forcesGather: boolean
}
export const QUICK: Readonly<Record<string, (quick: QuickSettings, value: string) => void>> = {
  statement_timeout: (quick, value) => {
    quick.statementTimeoutMs = Number(value)
  },
  log_min_duration_statement: (quick, value) => {
    quick.logMinDurationMs = Number(value)
  },
  log_duration: (quick, value) => {
    quick.logsDurations = value === 'on'
  },
  log_temp_files: (quick, value) => {
    quick.logSpilledBytes = value === '-1' ? Number.POSITIVE_INFINITY : Number(value) * 1024
  },
  log_statement: (quick, value) => {
    quick.logStatement = value as QuickSettings['logStatement']
  },
  idle_session_timeout: (quick, value) => {
    quick.idleSessionMs = Number(value)
  },
  idle_in_transaction_session_timeout: (quick, value) => {
    quick.idleInTransactionMs = Number(value)
  },
  track_counts: (quick, value) => {
    quick.tracksCounts = value === 'on'
  },
  work_mem: (quick, value) => {
    quick.workMemBytes = Number(value) * 1024
  },
  temp_file_limit: (quick, value) => {
    quick.spillBytesMax = value === '-1' ? Number.POSITIVE_INFINITY : Number(value) * 1024
  },
  quote_all_identifiers: (quick, value) => {
    quick.quotesAll = value === 'on'
  },
  backslash_quote: (quick, value) => {
    quick.allowsEscapedQuote = value !== 'off'
  },
  search_path: (quick, value) => {
    quick.searchPath = value
  },
  default_transaction_isolation: (quick, value) => {
    quick.defaultIsolation = value
  },
  default_transaction_read_only: (quick, value) => {
    quick.defaultReadOnly = value === 'on'
  },
  default_transaction_deferrable: (quick, value) => {
    quick.defaultDeferrable = value === 'on'
  },
  parallel_setup_cost: (quick, value) => {
    quick.gatherCost = Number(value)
  },
  force_parallel_mode: (quick, value) => {
    quick.forcesGather = value !== 'off'
  },
  track_functions: (quick, value) => {
    quick.trackFunctions = value as QuickSettings['trackFunctions']
  },
}
