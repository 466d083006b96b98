/*
 * A room full of pages whose workers do only what a test says, so that every order of events can be
 * tried.
 */

import { afterEach, beforeEach, vi } from 'vitest'
import type { MetricEvent, RunConfigInput, WorkerState } from '../../engine/index.ts'
import type { Room } from '../../p2p/index.ts'
import { advanceTime, RoomWorld as Rooms } from '../../p2p/room/room-world.fixture.ts'
import { createSlowNetwork, type FakeNetwork } from '../../p2p/room/signaling.fixture.ts'
import { finishedEvent, stepEvent } from '../results/events.fixture.ts'
import type { RoomAndDevice } from '../terms/own-terms.ts'
import { RunCoordinator } from './coordinator.ts'
import type { RoomExtraFields } from './room-extras.ts'
import type { WorkerOrder } from './worker-machine.ts'

export const backend = {
  name: 'wasm' as const,
  reason: 'test',
  adapter: null,
  hardware: false,
  selfTest: null,
}
export const facts = {
  parameters: 66_730,
  shards: [[1, 2]],
  shardSize: 3,
  checksums: { shards: 1, weights: 2 },
}
export const config: RunConfigInput = {
  steps: 20,
  evaluateEvery: 0,
  algorithm: { id: 'd-sum', localSteps: 4 },
}

const FLUSH_EVERY_MS = 250

/** A page whose worker does what the test says, when the test says it. */
export class Page {
  readonly room: Room
  readonly coordinator: RunCoordinator
  readonly orders: WorkerOrder[] = []
  readonly heard: string[] = []
  /** Events from before it joined, as sent to it afterwards. */
  readonly earlier: MetricEvent[] = []
  step = 0
  onOrder = (_order: WorkerOrder) => {}
  readonly flushing: ReturnType<typeof setInterval>

  /** @param storage what the tab kept from the page that it had before */
  constructor(
    readonly rooms: Rooms,
    readonly storage = new Map<string, string>(),
    extras: readonly RoomExtraFields[] = [],
    roomAndDevice?: RoomAndDevice,
  ) {
    const kept = {
      getItem: (key: string) => storage.get(key) ?? null,
      setItem: (key: string, value: string) => void storage.set(key, value),
    }
    this.room = rooms.join({ storage: kept })
    const post = (order: WorkerOrder) => {
      this.orders.push(structuredClone(order))
      this.onOrder(order)
    }
    this.coordinator = new RunCoordinator(this.room, post, kept, extras, roomAndDevice)
    this.coordinator.onMetrics((events) =>
      events.forEach((event) => this.heard.push(`${event.type} ${event.rank}`)),
    )
    this.coordinator.onHistory((events) => this.earlier.push(...events))
    this.flushing = setInterval(() => this.coordinator.tick(), FLUSH_EVERY_MS)
  }

  get id() {
    return this.room.selfId
  }

  /** What the coordinator knows of the room's run, in one object. */
  get state() {
    const { run, ...others } = this.coordinator.getState()
    return { phase: 'idle', config: null, workers: [], message: '', ...run, ...others }
  }

  get run(): string {
    const order = this.orders.findLast((o) => o.type === 'prepare')
    return order?.type === 'prepare' ? order.run : ''
  }

  get rank(): number {
    return this.state.workers.findIndex(({ id }) => id === this.id)
  }

  types(): string[] {
    return this.orders.map((order) => order.type)
  }

  ready(
    checksums: typeof facts.checksums & { datasetOrder?: number } = facts.checksums,
    browser = 'Chrome 156',
    stepMs?: number,
  ): void {
    this.coordinator.onWorkerEvent({
      type: 'ready',
      run: this.run,
      browser,
      backend,
      ...facts,
      checksums,
      stepMs,
    })
  }

  train(steps: number): void {
    for (let i = 0; i < steps; i++) this.metric(stepEvent(this.rank, ++this.step))
  }

  /** Trains up to the limit and reports the pause, as the trainer would. */
  trainToLimit(): void {
    const limit = this.limit
    if (limit === null) return
    this.train(Math.max(0, limit - this.step))
    this.coordinator.onWorkerEvent({ type: 'paused', run: this.run, step: this.step })
  }

  get limit(): number | null {
    const order = this.orders.findLast((o) => o.type === 'runUntil')
    return order?.type === 'runUntil' ? order.step : null
  }

