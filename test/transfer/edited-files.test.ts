/** An export whose files were edited afterwards: columns go by their names, and what is left out is said. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'

const EDITED = "(SELECT 'Lee' AS last, 'Ann' AS first, 'x' AS extra)"

test.each([
  ['csv', '\ufefflast,first\r\nLee,Ann\r\n', /^$/, '(Ann,Lee,)'],
  ['csv', 'given,family\nAnn,Lee\n', /went by their order/, '(Ann,Lee,)'],
  ['jsonl', '{"last":"Lee","first":"Ann","extra":"x"}\n', /left out \["extra"\]/, '(Ann,Lee,x)'],
  ['parquet', undefined, /left out \["extra"\]/, '(Ann,Lee,x)'],
])('%s: %j', { timeout: 60_000 }, async (format, text, warning, appended) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-edited-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const to = join(folder, `export.${format}`)
  const file = join(to, `people.${format}`)
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query(
      "CREATE TABLE public.people AS SELECT 'a' AS first, 'b' AS last; CREATE TABLE public.other (n int)",
    )
    await exportTables(client, { to }, QUIET)
    await client.query('DROP TABLE public.people, public.other')
    if (text === undefined) await client.query(`COPY ${EDITED} TO '${file}' (FORMAT parquet)`)
    else writeFileSync(file, text)

    const { warnings = [] } = await importTables(client, { from: to }, QUIET)
    expect(warnings.join()).toMatch(warning)
    await client.query('ALTER TABLE public.people ADD extra text')
    await importTables(client, { from: to, append: true }, QUIET)
    const { rows } = await client.query('SELECT people::text FROM public.people')
    expect(rows.map(({ people }) => people)).toEqual(['(Ann,Lee,)', appended])
  })
})

test('dates that a spreadsheet has spelled anew go by --dates, or are named', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-edited-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const from = join(folder, 'export.csv')
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query(`CREATE TABLE public.days AS SELECT '03/02/2024' AS note, date '2024-02-03' AS day;
      CREATE TABLE public.other (n int)`)
    await exportTables(client, { to: from }, QUIET)
    const imported = async (options: object = {}) => {
      await client.query('DROP TABLE public.days, public.other')
      const { warnings = [] } = await importTables(client, { from, ...options }, QUIET)
      return [(await client.query('SELECT day::text FROM public.days')).rows[0].day, ...warnings]
    }
    expect(await imported()).toEqual(['2024-02-03'])
    writeFileSync(join(from, 'days.csv'), 'day,note\r\n03/02/2024,"C:\\"x\r\n')
    expect(await imported()).toEqual(['2024-03-02', expect.stringContaining('in day were read as MDY')])
    writeFileSync(join(from, 'added.csv'), 'n\n1\n')
    expect(await imported({ dates: 'dmy' })).toEqual(['2024-02-03', expect.stringContaining('added.csv is no part')])
  })
})
