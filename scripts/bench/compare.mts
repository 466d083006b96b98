// How quick is “Compare” with many runs? npx tsx scripts/bench/compare.mts [--runs 200] [--seeds 5]
// It trains one run in the built lab, stores copies of it with other learning rates and seeds, and
// times what people do with their table.

import { DASHBOARD } from '../../src/cli/tabs/pages.ts'
import { beginTable, openLab, readFlags } from '../harness.mts'

const [{ runs, seeds, screenshot }] = readFlags({ runs: 200, seeds: 5, screenshot: undefined })
const rows = Math.ceil(runs / seeds)

const { server, browser, end } = await openLab()
const page = await browser.newPage({
  baseURL: server.url,
  viewport: DASHBOARD,
  reducedMotion: 'reduce',
})
await page.goto(
  '/?simulated=true&workers=4&batchSize=1&evaluateEvery=10&trainImages=200&testImages=20&backend=simd&v=7',
)
await page.getByRole('button', { name: 'Start', exact: true }).click()
await page.waitForFunction(() => window.lab.state().run?.phase === 'finished')
await page.waitForTimeout(3_000)
// As text, because tsx adds names to functions that the page does not know.
await page.evaluate(`(async () => {
  const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
  const transaction = (await done(indexedDB.open('tabswarm-runs'))).transaction(['runs', 'metrics'], 'readwrite')
  const [runs, metrics] = ['runs', 'metrics'].map((name) => transaction.objectStore(name))
  const [[run], [files]] = await Promise.all([done(runs.getAll()), done(metrics.getAll())])
  runs.clear()
  for (let i = 0; i < ${runs}; i++) {
    const config = { ...run.config, seed: i % ${seeds}, learningRate: (1 + Math.floor(i / ${seeds})) / 1000 }
    runs.put({ ...run, id: 'copy-' + i, endedAtMs: run.endedAtMs + i, config })
    metrics.put(files, 'copy-' + i)
  }
  await new Promise((resolve) => (transaction.oncomplete = resolve))
})()`)
await page.goto('/?simulated=true&v=7')
await page.getByRole('tab', { name: 'Compare' }).click()
await page.waitForTimeout(2_000)

const table = page.getByRole('region', { name: 'Results by row' })
const printRow = beginTable(`${runs} runs in ${rows} rows`, 'ms until it is drawn')
await timed(
  'open the table',
  () => page.getByRole('radio', { name: /^All/ }).dispatchEvent('click'),
  rows,
)
await timed('sort', () => table.locator('thead button').last().dispatchEvent('click'), rows)
await timed('set a target', () => page.getByRole('textbox', { name: /^Target/ }).fill('20'), rows)
if (screenshot) await page.screenshot({ path: screenshot, fullPage: true })
await timed(
  'filter',
  () => page.getByRole('searchbox', { name: 'Filter the rows' }).fill('0.017'),
  1,
)
await timed(
  'clear the filter',
  () => page.getByRole('searchbox', { name: 'Filter the rows' }).fill(''),
  rows,
)
await end()

async function timed(name: string, action: () => Promise<void>, shown: number): Promise<void> {
  const startMs = performance.now()
  await action()
  await page.waitForFunction(
    (shown) => document.querySelectorAll('[aria-label="Results by row"] tbody tr').length === shown,
    shown,
  )
  await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))')
  printRow(name, (performance.now() - startMs).toFixed(0))
}
