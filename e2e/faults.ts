import { setTimeout as sleep } from 'node:timers/promises'
import { type BrowserContext, chromium } from 'playwright'
import { type MovingNetwork, openMovingNetwork } from '../scripts/test/moving-network.mts'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
import { type LabServer, startServer } from '../src/cli/server/server.ts'
import type { RunConfigInput } from '../src/engine/index.ts'
import { expect, quickRun, Tab } from './lab-fixture.ts'

const TABS = 3
/**
 * A step of a run to which something is done takes so long: it is under way when the fault comes,
 * and when it is over.
 */
const PACE_MS = 500
const STEPS = 120
/** The step under way may end without those who are gone, the one after the next may not. */
const FURTHER = 2
const POLL_MS = 200
const NETWORK_NEWS_MS = 4_000
const run: RunConfigInput = {
  ...quickRun,
  testImages: 20,
  steps: STEPS,
  batchSize: 2,
  evaluateEvery: 0,
  topology: 'ring',
  backend: 'simd',
}
const SECRETS = { roomSecret: 'faults', lobbySecret: 'faults' }

export interface Fault {
  name: string
  /** of the run, besides the usual */
  config?: RunConfigInput
  paceMs?: number
  /** how many steps all must go on for */
  steps?: number
  /** between two of them: what comes back sooner is given up */
  restMs?: number
  /**
   * its last tab is in a browser of its own, or even in a network of its own, for which it takes
   * Linux and root
   */
  apart?: 'browser' | 'network'
  /** Does it. All tabs that the swarm has afterwards should train. */
  strike(swarm: Swarm): Promise<void>
}

/** A few tabs in a run that goes on whatever is done to them. */
export class Swarm {
  readonly tabs: Tab[] = []
  /** the browser with the last tab, where that is apart */
  apart: { pid: number; close(): Promise<void> } | null = null
  network: MovingNetwork | null = null
  #server: LabServer | null = null

  constructor(
    readonly context: BrowserContext,
    readonly limitMs: number,
    readonly fault: Partial<Fault> = {},
  ) {}

