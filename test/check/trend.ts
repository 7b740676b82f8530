/**
 * Whether a figure stays level. Memory and disk rise and fall like the teeth of a saw, and everything rises at first. So the first
 * quarter is left out, and a figure grows when it is usually higher in the last quarter than it ever was in the second.
 */
const TOLERANCE = 1.1

export interface Trend {
  readonly peakBefore: number
  readonly usualAtLast: number
  readonly grows: boolean
}

/** `slack`: what is too little to matter, in the figure's unit. It takes four values at least. */
export function trendOf(values: readonly number[], slack: number): Trend {
  const quarter = Math.floor(values.length / 4)
  const peakBefore = Math.max(...values.slice(quarter, 2 * quarter))
  const usualAtLast = percentile(values.slice(-quarter), 50)
  return { peakBefore, usualAtLast, grows: usualAtLast > peakBefore * TOLERANCE + slack }
}

export const percentile = (values: readonly number[], percent: number): number =>
  [...values].sort((a, b) => a - b)[Math.floor(((values.length - 1) * percent) / 100)] ?? 0
