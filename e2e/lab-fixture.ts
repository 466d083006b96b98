import { type BrowserContext, test as base, expect, type Page, type Worker } from '@playwright/test'
import { type LabServer, startServer } from '../src/cli/server/server.ts'
import {
  countLinkedTabs,
  openTabs as openLinkedTabs,
  readPageState,
} from '../src/cli/tabs/pages.ts'
import type { AutomationState, LabAutomation } from '../src/cluster/index.ts'
import type { AutomationLink } from '../src/cluster/tab/automation.ts'
import type { MetricEvent, RunConfigInput } from '../src/engine/index.ts'

/** A run that takes seconds, in which workers exchange after each step. */
export const quickRun: RunConfigInput = {
  algorithm: { id: 'd-sum', localSteps: 1 },
  dataset: 'shapes10',
  trainImages: 600,
  testImages: 100,
  steps: 30,
  batchSize: 8,
  evaluateEvery: 10,
  learningRate: 0.02,
}

/**
 * Together, these use every kernel of the backend int16. On the command line, they need
 * `--algorithm gt-muon`.
 */
export const int16Runs = (['vit', 'resnet20-bn'] as const).map(
  (model): RunConfigInput => ({
    ...quickRun,
    algorithm: { id: 'gt-muon' },
    model,
    backend: 'int16',
    workers: 2,
    steps: 2,
    testImages: 10,
  }),
)

interface LabFixtures {
  server: LabServer
  /** Whether pages measure the device's speed, for their estimates of a run's duration. */
  measuresPace: boolean
  /**
   * Opens `count` tabs of one room, one after the other, and waits until each sees all others. Only
   * the first `watched` tabs draw. The others act like hidden tabs, which leaves the CPU to the
   * tests.
   */
  openTabs(count: number, query?: string, watched?: number): Promise<Tab[]>
}

/** Mantine fills a button unless it has another variant. The skip button is off the screen. */
export const findPrimaryButtons = (page: Page) =>
  page.locator(
    '.mantine-Button-root:is([data-variant=filled], :not([data-variant])):not(.skip-button):enabled:visible',
  )

/** A page of the lab and its automation. */
export class Tab {
  readonly problems: string[] = []

  constructor(readonly page: Page) {
    page.on('pageerror', (error) => this.problems.push(error.message))
    page.on('console', (message) => {
      if (message.type() === 'error') this.problems.push(message.text())
    })
  }

  /** The state of the page, which may still be loading. */
  state(): Promise<AutomationState> {
    return this.page.evaluate(async () => {
      const page = globalThis as unknown as { lab?: LabAutomation }
      while (!page.lab) await new Promise((resolve) => setTimeout(resolve, 50))
      return page.lab.state()
    })
  }

  metrics(): Promise<MetricEvent[]> {
    return this.page.evaluate(() => window.lab.metrics())
  }

  start(config: RunConfigInput, options: { simulated?: boolean } = {}): Promise<void> {
    return this.page.evaluate(([config, options]) => window.lab.start(config, options), [
      config,
      options,
    ] as const)
  }

  call(name: 'pause' | 'resume' | 'stepRound' | 'stop'): Promise<void> {
    return this.page.evaluate((name) => window.lab[name](), name)
  }

  /**
   * Makes each step of this tab take longer, and so the whole run. That gives a test time to act,
   * and leaves the CPU to the pages.
   */
  slowDown(slowMs: number): Promise<void> {
    return this.page.evaluate((slowMs) => window.lab.misbehave({ slowMs, lossRate: 0 }), slowMs)
  }

  /** Downloads the current run, so that it can continue later. */
  async saveRun(file: string): Promise<void> {
    await this.page.getByRole('button', { name: 'Export', exact: true }).click()
    const [saved] = await Promise.all([
      this.page.waitForEvent('download'),
      this.page.getByText('Save checkpoint').click(),
    ])
    await saved.saveAs(file)
  }

  /** Does what starts a run, and waits until this tab shows it instead of the one before. */
  async showsNextRun(start: () => Promise<unknown>): Promise<void> {
    const before = (await this.state()).run?.id
    await start()
    await expect.poll(async () => (await this.state()).run?.id).not.toBe(before)
  }

  /** Continues a run from a file of `saveRun`, and waits for its end. */
  async finishRun(file: string): Promise<ReturnType<LabAutomation['summary']>> {
    await this.page.getByRole('tab', { name: 'Runs' }).click()
    await this.showsNextRun(() =>
      this.page.locator('input[type=file][accept*=npz]').setInputFiles(file),
    )
    await this.waitForPhase('finished')
    return this.summary()
  }

  summary(): Promise<ReturnType<LabAutomation['summary']>> {
    return this.page.evaluate(() => window.lab.summary())
  }

  links(): Promise<AutomationLink[]> {
    return this.page.evaluate(() => window.lab.links())
  }

