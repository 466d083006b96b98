/*
 * Reads a run and its metrics from one browser tab, and switches to another tab of the run if that
 * one is reloaded or gone. No event is passed on twice.
 */

import type { Page } from 'playwright'
import type { MetricEvent } from '../../engine/index.ts'
import { readPageState, TabsError } from './pages.ts'

export class RunFollower {
  runId: string | null = null
  /** When the followed page was loaded. A change means a reload, which loses the page's metrics. */
  private loadedAtMs: number | null = null
  private readEventCount = 0
  private hasSwitchedTabs = false
  /** True after a crash, while the workers repeat steps whose events were already passed on. */
  private isRepeatingSteps = false
  /** For each type of event and each worker: the position of the last event that was passed on. */
  private readonly lastPositionByKey = new Map<string, number>()

  constructor(
    public page: Page,
    private readonly listPages: () => Page[],
    /** An earlier run that the page may still show, and that is ignored. */
    private previousRunId?: string,
  ) {}

  /** Returns the run once it exists, and the events that are new since the last call. */
  async poll() {
    try {
      return await this.readPage()
    } catch (error) {
      const otherPage = await this.findOtherPage()
      if (!otherPage) throw error
      this.switchTo(otherPage)
      return null
    }
  }

  /** Waits for a run with another id. */
  ignoreCurrentRun(): void {
    this.previousRunId = this.runId ?? this.previousRunId
  }

  /** Follows the run as it goes on in new tabs. */
  followContinuation(page: Page): void {
    this.isRepeatingSteps = true
    this.switchTo(page)
  }

  private switchTo(page: Page): void {
    this.page = page
    this.loadedAtMs = null
    this.readEventCount = 0
    this.hasSwitchedTabs = true
  }

  private async readPage() {
    const { loadedAtMs, state, events } = await this.page.evaluate(
      (firstEventIndex) => ({
        loadedAtMs: performance.timeOrigin,
        state: window.lab.state(),
        events: window.lab.metrics(firstEventIndex),
      }),
      this.readEventCount,
    )
    const { run, room } = state
    this.loadedAtMs ??= loadedAtMs
    // A page that is being closed has left the room, and shows the run as stopped.
    if (loadedAtMs !== this.loadedAtMs || room.phase === 'failed')
      throw new TabsError('no tab is left in the run')
    if (!run || run.id === this.previousRunId || run.phase === 'replay') return null
    this.runId = run.id
    this.readEventCount += events.length
    const newEvents = events.filter((event) => this.recordIfNew(event))
    if (newEvents.some(({ type }) => type === 'step')) this.isRepeatingSteps = false
    // While steps are repeated, the run is reported as preparing, so that no checkpoint is taken.
    // Such a checkpoint would be behind the metrics that have already been written.
    const phase = this.isRepeatingSteps && run.phase === 'running' ? 'preparing' : run.phase
    return { ...run, phase, events: newEvents }
  }

  private async findOtherPage(): Promise<Page | null> {
    for (const page of this.listPages()) {
      if (page === this.page) continue
      const state = await readPageState(page).catch(() => null)
      if (
        state?.run?.id === this.runId &&
        state.run.phase !== 'replay' &&
        state.room.phase !== 'failed'
      )
        return page
    }
    return null
  }

  /**
   * Records an event's position, and returns whether the event is new. Another tab has the same
   * events in another order, but the events of one type and worker are always in order.
   */
  private recordIfNew(event: MetricEvent): boolean {
    const { key, position } = locateEvent(event)
    if (this.hasSwitchedTabs && position <= (this.lastPositionByKey.get(key) ?? -1)) return false
    this.lastPositionByKey.set(key, position)
    return true
  }
}

/**
 * Returns the key of the sequence to which an event belongs, and its position in that sequence.
 * Most events are ordered by their training step. A `view` event numbers a change of the run's
 * members, and a `refused` event counts the messages refused from one sender for one reason.
 */
function locateEvent(event: MetricEvent): { key: string; position: number } {
  const key = `${event.type} ${event.rank}`
  if (event.type === 'finished') return { key, position: event.steps }
  if (event.type === 'view') return { key, position: event.view }
  if (event.type === 'refused')
    return { key: `${key} ${event.sender} ${event.reason}`, position: event.count }
  return { key, position: event.step }
}
