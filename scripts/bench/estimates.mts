// Compares the times that the page names with those that its runs take, from the click to the
// result. All run in one fresh profile, in this order.
//   npx tsx scripts/bench/estimates.mts [--tabs 1] [--short] [--model ResNet20]

import { beginTable, openLab, readFlags } from '../support/harness.mts'

const [{ tabs, short, model }] = readFlags({ tabs: 1, short: false, model: 'ResNet20' })
const { server, browser, end } = await openLab()
const context = await browser.newContext()
context.setDefaultTimeout(2 * 3_600_000)
for (let tab = 0; tab < tabs; tab++) await (await context.newPage()).goto(server.url)
const [page] = context.pages()
const printRow = beginTable(
  'job',
  'named, in seconds',
  'taken',
  'ratio',
  'last accuracy',
  'its hash',
)

async function measure(
  job: string,
  estimate: RegExp,
  start: RegExp,
  result: string,
): Promise<void> {
  const [, count, unit] =
    /about (\d+) (\w)/.exec(String(await page.getByText(estimate).textContent())) ?? []
  const named = Number(count) * 60 ** 'smh'.indexOf(unit)
  const beganMs = performance.now()
  await page.getByRole('button', { name: start }).click()
  await page.getByRole('button', { name: 'Stop' }).waitFor()
  await page.getByText(result, { exact: true }).waitFor()
  const taken = (performance.now() - beganMs) / 1_000
  const last = await page.evaluate(() => window.lab.summary())
  printRow(
    job,
    named,
    taken.toFixed(0),
    (named / taken).toFixed(2),
    String(last?.accuracy?.averaged),
    String(last?.parametersSha256),
  )
}

await page.getByText(model, { exact: true }).click()
for (const length of short ? ['Short'] : ['Short', 'Full']) {
  const estimate = new RegExp(`^${length}: `)
  await page.getByText(estimate).click()
  await measure(`main job, ${length.toLowerCase()}`, estimate, /^Train/, 'Finished')
  await page.getByRole('button', { name: 'First screen' }).click()
}
if (short)
  printRow('main job, full', String(await page.getByText(/^Full: /).textContent()), 'not run')
await page.goto(`${server.url}?simulated=${tabs === 1}&v=10`)
await page.getByRole('tab', { name: 'Compare' }).click()
for (const label of ['GT-DSUM', '5'])
  await page
    .getByRole('region', { name: 'New comparison' })
    .getByText(label, { exact: true })
    .click()
await measure('ten runs of the tiny CNN', / to go$/, /^Start 10 runs/, '10 of 10 runs done')
await end()
