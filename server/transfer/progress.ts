/** How far long work is: a line that is written over on a terminal, and nothing elsewhere. */
export interface Progress {
  /** `total`: bytes, where they are known. */
  begin(what: string, total?: number): void
  add(bytes: number): void
  end(): void
}

const EACH_MS = 100
const WIDTH = 24

export const QUIET: Progress = { begin() {}, add() {}, end() {} }

/** The same pieces, counted as they pass. */
export async function* counting<Piece extends Uint8Array>(
  pieces: AsyncIterable<Piece>,
  progress: Progress,
): AsyncGenerator<Piece> {
  for await (const piece of pieces) {
    progress.add(piece.length)
    yield piece
  }
}

/** Shows the work's progress on stderr, and clears the line however the work ends. */
export async function withProgress<T>(work: (progress: Progress) => Promise<T>): Promise<T> {
  const progress = progressOn(process.stderr)
  try {
    return await work(progress)
  } finally {
    progress.end()
  }
}

export function progressOn(terminal: NodeJS.WriteStream): Progress {
  if (!terminal.isTTY) return QUIET
  let what = ''
  let total: number | undefined
  let bytes = 0
  let shown = 0
  const show = (): void => {
    shown = Date.now()
    terminal.write(`\r\u001b[K${line(what, bytes, total).slice(0, (terminal.columns ?? 80) - 1)}`)
  }
  return {
    begin(next, of) {
      what = next
      total = of
      bytes = 0
      show()
    },
    add(more) {
      bytes += more
      if (Date.now() - shown >= EACH_MS) show()
    },
    end: () => void terminal.write('\r\u001b[K'),
  }
}

function line(what: string, bytes: number, total: number | undefined): string {
  const size = `${(bytes / 1e6).toFixed(1)} MB`
  if (total === undefined || total === 0) return `${what}  ${size}`
  const share = Math.min(bytes / total, 1)
  const done = Math.round(share * WIDTH)
  return `${'█'.repeat(done)}${'░'.repeat(WIDTH - done)} ${String(Math.round(share * 100)).padStart(3)} %  ${what}  ${size}`
}
