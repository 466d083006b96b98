/*
 * Model-based test of what a browser keeps of its runs. Seeded sequences of what a user does are
 * played in real tabs with a profile on disk, and compared with a model after each action.
 * `TABSWARM_SEQUENCES=200 TABSWARM_FIRST_SEED=1` plays more of them.
 */

import type { Page } from '@playwright/test'
import type { RunRecord } from '../src/app/record/database/schema.ts'
import { createUniformRandom } from '../src/p2p/wire/messages.fixture.ts'
import { entriesIn, expect, quickRun, type Tab, test } from './lab-fixture.ts'
import { ProfileBrowser } from './profile-browser.ts'

const SEQUENCES = Number(process.env.TABSWARM_SEQUENCES ?? 2)
const FIRST_SEED = Number(process.env.TABSWARM_FIRST_SEED ?? 1)
const ACTIONS_PER_SEQUENCE = 7
const MAX_TABS = 3
const STEP_MS = 40
const POLLING = { intervals: [100] }

/** It never ends by itself, and has no evaluation that would bring a model. */
const settings = {
  ...quickRun,
  model: 'own-layers',
  layers: JSON.stringify([{ op: 'conv', out: 4, stride: 2 }, { op: 'mean-pool' }]),
  trainImages: 120,
  testImages: 10,
  batchSize: 2,
  steps: 100_000,
  evaluateEvery: 0,
  backend: 'simd',
} as typeof quickRun

/** What the browser must have of a run. The steps are lower bounds. */
interface ExpectedRun {
  id: string
  name: string
  isDeleted: boolean
  isSimulated: boolean
  steps: number
}

class Sequence {
  private readonly uniform: () => number
  private readonly runs: ExpectedRun[] = []
  private tabs: Tab[] = []
  private activeRun: ExpectedRun | null = null

  constructor(
    private readonly browser: ProfileBrowser,
    seed: number,
  ) {
    this.uniform = createUniformRandom(seed)
    // The first numbers of neighboring seeds are alike.
    for (let draw = 0; draw < 16; draw++) this.uniform()
  }

  async play(): Promise<void> {
    await this.openBrowser()
    for (let count = 0; count < ACTIONS_PER_SEQUENCE; count++) {
      const actions = this.listActions()
      const name = count === 0 ? 'start' : this.pick(Object.keys(actions))
      const tab = this.pick(this.tabs)
      await test.step(`${name}, in tab ${this.tabs.indexOf(tab) + 1} of ${this.tabs.length}`, async () => {
        await actions[name](tab)
        await this.waitUntilSettled()
        await this.checkStorage()
      })
    }
  }