  finish(): void {
    this.metric(finishedEvent(this.rank, this.step, { imagesPerSecond: Number.POSITIVE_INFINITY }))
  }

  metric(event: MetricEvent): void {
    this.coordinator.onWorkerEvent({ type: 'metrics', run: this.run, events: [event] })
  }
}

/** Pages with real rooms over a network in memory. */
class CoordinatorWorld {
  rooms = new Rooms()
  pages: Page[] = []

  constructor(private readonly extras: readonly RoomExtraFields[]) {}

  begin(network?: FakeNetwork): void {
    this.rooms = new Rooms(network)
    this.pages = []
  }

  end(): void {
    for (const { coordinator, flushing } of this.pages) {
      clearInterval(flushing)
      coordinator.close()
    }
    this.rooms.end()
  }

  settle = (ms = 400) => advanceTime(ms)

  /** Adds pages one after the other. */
  async join(count: number): Promise<Page[]> {
    const joined: Page[] = []
    for (let i = 0; i < count; i++) {
      joined.push(new Page(this.rooms, undefined, this.extras))
      await advanceTime(300)
    }
    this.pages.push(...joined)
    return joined
  }

  /**
   * Begins anew on a slow network. The first page founds the room, and the others come all at once.
   */
  async slowRoom(count: number, seed: number): Promise<Page[]> {
    this.end()
    vi.clearAllTimers()
    this.begin(createSlowNetwork(seed))
    await this.comeLate()
    for (let i = 1; i < count; i++) this.enter()
    await advanceTime(5_000)
    return [...this.pages]
  }

  /** Adds a page whose worker has reported its backend, so that it may train in a run under way. */
  enter(storage?: Map<string, string>, roomAndDevice?: RoomAndDevice): Page {
    const page = new Page(this.rooms, storage, this.extras, roomAndDevice)
    this.pages.push(page)
    page.coordinator.onWorkerEvent({ type: 'hello', backend })
    return page
  }

  async comeLate(storage?: Map<string, string>): Promise<Page> {
    const page = this.enter(storage)
    await this.settle(1_000)
    return page
  }

  /** Removes a page, which says goodbye (`leave`) or does not (`close`). */
  async leave(page: Page, how: 'leave' | 'close' = 'leave'): Promise<void> {
    clearInterval(page.flushing)
    if (how === 'leave') page.room.leave()
    else this.rooms.close(this.rooms.rooms.indexOf(page.room))
    await this.settle(how === 'leave' ? 400 : 20_000)
  }

  /** Makes a page vanish in a way that nobody can notice yet. */
  kill(page: Page): void {
    clearInterval(page.flushing)
    this.rooms.vanish(this.rooms.rooms.indexOf(page.room))
  }

  async start(page: Page): Promise<void> {
    const started = page.coordinator.start(config)
    await this.settle()
    await started
  }

  /**
   * Lets a page ask to continue the room's last run, as from its record.
   * @param holders the pages whose devices have their workers' states of that step
   */
  async continueRun(page: Page, step: number, holders: Page[]): Promise<void> {
    const { id: run, config, workers, roster } = page.state
    const members = [...workers.keys()]
    for (const other of this.pages)
      other.coordinator.offerStoredStates(async () =>
        holders.includes(other)
          ? { state: { steps: step } as WorkerState, exactAmong: members }
          : null,
      )
    const stored = [page.rank]
    const request = { type: 'continue', run, config, step, workers, members, stored }
    const asked = page.coordinator.askHost({ ...request, roster: roster?.number })
    await this.settle()
    await asked
  }

  async prepared(count: number): Promise<Page[]> {
    const joined = await this.join(count)
    await this.start(joined[0])
    return joined
  }

  /** Makes all pages that will train report that they are ready. */
  async allReady(of: Page[]): Promise<void> {
    for (const page of of) if (page.state.participates) page.ready()
    await this.settle()
  }

  async running(count: number): Promise<Page[]> {
    const joined = await this.prepared(count)
    await this.allReady(joined)
    return joined
  }
}

/**
 * Creates a new world before each test of a file, with a clock that stands still until it is
 * advanced.
 */
export function freshWorld(...extras: RoomExtraFields[]): CoordinatorWorld {
  const world = new CoordinatorWorld(extras)
  beforeEach(() => {
    vi.useFakeTimers()
    world.begin()
  })
  afterEach(() => {
    world.end()
    vi.useRealTimers()
  })
  return world
}

export const phases = (of: Page[]) => of.map((page) => page.state.phase)