  /** As many tabs as there should be train in one run, which has still long to go. */
  async begin(): Promise<void> {
    this.#server ??= await startServer(SECRETS)
    if (this.tabs.length > 0 && (await this.furthest(this.tabs)) > STEPS / 2) await this.finish()
    while (this.tabs.length > TABS) await this.close(this.tabs[TABS])
    if (this.fault.apart === 'network' && !this.network) {
      this.network = await openMovingNetwork(String(findChromium()), this.#server.port)
      // Browsers give up what they are loading when they hear that this computer has another
      // network.
      await sleep(NETWORK_NEWS_MS)
    }
    while (this.tabs.length < TABS - 1) await this.open()
    if (this.tabs.length < TABS) await (this.fault.apart ? this.#openApart() : this.open())
    for (const tab of this.tabs)
      await expect.poll(() => tab.memberCount(), { timeout: this.limitMs }).toBe(TABS)
    await this.misbehave({})
    const goesOn = (await this.tabs[0].state()).run?.phase === 'running'
    if (!goesOn) await this.tabs[0].start({ ...run, ...this.fault.config })
    // Of a run that is being prepared the other tabs still show the one before.
    await this.goOn(1, this.tabs, goesOn ? undefined : 0)
  }

  async open(context = this.context, url = this.#server?.url ?? ''): Promise<void> {
    const tab = new Tab(await context.newPage())
    await tab.page.addInitScript(() =>
      Object.defineProperty(document, 'hidden', { value: true, configurable: true }),
    )
    await tab.page.goto(url, { waitUntil: 'commit' })
    this.tabs.push(tab)
  }

  async close(tab: Tab): Promise<void> {
    this.tabs.splice(this.tabs.indexOf(tab), 1)
    await tab.page.close()
  }

  /** Every tab is slow, for the run to last. */
  async misbehave(
    { slowMs = this.fault.paceMs ?? PACE_MS, lossRate = 0 },
    tabs: readonly Tab[] = this.tabs,
  ): Promise<void> {
    for (const { page } of tabs)
      await page.evaluate((injected) => window.lab.misbehave(injected), { slowMs, lossRate })
  }

  async host(): Promise<Tab> {
    for (const tab of this.tabs)
      if ((await tab.state()).room.members.some(({ self, host }) => self && host)) return tab
    throw new Error('no tab is host')
  }

  async worker(): Promise<Tab> {
    const host = await this.host()
    return this.tabs.findLast((tab) => tab !== host) ?? host
  }

  /**
   * Resolves when these tabs, and no others, train, and have done so many steps more than anybody
   * has now.
   */
  async goOn(steps = FURTHER, tabs: readonly Tab[] = this.tabs, from?: number): Promise<void> {
    const target = (from ?? (await this.furthest(tabs))) + steps
    for (const tab of tabs)
      await expect
        .poll(
          async () => {
            // A page that is being loaded has no state yet.
            const run = (await tab.state().catch(() => null))?.run
            return run && { phase: run.phase, workers: run.workers, isThere: run.step >= target }
          },
          { timeout: this.limitMs, intervals: [POLL_MS] },
        )
        .toEqual({ phase: 'running', workers: tabs.length, isThere: true })
  }

  private async furthest(tabs: readonly Tab[]): Promise<number> {
    const events = await Promise.all(tabs.map((tab) => tab.metrics().catch(() => [])))
    return Math.max(0, ...events.flat().map((event) => (event.type === 'step' ? event.step : 0)))
  }

  /** Trains to the end, at full speed. All must have the same model. */
  async finish(): Promise<void> {
    await this.misbehave({ slowMs: 0 })
    for (const tab of this.tabs) await tab.waitForPhase('finished', this.limitMs)
    const [first, ...others] = await Promise.all(
      this.tabs.map(async (tab) => (await tab.summary())?.parametersSha256),
    )
    expect(first).toBeTruthy()
    for (const other of others) expect(other).toBe(first)
  }

  async restartServer(): Promise<void> {
    const port = this.#server?.port
    await this.#server?.close()
    await sleep(2_000)
    this.#server = await startServer({ port, ...SECRETS })
  }

  async end(): Promise<void> {
    await this.apart?.close()
    this.network?.close()
    await this.#server?.close()
  }

  async #openApart(): Promise<void> {
    const { port = 0, url } = this.#server ?? {}
    const { chromium: executablePath, flags } = this.network ?? {
      chromium: findChromium() ?? undefined,
      flags: [],
    }
    const server = await chromium.launchServer({
      executablePath,
      args: [...chromiumFlags, ...flags],
    })
    const browser = await chromium.connect(server.wsEndpoint())
    this.apart = { pid: server.process().pid ?? 0, close: () => server.kill() }
    await this.open(await browser.newContext(), this.network ? `http://localhost:${port}/` : url)
  }
}

/**
 * A computer that sleeps: nothing of its browser runs, and nobody gets an answer. The others go on
 * meanwhile.
 */
const sleeps = (ms: number) => async (swarm: Swarm) => {
  const { pid } = swarm.apart ?? {}
  if (!pid) throw new Error('only a browser of its own can sleep')
  process.kill(-pid, 'SIGSTOP')
  try {
    await Promise.all([sleep(ms), swarm.goOn(FURTHER, swarm.tabs.slice(0, -1))])
  } finally {
    process.kill(-pid, 'SIGCONT')
  }
}

const networkOf = ({ network }: Swarm): MovingNetwork => {
  if (!network) throw new Error('only a browser in a network of its own can change it')
  return network
}

const loses = (lossRate: number) => (swarm: Swarm) => swarm.misbehave({ lossRate })

export const faults: Fault[] = [
  { name: 'worker closed', strike: async (swarm) => swarm.close(await swarm.worker()) },
  { name: 'host closed', strike: async (swarm) => swarm.close(await swarm.host()) },
  {
    name: 'worker reloaded',
    strike: async (swarm) =>
      void (await (await swarm.worker()).page.reload({ waitUntil: 'commit' })),
  },
  {
    name: 'host reloaded',
    strike: async (swarm) => void (await (await swarm.host()).page.reload({ waitUntil: 'commit' })),
  },
  { name: 'joined mid-run', strike: async (swarm) => swarm.open() },
  { name: 'asleep for 20 s', paceMs: 1_500, apart: 'browser', strike: sleeps(20_000) },
  { name: 'asleep for 2 minutes', paceMs: 2_500, apart: 'browser', strike: sleeps(120_000) },
  { name: 'another address', apart: 'network', strike: async (swarm) => networkOf(swarm).move() },
  {
    name: 'no network for 30 s',
    apart: 'network',
    async strike(swarm) {
      const network = networkOf(swarm)
      network.cut()
      await Promise.all([sleep(30_000), swarm.goOn(FURTHER, swarm.tabs.slice(0, -1))])
      network.mend()
    },
  },
  {
    name: 'training worker dead',
    restMs: 60_000,
    async strike(swarm) {
      const [worker] = (await swarm.worker()).page.workers()
      await worker.evaluate(() => self.close()).catch(() => {})
    },
  },
  {
    name: 'signaling server restarted',
    async strike(swarm) {
      await swarm.restartServer()
      await swarm.open()
    },
  },
  {
    name: 'one worker 5 times slower',
    steps: 10,
    strike: async (swarm) => swarm.misbehave({ slowMs: 5 * PACE_MS }, [await swarm.worker()]),
  },
  { name: '1 % of messages lost', steps: 20, strike: loses(0.01) },
  { name: '10 % of messages lost', steps: 20, strike: loses(0.1) },
  {
    name: 'GPU lost',
    config: { backend: 'wgsl' },
    restMs: 60_000,
    async strike(swarm) {
      const [worker] = (await swarm.worker()).page.workers()
      await worker.evaluate(() => {
        const { createCommandEncoder } = GPUDevice.prototype
        GPUDevice.prototype.createCommandEncoder = function (...given) {
          GPUDevice.prototype.createCommandEncoder = createCommandEncoder
          this.destroy()
          return createCommandEncoder.apply(this, given)
        }
      })
    },
  },
  {
    name: 'storage refused',
    async strike(swarm) {
      const { page } = await swarm.worker()
      const session = await page.context().newCDPSession(page)
      await session.send('Storage.overrideQuotaForOrigin', {
        origin: new URL(page.url()).origin,
        quotaSize: 1,
      })
      await page.addInitScript(() => {
        const refuse = () => {
          throw new DOMException('refused', 'SecurityError')
        }
        indexedDB.open = refuse
        for (const name of ['localStorage', 'sessionStorage'])
          Object.defineProperty(window, name, { get: refuse })
      })
      await page.reload({ waitUntil: 'commit' })
    },
  },
]
