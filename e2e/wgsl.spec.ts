import { expect, passOffAsHardware, quickRun, test } from './lab-fixture.ts'

const short = { ...quickRun, steps: 4, testImages: 20, evaluateEvery: 0 }

for (const { device, broken, reason } of [
  { device: 'computes nonsense', broken: true, reason: 'fails the self-test of wgsl' },
  { device: 'is slower than the CPU', broken: false, reason: 'times as fast here as the GPU' },
])
  test(`a GPU that ${device} is left alone, and the tab says why`, async ({ openTabs }) => {
    test.setTimeout(480_000)
    const [tab] = await openTabs(1)
    const [worker] = tab.page.workers()
    await passOffAsHardware(worker)
    await worker.evaluate((broken) => {
      const { createShaderModule } = GPUDevice.prototype
      GPUDevice.prototype.createShaderModule = function (shader) {
        // A broken device ends each kernel at once, which also spares the software adapter most of
        // the time that it takes to compile them.
        const code = broken
          ? shader.code.replaceAll(/fn main\([^{]*\{/g, '$& if (true) { return; }')
          : shader.code
        return createShaderModule.call(this, { ...shader, code })
      }
    }, broken)
    // For a short run, `auto` would not even try the GPU.
    await tab.start({ ...short, steps: 500_000, backend: 'auto' })
    await tab.waitForStep(short.steps)
    await tab.page.getByRole('button', { name: 'Details' }).click()
    const line = tab.page.locator('.member-backend')
    await expect(line).toContainText('simd')
    await line.press('Shift+Tab')
    await tab.page.keyboard.press('Tab')
    await expect(tab.page.getByRole('tooltip')).toContainText(reason)
    if (broken) return

    // The verdict outlives the page, so the next run asks for no device.
    await tab.call('stop')
    await tab.waitForPhase('stopped')
    const [next] = await Promise.all([tab.page.waitForEvent('worker'), tab.page.reload()])
    await passOffAsHardware(next)
    await next.evaluate(() => {
      GPUAdapter.prototype.requestDevice = () => Promise.reject(new Error('not again'))
    })
    await expect.poll(() => tab.memberCount()).toBe(1)
    await tab.start({ ...short, steps: 500_000, backend: 'auto' })
    await tab.waitForPhase('running')
    expect((await tab.state()).run?.backends[0]?.reason).toContain(reason)
  })
