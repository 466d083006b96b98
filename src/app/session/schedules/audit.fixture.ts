/* Watches a browser's databases, and reports whatever disappears from them without a reason. */

import { gunzipSync } from 'node:zlib'
import type { MetricEvent } from '../../../engine/index.ts'
import type { RunFiles } from '../../record/database/schema.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { Browser } from './browser.fixture.ts'

/** Such as "worker 2, step 17". */
export const listStepNames = (events: MetricEvent[], lastStep = Number.POSITIVE_INFINITY) =>
  events.flatMap((event) =>
    event.type === 'step' && event.step <= lastStep
      ? `worker ${event.rank}, step ${event.step}`
      : [],
  )

/** A schedule has one run, which gets a new id when it continues. */
export class StorageAudit {
  /** The step of the newest whole checkpoint; 0 without one. */
  checkpointStep = 0
  storedStateCount = 0
  keptEvents: MetricEvent[] = []
  isFinished = false
  /** The user has chosen to go back to this step, until the run has been stored there. */
  private continuesFrom: { run: string; step: number } | null = null

  constructor(
    private readonly browser: Browser,
    private readonly workerCount: number,
    private readonly report: (problem: string) => void,
  ) {}

  onContinue(run: string, step: number): void {
    this.continuesFrom = { run, step }
  }

  async check(): Promise<void> {
    const { browser } = this
    // Checkpoints are read first, because what replaces them is written first.
    const states = await browser.readTable<[string, number], unknown>('tabswarm', 'checkpointParts')
    const records = await browser.readTable<string, StoredRun>('tabswarm', 'runs')
    const files = await browser.readTable<string, RunFiles>('tabswarm', 'metrics')
    const lastNeededStep = this.continuesFrom?.step ?? Number.POSITIVE_INFINITY
    if (!records.some(([id]) => id === this.continuesFrom?.run)) this.continuesFrom = null

    this.isFinished = records.some(([, { end }]) => end === 'finished')
    const keys = states.map(([key]) => key)
    const isWhole = ([run, step]: [string, number]) =>
      keys.filter((key) => key[0] === run && key[1] === step).length === this.workerCount
    const checkpointStep = Math.max(0, ...keys.filter(isWhole).map(([, step]) => step))
    const isLost = checkpointStep < Math.min(this.checkpointStep, lastNeededStep)
    if (isLost && !this.isFinished)
      this.report(`the checkpoint of step ${this.checkpointStep} is lost`)
    this.checkpointStep = checkpointStep
    this.storedStateCount = keys.length

    const events = files.flatMap(([, { metrics }]) => parseEvents(metrics))
    const keptSteps = new Set(listStepNames(events))
    const lost = listStepNames(this.keptEvents, lastNeededStep).find((name) => !keptSteps.has(name))
    if (lost) this.report(`the kept run has lost its metrics of ${lost}`)
    this.keptEvents = events
  }
}

function parseEvents(packed: Uint8Array): MetricEvent[] {
  const [_header, ...lines] = gunzipSync(packed).toString().trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line))
}
