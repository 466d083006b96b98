/* One run in the tabs of a browser, the faults that may hit it, and what must hold throughout. */

import {
  config,
  type freshWorld,
  type Page,
} from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { isActive } from '../../../cluster/index.ts'
import {
  createWorkersFromModel,
  toTrainedModel,
} from '../../../cluster/model-files/models-of-runs.ts'
import { buildBaseModel, parseRunConfig, type StepEvent } from '../../../engine/index.ts'
import { createUniformRandom } from '../../../p2p/wire/messages.fixture.ts'
import { listStepNames, StorageAudit } from './audit.fixture.ts'
import { Browser } from './browser.fixture.ts'
import { addWorker, STEPS } from './worker.fixture.ts'

const MAX_SECONDS = 900
const AUDIT_EVERY_MS = 4_000
const SHARE_OF_REFUSED_WRITES = 0.1
const SHARE_WITH_LATE_FAULTS = 0.7
const FIRST_CHECKPOINT_MS = 24_000

const runConfig = parseRunConfig({
  ...config,
  steps: STEPS,
  algorithm: { id: 'd-sum', localSteps: 1 },
})
const [firstState] = createWorkersFromModel(
  toTrainedModel(runConfig, new Float32Array(buildBaseModel(runConfig).size)),
  runConfig,
)
const smallState = { ...firstState, algorithm: { vectors: {}, values: {} } }

type OpenPage = ReturnType<Browser['openPage']> & { stopWorker(): void }

export class Schedule {
  readonly problems: string[] = []
  readonly history: string[] = []
  readonly audit: StorageAudit
  private readonly browser = new Browser()
  private readonly uniform: () => number
  private readonly workerCount: number
  private readonly openPages = new Map<Page, OpenPage>()
  /** The last step of each run and worker that a script has seen in a tab, over its reloads. */
  private readonly latestByTab = new Map<Page['storage'], Map<string, StepEvent>>()
  /** The last run that each page has seen under way, and the runs that any page has seen end. */
  private readonly runByPage = new Map<Page, string>()
  private readonly endedRuns = new Set<string>()
  /** The page that has begun or continued the run. While it is open, no metrics may be missing. */
  private founder: Page | null = null

  constructor(
    private readonly world: ReturnType<typeof freshWorld>,
    private readonly seed: number,
  ) {
    this.uniform = createUniformRandom(seed)
    // The first numbers of neighboring seeds are alike.
    for (let draw = 0; draw < 16; draw++) this.uniform()
    this.workerCount = this.pick([2, 3, 4])
    this.history.push(`${this.workerCount} workers`)
    this.audit = new StorageAudit(this.browser, this.workerCount, (problem) =>
      this.problems.push(problem),
    )
  }

  async start(): Promise<void> {
    const pages = await this.world.slowRoom(this.workerCount, this.seed)
    for (const page of pages) this.open(page)
    await this.wait(1_000)
    this.founder = pages[0]
    await pages[0].coordinator.start(runConfig)
    // Most faults would otherwise end the run before anything is stored.
    if (this.uniform() < SHARE_WITH_LATE_FAULTS) await this.wait(FIRST_CHECKPOINT_MS)
  }

  async injectFault(): Promise<void> {
    if (!this.isUnderWay && this.audit.storedStateCount === 0) return
    const waitMs = Math.floor(this.uniform() * this.pick([2_000, 10_000, 25_000]))
    await this.wait(waitMs)
    if (this.openPages.size === 0) return this.restartBrowser()
    const name = this.pick(Object.keys(this.faults))
    const page = this.pick([...this.openPages.keys()])
    this.history.push(`after ${waitMs} ms: ${name} ${this.world.pages.indexOf(page)}`)
    await this.faults[name](page)
  }

  private readonly faults: Record<string, (page: Page) => unknown> = {
    leave: (page) => this.close(page, 'leave'),
    crash: (page) => this.close(page, 'crash'),
    reload: (page) => this.reload(page),
    reloadWhileOthersAreSlow: (page) => {
      const durationMs = this.pick([3_000, 10_000, 45_000])
      for (const sockets of this.world.rooms.pages) sockets.holdSockets(durationMs)
      this.reload(page)
    },
    join: () => this.open(this.world.enter()),
    joinWhileServerRestarts: () => {
      this.world.rooms.network.restart()
      this.open(this.world.enter())
    },
    replaceThread: (page) => {
      page.coordinator.onWorkerReplaced()
    },
    failWorker: (page) => {
      page.coordinator.onWorkerEvent({ type: 'failed', run: page.run, message: 'out of memory' })
    },
    stopAndContinue: async (page) => {
      // It is refused if the run is over.
      page.coordinator.stop().catch(() => {})
      await this.wait(5_000)
      await this.restartBrowser()
    },
    killAndContinue: () => this.restartBrowser(),
  }

  private get isUnderWay(): boolean {
    const runs = [...this.openPages.keys()].map(({ coordinator }) => coordinator.getState().run)
    return runs.some((run) => run !== null && isActive(run))
  }

