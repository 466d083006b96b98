// Measures how much faster "Simulated here" is on all cores than on one, in turns in the same
// Chromium. With --workers 1, it measures a tab that trains alone:
//   npx tsx scripts/bench/cores.mts [--workers 8] [--model cnn] [--batch-size 16] [--steps 250] [--turns 3]
import type { RunConfigInput } from '../../src/engine/index.ts'
import { openLab, readFlags } from '../support/harness.mts'

const [flags] = readFlags({ workers: 8, model: 'cnn', 'batch-size': 16, steps: 250, turns: 3 })
const config = {
  workers: flags.workers,
  model: flags.model,
  steps: flags.steps,
  backend: 'simd',
  batchSize: flags['batch-size'],
  trainImages: 2_000,
  testImages: 100,
  evaluateEvery: 0,
}

const { server, browser, end } = await openLab()
const page = await browser.newPage()
await page.goto(`${server.url}?simulated=false`)
await page.getByRole('button', { name: /^Advanced/ }).click()
const choice = page.getByRole('combobox', { name: 'CPU cores' })
await choice.waitFor()
const counts = [1, await page.evaluate(() => navigator.hardwareConcurrency)]
const seconds = new Map<number, number[]>(counts.map((count) => [count, []]))
for (let turn = 0; turn < flags.turns; turn++)
  for (const count of counts) {
    await choice.click()
    await page.getByRole('option', { name: new RegExp(`^(all )?${count}$`) }).click()
    seconds.get(count)?.push(await train())
  }
for (const [count, all] of seconds)
  console.log(`${count} of ${counts[1]} cores: ${all.map((one) => one.toFixed(1)).join(', ')} s`)
const [one, several] = counts.map((count) => Math.min(...(seconds.get(count) ?? [])))
console.log(`${(one / several).toFixed(2)} times as fast`)
await end()

/**
 * Trains once. Resolves with the seconds for all steps at the pace between a quarter and four
 * fifths of them, because the browser still optimizes the code at first. It seldom asks how far the
 * run is, because asking ten times a second slows the training down.
 */
function train(): Promise<number> {
  return page.evaluate(async (config) => {
    const { lab } = window
    await lab.start(config as RunConfigInput, { simulated: config.workers > 1 })
    const reached: { step: number; ms: number }[] = []
    for (const share of [0.25, 0.8]) {
      while ((lab.state().run?.step ?? 0) < share * config.steps)
        await new Promise((resolve) => setTimeout(resolve, 1_000))
      reached.push({ step: lab.state().run?.step ?? 0, ms: performance.now() })
    }
    while (lab.state().run?.phase !== 'finished')
      await new Promise((resolve) => setTimeout(resolve, 1_000))
    const [from, to] = reached
    if (to.step === from.step)
      throw new Error(`--steps: got ${config.steps}, which are over too soon to be measured`)
    return ((to.ms - from.ms) / (to.step - from.step)) * (config.steps / 1_000)
  }, config)
}
