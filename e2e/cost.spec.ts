import type { RunConfigInput } from '../src/engine/index.ts'
import { expect, quickRun, test } from './lab-fixture.ts'

const GT_MUON = 'v = mix(v + g - g_before)\nx = mix(x)\nx = x - eta muon(v)'

test('tabs compare top-k with a budget and a target, and follow a typed GT-Muon', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(4, '', 1)
  const { page } = tab
  const train = async (config: RunConfigInput, simulated = false) => {
    await tab.showsNextRun(() => tab.start({ ...quickRun, workers: 4, ...config }, { simulated }))
    await tab.waitForPhase('finished')
    return tab.summary()
  }

  await test.step('the form has top-k beside the algorithm, and choosing it turns compression on', async () => {
    await page.getByRole('combobox', { name: 'Compressor', exact: true }).click()
    await page.getByRole('option', { name: 'top-k', exact: true }).click()
    await expect(page).toHaveURL(/compressUpdates=true/)
  })

  await test.step('a sparse run keeps a curve, under the name of what it shows', async () => {
    const sparse = await train({
      algorithm: { id: 'gt-dsum', localSteps: 1 },
      compressUpdates: true,
      megabytes: 0.06,
      evaluateEvery: 5,
    })
    expect(Number(sparse?.uploadPerWorker) / 60_000).toBeGreaterThan(0.93)
    expect(sparse?.uploadPerWorker).toBeLessThanOrEqual(60_000)
    await train({ steps: 10, evaluateEvery: 2 })
    await expect(page.getByRole('region', { name: 'Earlier runs' })).toContainText(
      '(mean of local models)',
    )
  })

  await test.step('a run stops at its target as its simulation does, and keeps its model', async () => {
    const stopping = { steps: 200, evaluateEvery: 5, targetAccuracy: 0.15, stopAtTarget: true }
    const simulated = await train(stopping, true)
    const inTabs = await train(stopping)
    expect(inTabs?.steps).toBeLessThan(200)
    expect(inTabs?.parametersSha256).toBe(simulated?.parametersSha256)
    await expect(page.getByText('Target of 15.0 %').locator('..')).toContainText(
      `step ${inTabs?.steps}`,
    )
    await expect(page.locator('.conclusion')).not.toBeEmpty()
    await page.getByRole('tab', { name: 'Runs' }).click()
    await expect(page.getByText('model kept')).toHaveCount(4)
  })

  await test.step('a typed Adam-like tracker loses a worker as its simulation does', async () => {
    const rule = `y = mix(y + g - g_before), v = 0.9 v + 0.1 y^2
      x = mix(x - eta y / (sqrt(v) + 0.1 norm(y)))`
    const losing = { algorithm: { id: 'own-rule', rule }, steps: 8, removeWorkerAt: 3 }
    const simulated = await train(losing, true)
    const inTabs = await train(losing)
    expect(inTabs?.workers.at(-1)?.steps).toBe(3)
    expect(inTabs?.parametersSha256).toBe(simulated?.parametersSha256)
  })

  await test.step('a typed GT-Muon ends with the model of the built-in one', async () => {
    const quantized = { steps: 8, valueBits: 4 } as const
    const builtIn = await train({ ...quantized, algorithm: { id: 'gt-muon' } })
    const typed = await train({ ...quantized, algorithm: { id: 'own-rule', rule: GT_MUON } })
    expect(typed?.parametersSha256).toBe(builtIn?.parametersSha256)
    expect(typed?.uploadPerWorker).toBe(builtIn?.uploadPerWorker)
    const averaging = { id: 'own-rule', rule: `${GT_MUON}\nevery 4 steps: x = average(x)` }
    expect((await train({ ...quantized, algorithm: averaging }))?.consensusDistance).toBeLessThan(
      1e-5,
    )
  })
  expect(tab.problems).toEqual([])
})
