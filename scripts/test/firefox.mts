// Lets the distribution's Firefox and Chromium train together in one room, and compares the result
// with that of `lab simulate`:
//   npm run test:firefox [-- TIMES]

import path from 'node:path'
import { root, simulate } from '../../e2e/command-line.ts'
import { expect, int16Runs, quickRun, Tab } from '../../e2e/lab-fixture.ts'
import { launchChromium } from '../../src/cli/system/chromium.ts'
import type { RunConfigInput } from '../../src/engine/index.ts'
import { serveLab } from '../support/harness.mts'
import { runChecks } from './driven-browser.mts'
import { launchFirefox } from './launch-firefox.mts'
import { shareComparison } from './share-comparison.mts'

const config: RunConfigInput = { ...quickRun, workers: 2, backend: 'simd' }
const times = Number(process.argv[2] ?? 1)

await runChecks(async (ok) => {
  const server = await serveLab()
  const out = path.join(root, 'test-results/firefox')
  const { parametersSha256: expected } = await simulate(
    config,
    '--algorithm d-sum --local-steps 1',
    out,
  )
  const address = `${server.url}?simulated=false#room=both`
  for (let time = 1; time <= times; time++) {
    const firefox = await launchFirefox()
    await shareComparison(firefox, server.url)
    ok('from the first screen to a shared comparison')
    const chromium = await launchChromium({ softwareGpu: true })
    const tab = new Tab(await chromium.newPage())
    await tab.page.goto(address)
    await expect.poll(() => tab.memberCount(), { timeout: 60_000 }).toBe(1)
    await firefox.open(address)
    await expect.poll(() => tab.memberCount(), { timeout: 60_000 }).toBe(2)
    await tab.start(config)
    await tab.waitForPhase('finished')
    expect((await tab.summary())?.parametersSha256).toBe(expected)
    await expect
      .poll(() => firefox.evaluate('lab.summary()?.parametersSha256'), { timeout: 60_000 })
      .toBe(expected)
    ok(
      `${time}/${times}: Firefox ${firefox.version} and Chromium ${chromium.version()} trained together: ${expected?.slice(0, 12)}…, as simulated`,
    )
    for (const run of int16Runs) {
      const { parametersSha256 } = await simulate(run, '--algorithm gt-muon', out)
      await tab.start(run)
      await expect
        .poll(() => firefox.evaluate('lab.summary()?.parametersSha256'), { timeout: 120_000 })
        .toBe(parametersSha256)
      await tab.waitForPhase('finished')
      ok(`the same with ${run.model} on int16`)
    }
    firefox.close()
    await chromium.close()
  }
})
