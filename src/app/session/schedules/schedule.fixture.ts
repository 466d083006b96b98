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
import { SecondTab } from './second-tab.fixture.ts'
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

const weights = Float32Array.of(1)

type OpenPage = ReturnType<Browser['openPage']> & { stopWorker(): void }

export class Schedule {
  readonly problems: string[] = []
  readonly history: string[] = []
  readonly audit: StorageAudit
  readonly secondTab: SecondTab
  /** Whether the browser has refused writes at any time. */
  wasQuotaFull = false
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
  /** If set, each page closes this long after it has seen the run finish. */
  private closesAfterFinishMs: number | null = null

  constructor(
    private readonly world: ReturnType<typeof freshWorld>,
    private readonly seed: number,
  ) {
    this.uniform = createUniformRandom(seed)
    // The first numbers of neighboring seeds are alike.
    for (let draw = 0; draw < 16; draw++) this.uniform()
    this.workerCount = this.pick([2, 3, 4])
    this.history.push(`${this.workerCount} workers`)
    this.audit = new StorageAudit(this.browser, (problem) => this.problems.push(problem))
    this.secondTab = new SecondTab(this.browser, this.audit, world.settle)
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

  /** Does what a user may do now with the run or its record, or fills or frees the storage. */
  async injectStorageFault(): Promise<void> {
    const waitMs = Math.floor(this.uniform() * this.pick([100, 2_000, 10_000]))
    await this.wait(waitMs)
    const faults = { ...this.listStorageFaults(), ...this.secondTab.listActions() }
    const name = this.pick(Object.keys(faults))
    this.history.push(`after ${waitMs} ms: ${name}`)
    await faults[name]()
  }

  private listStorageFaults(): Record<string, () => unknown> {
    const faults: Record<string, () => unknown> = {
      [this.browser.isQuotaFull ? 'freeQuota' : 'fillQuota']: () => {
        this.browser.isQuotaFull = !this.browser.isQuotaFull
        this.wasQuotaFull = true
      },
    }
    if (this.openPages.size === 0) return faults
    const page = this.pick([...this.openPages.keys()])
    if (this.isUnderWay) {
      // It is refused if the page has no host at the moment.
      faults.stop = () => void page.coordinator.stop().catch(() => {})
      faults.closeDuringLastWrite = () => {
        this.closesAfterFinishMs = this.pick([0, 1, 3, 10])
      }
    } else if (this.openPages.get(page)?.getOffer()) faults.continue = () => this.continueIn(page)
    return faults
  }

  /** Frees the storage and restores what was deleted, so that everything can be checked. */
  async undoStorageFaults(): Promise<void> {
    this.browser.isQuotaFull = false
    await this.wait(2_000)
    await this.secondTab.restoreAll()
    await this.wait(2_000)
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
      // A page that could not store the run has told its user so.
      const isWarned = run && this.openPages.get(page)?.wasStorageRefused(run)
      if (unkept && !isWarned) this.problems.push(`the kept run lacks ${unkept}`)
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
    const screen = this.openPages.get(page)?.getScreen()
    // A page that opens after the end of a run may get its metrics, but does not show it.
    return screen?.run ? listStepNames(screen.metrics.events()) : []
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
    const storeState = (steps: number, members: number[]) => {
      if (this.uniform() < SHARE_OF_REFUSED_WRITES) return
      const { run, rank: worker } = page
      const state = { ...smallState, steps }
      script.storeState({ run, worker, members, state }).catch((error) => {
        if (this.openPages.has(page) && !this.wasQuotaFull)
          this.problems.push(`a state was not stored: ${error}`)
      })
    }
    const onFinalModels = () => {
      const models = { rank: page.rank, step: STEPS, own: weights, averaged: weights }
      script.addInsight(page.run, { type: 'models', ...models })
    }
    const stopWorker = addWorker(page, { storeState, onFinalModels })
    coordinator.subscribe(({ run }) => {
      if (!run || !this.openPages.has(page)) return
      if (isActive(run)) this.runByPage.set(page, run.id)
      else this.endedRuns.add(run.id)
      if (run.phase === 'finished' && this.closesAfterFinishMs !== null)
        setTimeout(
          () => this.openPages.has(page) && this.close(page, 'leave'),
          this.closesAfterFinishMs,
        )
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

  /** Kills the browser, opens some tabs, and presses Continue in one of them. */
  private async restartBrowser(): Promise<void> {
    this.closeAll()
    const pages = Array.from({ length: this.pick([1, this.workerCount]) }, () => this.world.enter())
    for (const page of pages) this.open(page)
    await this.wait(8_000)
    await this.continueIn(this.pick(pages))
  }

  private async continueIn(page: Page): Promise<void> {
    const script = this.openPages.get(page)
    const offer = script?.getOffer()
    const host = [...this.openPages.keys()].find(({ room }) => room.isHost)
    if (!script || !offer || !host || page.room.getState().hostId !== host.id) return
    this.history.push(`continued from step ${offer.step}`)
    this.founder = host
    // The counters go on from the checkpoint's, which lack what was sent after it.
    for (const latest of this.latestByTab.values()) latest.clear()
    // It is refused if the run has been deleted meanwhile.
    script.continueRun(offer).catch(() => {})
    await this.wait(2_000)
  }
}