  async waitForEnd(): Promise<void> {
    await this.wait(1_000)
    for (let second = 0; second < MAX_SECONDS && this.isUnderWay; second += 4)
      await this.wait(4_000)
    await this.wait(4_000)
  }

  checkPages(): void {
    const keptSteps = new Set(listStepNames(this.audit.keptEvents))
    const founderSteps = this.founder ? this.listShownSteps(this.founder) : []
    for (const page of this.openPages.keys()) {
      const { phase, message } = page.state
      if (['preparing', 'running'].includes(phase)) this.problems.push(`still ${phase}: ${message}`)
      if (['stopped', 'failed'].includes(phase) && message === '')
        this.problems.push(`${phase} without a cause`)
      const run = this.runByPage.get(page)
      if (run && !this.endedRuns.has(run)) this.problems.push('the run has vanished')

      const shownSteps = this.listShownSteps(page)
      const unkept = shownSteps.find((name) => !keptSteps.has(name))
      if (unkept) this.problems.push(`the kept run lacks ${unkept}`)
      const beginsAtFirstStep = (names: string[]) => names.some((name) => name.endsWith('step 1'))
      if (
        shownSteps.length > 0 &&
        beginsAtFirstStep(founderSteps) &&
        !beginsAtFirstStep(shownSteps)
      )
        this.problems.push(`the curves of page ${this.world.pages.indexOf(page)} begin late`)
    }
  }

  /** Closes the browser, and returns what a single new page offers to continue. */
  async visitAgain() {
    this.closeAll()
    const page = this.open(this.world.enter())
    await this.wait(2_000)
    this.closeAll()
    return page.getOffer()
  }

  private listShownSteps(page: Page): string[] {
    return listStepNames(this.openPages.get(page)?.getScreen().metrics.events() ?? [])
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.uniform() * items.length)]
  }

  /** Lets time pass, and audits the storage meanwhile and at its end. */
  private async wait(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= AUDIT_EVERY_MS) {
      await this.world.settle(Math.min(leftMs, AUDIT_EVERY_MS))
      let isAudited = false
      const audited = this.audit.check().finally(() => {
        isAudited = true
      })
      while (!isAudited) await this.world.settle(1)
      await audited
    }
  }

  private open(page: Page): OpenPage {
    const { coordinator } = page
    coordinator.updateAbout({ browser: 'the same' })
    const script = this.browser.openPage(page)
    const stopWorker = addWorker(page, (steps) => {
      if (this.uniform() < SHARE_OF_REFUSED_WRITES) return
      const { run, rank: worker } = page
      const state = { ...smallState, steps }
      script.storeState({ run, worker, workerCount: this.workerCount, state }).catch((error) => {
        if (this.openPages.has(page)) this.problems.push(`a state was not stored: ${error}`)
      })
    })
    coordinator.subscribe(({ run }) => {
      if (!run || !this.openPages.has(page)) return
      if (isActive(run)) this.runByPage.set(page, run.id)
      else this.endedRuns.add(run.id)
    })
    this.watchCounters(page)
    const opened = { ...script, stopWorker }
    this.openPages.set(page, opened)
    return opened
  }

  private watchCounters(page: Page): void {
    const latest = this.latestByTab.get(page.storage) ?? new Map<string, StepEvent>()
    this.latestByTab.set(page.storage, latest)
    page.coordinator.onMetrics((events) => {
      for (const event of events) {
        const key = `${page.coordinator.getState().run?.id} ${event.rank}`
        const previous = latest.get(key) ?? { step: 0, payloadBytes: 0 }
        // Charts ignore a step that they already have.
        if (event.type !== 'step' || event.step <= previous.step) continue
        if (event.payloadBytes < previous.payloadBytes)
          this.problems.push(`the bytes of worker ${event.rank} fall at step ${event.step}`)
        latest.set(key, event)
      }
    })
  }

  private close(page: Page, how: 'leave' | 'crash'): void {
    const opened = this.openPages.get(page)
    this.openPages.delete(page)
    opened?.stopWorker()
    if (how === 'leave') {
      opened?.sayGoodbye()
      page.room.leave()
    }
    opened?.close()
    this.world.kill(page)
    // The server notices at once that a socket has closed. Peers take longer.
    this.world.rooms.network.expire()
  }

  private closeAll(): void {
    for (const page of [...this.openPages.keys()]) this.close(page, 'crash')
  }

  private reload(page: Page): void {
    this.close(page, this.pick(['leave', 'crash'] as const))
    this.open(this.world.enter(page.storage))
  }

  /** Kills the browser, opens as many tabs as the run had, and presses Continue in one of them. */
  private async restartBrowser(): Promise<void> {
    this.closeAll()
    const pages = Array.from({ length: this.workerCount }, () => this.world.enter())
    const scripts = pages.map((page) => this.open(page))
    await this.wait(8_000)
    const { getOffer, requestContinuation } = this.pick(scripts)
    const offer = getOffer()
    if (!offer) return
    this.history.push(`continued from step ${offer.step}`)
    this.founder = pages.find(({ room }) => room.isHost) ?? null
    this.audit.onContinue(offer.run.id, offer.step)
    requestContinuation(offer)
    await this.wait(1)
  }
}
