import { type BrowserContext, chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
import { beNoFirstVisitor, preventPaceMeasurement, Tab, test } from './lab-fixture.ts'

/** A real browser whose profile on disk outlives it, so that it can be closed or killed. */
export class ProfileBrowser {
  context!: BrowserContext

  constructor(private readonly url: string) {}

  async launch(): Promise<void> {
    this.context = await chromium.launchPersistentContext(test.info().outputPath('profile'), {
      executablePath: findChromium() ?? undefined,
      args: chromiumFlags,
    })
    await beNoFirstVisitor(this.context)
    await preventPaceMeasurement(this.context)
  }

  async openTab(): Promise<Tab> {
    const tab = new Tab(await this.context.newPage())
    await tab.page.goto(`${this.url}?simulated=false`)
    await tab.state()
    return tab
  }

  async kill(): Promise<void> {
    const session = await this.context.browser()?.newBrowserCDPSession()
    const { processInfo = [] } = (await session?.send('SystemInfo.getProcessInfo')) ?? {}
    const closed = this.context.waitForEvent('close')
    for (const { id, type } of processInfo) if (type === 'browser') process.kill(id, 'SIGKILL')
    await closed
  }

  close(): Promise<void> {
    return this.context?.close()
  }
}
