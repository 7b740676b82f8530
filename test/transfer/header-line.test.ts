/** The header of COPY's text format, wherever the client cuts its data. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('the rows behind a header are read whichever chunk ends it', async () => {
  const database = await openEmbedded()
  onTestFinished(() => database.close())
  await database.ask('CREATE TABLE t (a_long_name int)')
  const data = 'a_long_name\n1\n2'
  for (let at = 1; at < data.length; at++) {
    database.copy([data.slice(0, at), data.slice(at)])
    expect(await database.ask('COPY t FROM STDIN (HEADER match)')).toMatch(/COPY 2$/)
  }
})
