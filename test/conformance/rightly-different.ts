/** Where a cluster rightly answers otherwise than one node, and why. */
export interface Difference {
  /** The block of the script. */
  readonly text: string
  readonly wanted: string
  readonly got: string
}

const REASONS: Readonly<Record<string, (difference: Difference) => boolean>> = {
  'a plan with pieces for other nodes': ({ text, wanted, got }) =>
    /^\s*explain\b/im.test(text) && /\bGather\b/.test(got) && !/\bGather\b/.test(wanted),
}

export const whyDifferent = (difference: Difference): string | undefined =>
  Object.keys(REASONS).find((reason) => REASONS[reason]!(difference))
