/** The viewer in Chromium: what a page loads until its first answer, and what an approximate search finds. */
import assert from 'node:assert/strict'
import { readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { viewSnapshot } from '../../../cluster-cli/snapshot/view.ts'
import { launchChromium } from '../../support/chromium.ts'
import { counted, type Figure, ROOT } from './measure.ts'

const SCRIPTS = join(ROOT, 'viewer/built')

export async function* viewerFigures(
  file: string,
  queries: number[][],
  recallOf: (found: number[][]) => number,
): AsyncGenerator<Figure> {
  const browser = await launchChromium()
  const { address, close } = await viewSnapshot(file, 0, SCRIPTS)
  try {
    const page = await browser.newPage()
    // Any document of that origin but the viewer's own page, which would query at once.
    await page.goto(new URL('page.css', address).href)
    const scripts = new Set<string>()
    page.on('request', (request) => {
      if (request.url().endsWith('.js')) scripts.add(basename(request.url()))
    })
    const rows = await page.evaluate(`import('./viewer.js').then(async ({ AlopexViewer }) => {
      globalThis.viewer = await AlopexViewer.loadSnapshot('snapshot.alopex')
      return await viewer.query('SELECT id, embedding FROM documents WHERE id = ?', [2345])
    })`)
    assert.equal((rows as { id: number }[])[0]?.id, 2345)
    const code = [...scripts].reduce(
      (sum, name) => sum + gzipSync(readFileSync(join(SCRIPTS, name)), { level: 9 }).length,
      0,
    )
    yield {
      work: 'viewer: code loaded for a query by key',
      measured: `${scripts.size} scripts, gzip`,
      value: code / 1000,
      unit: 'kB',
      floor: 1000,
      aim: 750,
    }
    const fetched = await page.evaluate<number>('viewer.loadedBytes')
    yield {
      work: 'viewer: data fetched for that query',
      measured: `of a snapshot of ${counted(statSync(file).size / 1e6)} MB`,
      value: fetched / 1000,
      unit: 'kB',
      floor: 2000,
      aim: 300,
    }
    const found: number[][] = []
    for (const queryVector of queries) {
      const search = JSON.stringify({ table: 'documents', queryVector, approximate: true })
      found.push(await page.evaluate(`viewer.vectorSearch(${search}).then((rows) => rows.map(({ id }) => id))`))
    }
    const all = await page.evaluate<number>('viewer.loadedBytes')
    yield {
      work: 'viewer: recall at 10 of an approximate search',
      measured: `${queries.length} searches, which fetch ${counted(all / 1e6)} MB`,
      value: recallOf(found),
      unit: '',
      floor: 0.95,
      aim: 0.99,
    }
  } finally {
    await browser.close()
    close()
  }
}