  /**
   * Waits until this page's run is in a phase. If the run fails, the test fails with its message.
   */
  async waitForPhase(phase: string, timeoutMs = 300_000): Promise<void> {
    const describePhase = async () => {
      const { run } = await this.state()
      return run?.phase === 'failed' ? `failed: ${run.message}` : run?.phase
    }
    await expect.poll(describePhase, { timeout: timeoutMs, intervals: [250] }).toBe(phase)
  }

  async waitForStep(step: number, timeoutMs = 300_000): Promise<void> {
    await expect
      .poll(async () => (await this.state()).run?.step ?? 0, {
        timeout: timeoutMs,
        intervals: [200],
      })
      .toBeGreaterThanOrEqual(step)
  }

  /**
   * The number of tabs to which this tab has an open link, including itself; 0 before it is in a
   * room.
   */
  async memberCount(): Promise<number> {
    return countLinkedTabs(await readPageState(this.page))
  }
}

/** Returns what the browser has stored in a table of one of the lab's databases. */
export const entriesIn = (
  page: Page,
  database: string,
  table: string,
): Promise<{ pictures?: unknown[] }[]> =>
  page.evaluate(
    ([database, table]) =>
      new Promise<{ pictures?: unknown[] }[]>((resolve) => {
        const opening = indexedDB.open(database)
        // A database that does not exist yet is empty, and must not be created here.
        opening.onupgradeneeded = () => {
          opening.transaction?.abort()
          resolve([])
        }
        opening.onsuccess = () => {
          const reading = opening.result.transaction(table).objectStore(table).getAll()
          reading.onsuccess = () => resolve(reading.result)
          opening.result.close()
        }
      }),
    [database, table],
  )

/**
 * Opens more tabs of a room, one after the other, and waits until each sees all others. See
 * `openTabs`.
 */
async function openMore(
  context: BrowserContext,
  address: string,
  tabs: Tab[],
  count: number,
  watched = count,
): Promise<void> {
  const beside = tabs.map(({ page }) => page)
  await openLinkedTabs(context, address, {
    count,
    drawnCount: watched,
    existingPages: beside,
    onPage: (page) => tabs.push(new Tab(page)),
  })
}

/**
 * Without this, the page would show the example for first visitors, and simulate its first run.
 * Only one test is about that.
 */
export function beNoFirstVisitor(context: BrowserContext): Promise<unknown> {
  return context.addInitScript(() => {
    if (location.protocol !== 'about:' && window === top)
      localStorage.setItem('tabswarm-has-trained', 'true')
  })
}

/**
 * Pages measure their speed again after every change of the form. They wait for this lock first.
 */
export function preventPaceMeasurement(context: BrowserContext): Promise<unknown> {
  return context.addInitScript(() => {
    navigator.locks?.request('tabswarm pace', () => new Promise(() => {})).catch(() => {})
  })
}

/**
 * A room that the tests of a file use one after the other, because opening a tab takes longer than
 * most runs. Returns its tabs, which are there when a test begins. After a test that has failed,
 * the next one gets a new room.
 * @param prepare called before the first tab is opened
 */
export function shareRoom(
  count: number,
  {
    watched = count,
    query = '',
    prepare = async (_: BrowserContext): Promise<unknown> => null,
  } = {},
) {
  const tabs: Tab[] = []
  let close = async () => {}
  test.describe.configure({ mode: 'default' })
  test.beforeAll(async ({ browser }) => {
    const [server, context] = [await startServer(), await browser.newContext()]
    close = async () => {
      await context.close()
      await server.close()
    }
    await beNoFirstVisitor(context)
    await preventPaceMeasurement(context)
    await prepare(context)
    await openMore(context, `${server.url}${query}`, tabs, count, watched)
  })
  test.afterEach(() => {
    for (const { problems } of tabs) expect(problems).toEqual([])
  })
  test.afterAll(() => close())
  return tabs
}

export const test = base.extend<LabFixtures>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright wants the destructuring
  server: async ({}, use) => {
    const server = await startServer()
    await use(server)
    await server.close()
  },
  measuresPace: [false, { option: true }],
  context: async ({ context, measuresPace }, use) => {
    if (!measuresPace) await preventPaceMeasurement(context)
    await beNoFirstVisitor(context)
    await use(context)
  },
  openTabs: async ({ server, context }, use) => {
    const tabs: Tab[] = []
    await use(async (count, query = '', watched = count) => {
      await openMore(context, `${server.url}${query}`, tabs, count, watched)
      return tabs
    })
    for (const { problems } of tabs) expect(problems).toEqual([])
  },
})

export { expect }

/** Opens a run's menu “Export”, and unfolds its rarer formats. */
export async function openMoreExports(page: Page, name = 'Export'): Promise<void> {
  await page.getByRole('button', { name, exact: true }).click()
  await page.getByRole('menuitem', { name: /^More/ }).click()
}

/**
 * `auto` only considers hardware adapters, so this makes the software adapter look like one to a
 * training worker.
 */
export async function passOffAsHardware(worker: Worker): Promise<void> {
  await worker.evaluate(
    () =>
      void Object.defineProperty(GPUAdapterInfo.prototype, 'isFallbackAdapter', { value: false }),
  )
}
