/** What the commands show to people: tables, sizes, errors. */
import pg from 'pg'

/** Columns side by side. Control characters in a cell are spelled out: it may be a key that somebody else has chosen. */
export function printTable(rows: readonly (readonly string[])[]): string {
  const spelled = (char: string): string => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`
  const table = rows.map((row) => row.map((cell) => cell.replaceAll(/\p{Cc}/gu, spelled)))
  const widths = table[0]!.map((_, column) => Math.max(...table.map((row) => row[column]!.length)))
  const lines = table.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  )
  return lines.join('\n')
}

const UNITS = ['bytes', 'kB', 'MB', 'GB', 'TB'] as const
export function size(bytes: number): string {
  let unit = 0
  let value = bytes
  for (; value >= 1000 && unit < UNITS.length - 1; unit++) value /= 1000
  return `${unit === 0 ? value : value.toFixed(1)} ${UNITS[unit]}`
}

/** For whoever typed the command: a line, or one for each mistake. */
export function explained(error: unknown): string {
  const { code, message, errors } = error as { code?: string; message?: string; errors?: readonly Error[] }
  const text = message !== undefined && message !== '' ? message : (errors?.[0]?.message ?? String(error))
  if (error instanceof pg.DatabaseError) {
    const { detail, hint } = error
    return [text, ...(detail ? [`DETAIL: ${detail}`] : []), ...(hint ? [`HINT: ${hint}`] : [])].join('\n')
  }
  return code === 'ECONNREFUSED' ? `${text}. Is the server running there? (-h, -p)` : text
}

/** The reader of its output has gone, as `head` does: the shell's code for SIGPIPE. */
const BROKEN_PIPE = 141

export function endWithReader(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
    process.exit(BROKEN_PIPE)
  })
}
