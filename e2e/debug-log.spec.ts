import { mock } from 'node:test'
import { expect } from '@playwright/test'
import { quickRun, test } from './lab-fixture.ts'

const debugBefore = process.env.DEBUG
test.afterEach(() => {
  mock.restoreAll()
  if (debugBefore === undefined) delete process.env.DEBUG
  else process.env.DEBUG = debugBefore
})

test('DEBUG shows an error that a tab’s training thread ignores, without the room’s secret', async ({
  openTabs,
}) => {
  process.env.DEBUG = 'tabswarm:backend'
  const write = mock.method(process.stderr, 'write', () => true)
  const [tab] = await openTabs(1, '', 0)
  await expect.poll(() => tab.page.workers().length).toBeGreaterThan(0)
  await tab.page.workers()[0].evaluate(() => {
    const error = new Error('no adapter for http://127.0.0.1/#secret=HIDDEN')
    const gpu = { requestAdapter: () => Promise.reject(error) }
    Object.defineProperty(navigator, 'gpu', { value: gpu })
  })
  await tab.start({ ...quickRun, workers: 1, steps: 2, testImages: 10 })
  await tab.waitForPhase('finished')
  const written = write.mock.calls.map((call) => call.arguments[0]).join('')
  expect(written).toContain(
    'tab 1 tabswarm:backend looking for a GPU adapter failed: Error: no adapter for http://127.0.0.1/#…',
  )
  expect(written).not.toContain('HIDDEN')
})
