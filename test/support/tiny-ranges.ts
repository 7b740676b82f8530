/** `ALOPEX_TEST_RANGE_ROWS=3 npm test -- test/ddl`: every store that a test opens is cut as it is written. Servers see to that themselves. */
import { vi } from 'vitest'
import type { openKv } from '../../storage/kv/open-kv.ts'

const rows = Number(process.env.ALOPEX_TEST_RANGE_ROWS ?? 0)
if (rows > 0)
  vi.doMock('../../storage/kv/open-kv.ts', async (original) => {
    const real = await original<{ openKv: typeof openKv }>()
    const { cutAsWritten } = await import('../../storage/kv/tiny-ranges.ts')
    const opened: typeof openKv = async (engine, options) => {
      const kv = await real.openKv(engine, options)
      cutAsWritten(kv, rows)
      return kv
    }
    return { ...real, openKv: opened }
  })
