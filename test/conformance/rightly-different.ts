/** Where a cluster rightly answers otherwise than one node, and why. */
export interface Difference {
  /** The block of the script. */
  readonly text: string
  readonly wanted: string
  readonly got: string
}

const rowsOf = (printed: string): string => printed.replace(/\(\d+ rows?\)$/, '')

const REASONS: Readonly<Record<string, (difference: Difference) => boolean>> = {
  'a plan with pieces for other nodes': ({ text, wanted, got }) =>
    /^\s*explain\b/im.test(text) && /\bGather\b/.test(got) && !/\bGather\b/.test(wanted),
  'the senders to other nodes in pg_stat_activity': ({ wanted, got }) =>
    got.includes('| walsender') && rowsOf(got.replaceAll(/^.*\| walsender\n/gm, '')) === rowsOf(wanted),
  'another reason for having no position in the log': ({ text, wanted, got }) =>
    text.includes('pg_current_wal_lsn()') && [wanted, got].every((printed) => printed.includes('ERROR:  0A000')),
  // It is the first that is free, and the session before may not have ended yet where the coordinator is concerned.
  'the number of a temporary schema': ({ wanted, got }) =>
    wanted.replaceAll(/pg_temp_\d+/g, 'pg_temp') === got.replaceAll(/pg_temp_\d+/g, 'pg_temp'),
}

export const whyDifferent = (difference: Difference): string | undefined =>
  Object.keys(REASONS).find((reason) => REASONS[reason]!(difference))
