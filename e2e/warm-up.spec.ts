import type { Page } from 'playwright'
import { hidePage } from '../src/cli/tabs/pages.ts'
import { expect, test } from './lab-fixture.ts'

type WatchedWindow = typeof window & { warmedUpModels: string[] }

/** Notes the model of each warm-up that a page asks of its training thread. */
function watchWarmUps(): void {
  const models: string[] = []
  Object.assign(window, { warmedUpModels: models })
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (this: Worker, ...args) {
    if (args[0]?.type === 'warmUp') models.push(args[0].config.model)
    Reflect.apply(postMessage, this, args)
  }
}

const readWarmUps = (page: Page) => page.evaluate(() => (window as WatchedWindow).warmedUpModels)

for (const isPhone of [false, true])
  test(`the start page warms up ${isPhone ? 'no tab of a phone' : 'every tab, also a hidden one'}`, async ({
    browser,
    server,
  }) => {
    const context = await browser.newContext({ hasTouch: isPhone, isMobile: isPhone })
    await context.addInitScript(watchWarmUps)
    const hidden = await context.newPage()
    await hidePage(hidden)
    await hidden.goto(server.url)
    const visible = await context.newPage()
    await visible.goto(server.url)
    await expect(visible.getByRole('button', { name: 'Train in 2 tabs' })).toBeVisible()
    await expect(visible.getByText(/^Full: about \d/)).toBeVisible({ timeout: 90_000 })
    for (const page of [visible, hidden])
      await expect
        .poll(async () => (await readWarmUps(page)).at(-1))
        .toBe(isPhone ? undefined : 'resnet20-bn')
    await context.close()
  })
