/** `alopex-cli import` of a text file: says what it was taken for, asks on a terminal, and loads it. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { targetCalled } from '../../server/transfer/bare-names.ts'
import { DoubtError } from '../../server/transfer/delimited/columns.ts'
import { describe } from '../../server/transfer/delimited/describe.ts'
import {
  columnsOf,
  loadText,
  sqlName,
  type TargetColumn,
  type Told,
  type Understood,
  understand,
} from '../../server/transfer/delimited/load.ts'
import { unpackedName } from '../../server/transfer/file-bytes.ts'
import { nameOf } from '../../server/transfer/formats.ts'
import { importInto, type Where, withClient } from '../../server/transfer/place.ts'
import { progressOn } from '../../server/transfer/progress.ts'
import { tableCalled } from '../../server/transfer/table-names.ts'
import type { TextOptions } from './transfer.ts'

const isTerminal = (): boolean => process.stdin.isTTY && process.stderr.isTTY

export async function importText(path: string, where: Where, options: TextOptions): Promise<void> {
  const said = options.table ?? (sqlName(basename(unpackedName(path)).replace(/\.[^.]*$/, '')) || 'imported')
  // No folder is made before the file is understood.
  const isNew = 'folder' in where && !existsSync(where.folder)
  const { table, present, warnings } = isNew
    ? { table: said, present: [], warnings: [] }
    : await withClient(where, async (client) => {
        const { table: target, warnings } = await targetCalled(client, said, options.append === true)
        const table = target.schema === tableCalled(said).schema ? said : nameOf(target)
        return { table, present: await columnsOf(client, table), warnings }
      })
  const understood = await settled(path, present, {
    ...(options.encoding !== undefined && { encoding: options.encoding }),
    ...(options.separator !== undefined && { separator: options.separator === 'tab' ? '\t' : options.separator }),
    ...(options.decimal !== undefined && { decimal: options.decimal === 'point' ? '.' : ',' }),
    ...(options.dates !== undefined && { days: options.dates }),
    ...(options.header !== undefined && { hasHeader: options.header }),
  })
  process.stderr.write(`${describe(understood)}\n`)
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`)
  if (options.yes !== true && isTerminal()) {
    const answer = await ask(`Load ${understood.rows} rows into the table ${table}? [Y/n] `)
    if (!/^(?:y(?:es)?)?$/i.test(answer)) return
  }
  const rows = await importInto(where, (client) => loadText(client, understood, table, progressOn(process.stderr)))
  process.stdout.write(`${rows} rows ${present.length > 0 ? 'were added to' : 'are in'} the table ${table}\n`)
}

/** What can mean two things is asked for, where somebody can answer. */
async function settled(path: string, present: readonly TargetColumn[], told: Told): Promise<Understood> {
  try {
    return await understand(path, told, progressOn(process.stderr), present)
  } catch (error) {
    if (!(error instanceof DoubtError) || !isTerminal()) throw error
    const { about, cell } = error
    if (
      about === 'year' &&
      (await askYesOrNo(`Line ${cell.line} has "${cell.text}". Does it begin with the year? [y/n] `))
    )
      return await settled(path, present, { ...told, days: 'ymd' })
    const isNumber = about === 'decimal'
    const isYes = await askYesOrNo(
      isNumber
        ? `Line ${cell.line} has "${cell.text}". Do decimals follow its mark, not thousands? [y/n] `
        : `Line ${cell.line} has "${cell.text}". Does it begin with the day? [y/n] `,
    )
    const mark = cell.text.includes(',') ? ',' : '.'
    const other = mark === ',' ? '.' : ','
    return await settled(path, present, {
      ...told,
      ...(isNumber ? { decimal: isYes ? mark : other } : { days: isYes ? 'dmy' : 'mdy' }),
    })
  }
}

/** There is no default: a wrong one would change values. */
async function askYesOrNo(question: string): Promise<boolean> {
  const answer = await ask(question)
  return /^(?:y|yes|n|no)$/i.test(answer) ? /^y/i.test(answer) : await askYesOrNo(question)
}

async function ask(question: string): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return (await terminal.question(question)).trim()
  } finally {
    terminal.close()
  }
}
