import { violations } from './axe.ts'
import { expect, test } from './lab-fixture.ts'

test('the page about this device measures each engine, says what limits it, and gives a report to send', async ({
  server,
  page,
}) => {
  await page.goto(new URL('device.html?models=cnn,resnet&batch=4&seconds=0.1', server.url).href)
  await expect(page.getByRole('alert')).toContainText(
    'models: got "resnet"; allowed: cnn-tiny, cnn, ',
  )
  await page.getByRole('button', { name: 'Measure' }).click()
  const row = page
    .getByRole('region', { name: 'Images a second' })
    .getByRole('row', { name: /^cnn / })
  await expect(row.getByRole('cell')).toHaveText([/^[\d,.]+$/, /^[\d,.]+$/], { timeout: 120_000 })
  await expect(page.getByRole('status')).toHaveText(
    /^This device learns from [\d,.]+ images a second with cnn, /,
    { timeout: 120_000 },
  )
  await expect(
    page
      .getByRole('region', { name: 'What limits it' })
      .getByRole('row', { name: /^cnn \d+ % .* conv/ }),
  ).toBeVisible()

  expect(await violations(page)).toEqual([])

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByRole('button', { name: 'Copy the report' }).click()
  await expect(page.getByRole('button', { name: 'Copied' })).toBeVisible()
  const report = await page.evaluate(() => navigator.clipboard.readText())
  expect(report).toMatch(
    /^cnn\s+simd: [\d,.]+ images\/s\s+first step after [\d.]+ s.*slowest kernels of simd:\s+\d+ % /s,
  )
  expect(report.split('\n').at(-1)).toMatch(
    /^Tabswarm speed, images\/s in batches of 4: cnn simd [\d,.]+, wasm [\d,.]+ \(.* GFLOP\/s, .* GB\/s, .*Chrome \d+, \d+ cores\)$/,
  )
})
