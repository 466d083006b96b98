// Uses the lab in the distribution's WebKitGTK, which has the engine of Safari:
//   npm run test:webkit

import path from 'node:path'
import { root, simulate } from '../../e2e/command-line.ts'
import { expect as baseExpect, int16Runs, quickRun } from '../../e2e/lab-fixture.ts'
import { setUp } from '../../setup/index.mjs'
import { startServer } from '../../src/cli/server/server.ts'
import type { AutomationState } from '../../src/cluster/index.ts'
import type { RunConfigInput } from '../../src/engine/index.ts'
import { runChecks } from './driven-browser.mts'
import { launchWebKit } from './launch-webkit.mts'
import { shareComparison } from './share-comparison.mts'

const config: RunConfigInput = { ...quickRun, workers: 3, backend: 'simd' }
/**
 * Outside Playwright's runner, a check would give up after five seconds. A page that its storage
 * blocks stays blank for good.
 */
const expect = baseExpect.configure({ timeout: 60_000 })

/**
 * From now on the disk is so slow that a write never ends, as long as the page lives: another
 * request follows each one. Sets `writes` once the lab has begun one.
 */
const slowDisk = `{
  const { put } = IDBObjectStore.prototype
  IDBObjectStore.prototype.put = function (...values) {
    const ask = () => { this.count().onsuccess = ask }
    ask()
    window.writes = true
    return put.apply(this, values)
  }
}`

await runChecks(async (ok) => {
  await setUp({ build: true })
  const webkit = await launchWebKit()
  const server = await startServer()
  const run = () => webkit.evaluate<AutomationState['run']>('window.lab?.state().run')
  const isDrawn = () =>
    webkit.evaluate<boolean>(`document.querySelector('main')?.innerText.trim().length > 0`)
  const train = async (settings = config, hash = expected) => {
    await webkit.evaluate(`lab.start(${JSON.stringify(settings)}, { simulated: true })`)
    await expect.poll(async () => (await run())?.phase, { timeout: 300_000 }).toBe('finished')
    expect(await webkit.evaluate('lab.summary().parametersSha256')).toBe(hash)
  }
  const out = path.join(root, 'test-results/webkit')
  const { parametersSha256: expected } = await simulate(
    config,
    '--algorithm d-sum --local-steps 1',
    out,
  )

  await shareComparison(webkit, server.url)
  ok(`WebKitGTK ${webkit.version} leads from the first screen to a shared comparison`)
  await webkit.open(server.url)
  await expect.poll(isDrawn).toBe(true)

  await train()
  ok(`trains simulated workers: ${expected?.slice(0, 12)}…, as on the command line`)
  for (const run of int16Runs)
    await train(run, (await simulate(run, '--algorithm gt-muon', out)).parametersSha256)
  ok('does the same on int16')

  await webkit.evaluate(`void (() => ${slowDisk})()`)
  await webkit.evaluate(`lab.start(${JSON.stringify({ ...config, seed: 2 })}, { simulated: true })`)
  await expect.poll(() => webkit.evaluate('window.writes'), { timeout: 300_000 }).toBe(true)
  await webkit.open(`${server.url}?steps=20`)
  await expect.poll(isDrawn).toBe(true)
  await train()
  const { id } = (await run()) ?? {}
  await webkit.open(server.url)
  await expect
    .poll(run, 'the run that has just ended was stored')
    .toMatchObject({ id, phase: 'replay' })
  ok('draws, trains and stores after a page that was left in the middle of a write')
  webkit.close()
})