  private listActions(): Record<string, (tab: Tab) => Promise<unknown>> {
    const listedRuns = this.runs.filter(({ isDeleted }) => !isDeleted)
    const endedRuns = listedRuns.filter((run) => run !== this.activeRun)
    const canContinue = !this.activeRun && listedRuns.length > 0
    const continueRun = (tab: Tab) => this.continueRun(tab, this.pick(listedRuns))
    return {
      reload: (tab) => this.reload(tab),
      quit: () => this.quit(),
      ...(this.tabs.length < MAX_TABS && { join: () => this.openTab() }),
      ...(this.tabs.length > 1 && { close: (tab) => this.close(tab) }),
      ...(this.activeRun
        ? { stop: (tab) => this.stop(tab) }
        : { start: (tab) => this.start(tab, false), simulate: (tab) => this.start(tab, true) }),
      // It has two names, so that it is drawn twice as often.
      ...(canContinue && { continue: continueRun, 'go on': continueRun }),
      ...(endedRuns.length > 0 && {
        rename: (tab) => this.rename(tab, this.pick(endedRuns)),
        delete: (tab) => this.delete(tab, this.pick(endedRuns)),
      }),
    }
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.uniform() * items.length)]
  }

  private async openBrowser(): Promise<void> {
    await this.browser.launch()
    this.tabs = []
    for (let count = this.pick([1, 2, 2]); count > 0; count--) await this.openTab()
    await this.waitUntilSettled()
  }

  private async openTab(): Promise<void> {
    const tab = await this.browser.openTab()
    this.tabs.push(tab)
    await tab.slowDown(STEP_MS)
  }

  private async close(tab: Tab): Promise<void> {
    this.tabs = this.tabs.filter((other) => other !== tab)
    await tab.page.close({ runBeforeUnload: false })
  }

  private async reload(tab: Tab): Promise<void> {
    if (this.tabs.length === 1) this.activeRun = null
    await tab.page.reload()
    await tab.state()
    await tab.slowDown(STEP_MS)
  }

  private async quit(): Promise<void> {
    await this.pick([() => this.browser.kill(), () => this.browser.close()])()
    this.activeRun = null
    await this.openBrowser()
  }

  private async start(tab: Tab, simulated: boolean): Promise<void> {
    // Runs get different names by their α.
    const config = { ...settings, alpha: 1 + this.runs.length, ...(simulated && { workers: 2 }) }
    await tab.showsNextRun(() => tab.start(config, { simulated }))
    const id = (await tab.state()).run?.id ?? ''
    this.activeRun = { id, name: '', isDeleted: false, isSimulated: simulated, steps: 1 }
    this.runs.push(this.activeRun)
    await waitForTraining(tab, id, 2)
    if (simulated) await this.stop(tab)
  }

  /** The curves and a checkpoint of the very last step must be stored. */
  private async stop(tab: Tab): Promise<void> {
    const run = this.activeRun as ExpectedRun
    await tab.call('stop')
    await tab.waitForPhase('stopped')
    this.activeRun = null
    const step = (await tab.state()).run?.step ?? 0
    run.steps = Math.max(run.steps, step)
    await expect.poll(() => listCheckpointSteps(tab.page, run.id), POLLING).toContain(step)
  }

  private async continueRun(tab: Tab, run: ExpectedRun): Promise<void> {
    const step = Math.max(...(await listCheckpointSteps(tab.page, run.id)))
    await (await findRow(tab, run)).getByRole('button', { name: /^Continue/ }).click()
    this.activeRun = run
    await waitForTraining(tab, run.id, step + 1)
    const listMissingSteps = async () => {
      const events = await tab.metrics()
      const steps = new Set(events.flatMap((event) => (event.type === 'step' ? event.step : [])))
      return Array.from({ length: step + 1 }, (_, index) => index + 1).filter(
        (step) => !steps.has(step),
      )
    }
    await expect.poll(listMissingSteps, POLLING).toEqual([])
    if (run.isSimulated) await this.stop(tab)
  }

  private async rename(tab: Tab, run: ExpectedRun): Promise<void> {
    const input = (await findRow(tab, run)).getByRole('textbox')
    run.name = `Run ${Math.floor(this.uniform() * 1e6)}`
    const field = await input.elementHandle()
    await field?.fill(run.name)
    await field?.press('Enter')
  }

  private async delete(tab: Tab, run: ExpectedRun): Promise<void> {
    await (await findRow(tab, run)).getByRole('button', { name: /^Delete/ }).click()
    run.isDeleted = true
  }

  /** Waits until the tabs know each other, and all of them train in the run that is under way. */
  private async waitUntilSettled(): Promise<void> {
    for (const tab of this.tabs) {
      await expect.poll(() => tab.memberCount(), POLLING).toBe(this.tabs.length)
      if (!this.activeRun) continue
      const { id } = this.activeRun
      const countOwnSteps = () =>
        tab.page.evaluate(() => {
          const { lab } = window
          const isOwn = ({ rank }: { rank: number }) => lab.checkpoints.hasWorker(rank)
          return (
            lab
              .metrics()
              .filter(isOwn)
              .findLast((event) => event.type === 'step')?.step ?? 0
          )
        })
      await waitForTraining(tab, id, 1)
      const step = (await tab.state()).run?.step ?? 0
      await expect.poll(countOwnSteps, POLLING).toBeGreaterThan(step)
    }
  }

  private async checkStorage(): Promise<void> {
    const tab = this.pick(this.tabs)
    await expect(async () => {
      const records = (await entriesIn(tab.page, 'tabswarm', 'runs')) as unknown as RunRecord[]
      expect(records.map(({ id }) => id).sort()).toEqual(this.runs.map(({ id }) => id).sort())
      for (const run of this.runs) {
        const record = records.find(({ id }) => id === run.id) as RunRecord
        run.name ||= record.name
        expect([record.name, record.deletedAtMs !== undefined]).toEqual([run.name, run.isDeleted])
        expect(record.figures.steps).toBeGreaterThanOrEqual(run.steps)
        run.steps = record.figures.steps
        expect(await listCheckpointSteps(tab.page, run.id)).not.toEqual([])
      }
    }).toPass({ ...POLLING, timeout: 30_000 })
    const listedRuns = this.runs.filter(({ isDeleted }) => !isDeleted)
    if (!this.activeRun && listedRuns.length > 0)
      await checkRow(tab, this.pick(listedRuns), listedRuns)
    for (const { problems } of this.tabs) expect(problems).toEqual([])
  }
}

async function waitForTraining(tab: Tab, id: string, step: number): Promise<void> {
  await expect(async () => {
    const { run } = await tab.state()
    expect(run).toMatchObject({ id, phase: 'running' })
    expect(run?.step).toBeGreaterThanOrEqual(step)
  }).toPass({ ...POLLING, timeout: 90_000 })
}

function listCheckpointSteps(page: Page, runId: string): Promise<number[]> {
  return page.evaluate(async (runId) => {
    const getResult = <Result>(request: IDBRequest<Result>) =>
      new Promise<Result>((resolve) =>
        request.addEventListener('success', () => resolve(request.result)),
      )
    const database = await getResult(indexedDB.open('tabswarm'))
    const readTable = (name: string) => database.transaction(name).objectStore(name)
    const parts = (await getResult(readTable('checkpointParts').getAllKeys())) as [string, number][]
    const files = await getResult(readTable('checkpointFiles').getAll())
    database.close()
    const keys = [
      ...parts,
      ...files.filter(({ complete }) => complete).map(({ run, step }) => [run, step]),
    ]
    return keys.flatMap(([run, step]) => (run === runId ? step : []))
  }, runId)
}

async function findRow({ page }: Tab, run: ExpectedRun) {
  await page.getByRole('tab', { name: 'Runs' }).click()
  return page.getByRole('row').filter({ has: page.getByRole('textbox', { name: `“${run.name}”` }) })
}

/** All rows offer to continue. One of them is asked for its model. */
async function checkRow(tab: Tab, run: ExpectedRun, listedRuns: ExpectedRun[]): Promise<void> {
  const row = await findRow(tab, run)
  const buttons = tab.page
    .getByRole('row')
    .getByRole('button', { name: /^Continue/, disabled: false })
  await expect(buttons).toHaveCount(listedRuns.length)
  await row.getByRole('button', { name: /^Export/ }).click()
  await expect(tab.page.getByRole('menuitem', { name: /safetensors/ })).toBeEnabled()
  await tab.page.keyboard.press('Escape')
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++)
  test(`every run keeps its steps, its name and a model, and can be continued (seed ${seed}) @slow`, async ({
    server,
  }) => {
    const browser = new ProfileBrowser(server.url)
    try {
      await new Sequence(browser, seed).play()
    } finally {
      await browser.close()
    }
  })
