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
}

export const whyDifferent = (difference: Difference): string | undefined =>
  Object.keys(REASONS).find((reason) => REASONS[reason]!(difference))
