/* Watches a browser's databases, and reports whatever disappears from them without a reason. */

import { gunzipSync } from 'node:zlib'
import type { MetricEvent } from '../../../engine/index.ts'
import type { CheckpointKey, RunFiles, RunRecord } from '../../record/database/schema.ts'
import type { Browser } from './browser.fixture.ts'

/** Such as "worker 2, step 17". */
export const listStepNames = (events: MetricEvent[]) =>
  events.flatMap((event) =>
    event.type === 'step' ? `worker ${event.rank}, step ${event.step}` : [],
  )

/** A schedule has one run, however often it continues. */
export class StorageAudit {
  /** The step of the newest stored state; 0 without one. */
  checkpointStep = 0
  storedStateCount = 0
  hasReplacedStates = false
  hasStatesWithoutRun = false
  keptEvents: MetricEvent[] = []
  records: RunRecord[] = []
  /** Only a finished run with its model replaces the checkpoint. */
  hasModel = false
  /** The last name that the user has given. */
  private name: string | null = null
  private readonly deletedIds = new Set<string>()

  constructor(
    private readonly browser: Browser,
    private readonly report: (problem: string) => void,
  ) {}

  onRenamed(name: string): void {
    this.name = name
  }

  onDeleted(id: string): void {
    this.deletedIds.add(id)
  }

  onRestored(id: string): void {
    this.deletedIds.delete(id)
  }

  async check(): Promise<void> {
    const { states, records, files, models } = await this.readTables()
    if (records.size > 1) this.report('the run is stored twice')
    this.records = [...records.values()]
    this.checkUserChanges()
    if (this.hasModel && models.size === 0) this.report('the model is lost')
    this.hasModel = models.size > 0
    for (const id of records.keys()) if (!files.has(id)) this.report('a run has no metrics')
    for (const id of models.keys())
      if (records.get(id)?.end !== 'finished') this.report('a model has no finished run')

    const keys = [...states.keys()]
    const checkpointStep = Math.max(0, ...keys.map(([, step]) => step))
    const isLost = checkpointStep < this.checkpointStep
    if (isLost && !this.hasModel)
      this.report(`the checkpoint of step ${this.checkpointStep} is lost`)
    this.checkpointStep = checkpointStep
    this.storedStateCount = keys.length
    this.hasReplacedStates = keys.some(([run]) => models.has(run))
    this.hasStatesWithoutRun = keys.some(([run]) => !records.has(run))

    const events = [...files.values()].flatMap(({ metrics }) => parseEvents(metrics))
    const keptSteps = new Set(listStepNames(events))
    const lost = listStepNames(this.keptEvents).find((name) => !keptSteps.has(name))
    if (lost) this.report(`the kept run has lost its metrics of ${lost}`)
    this.keptEvents = events
  }

  private checkUserChanges(): void {
    const { records, name, deletedIds } = this
    if (name !== null && !records.some((record) => record.name === name))
      this.report('the name of the run is lost')
    const trash = records.filter(({ deletedAtMs }) => deletedAtMs !== undefined)
    if (trash.some(({ id }) => !deletedIds.has(id))) this.report('a run is in the trash undeleted')
    else if (trash.length < deletedIds.size) this.report('a deleted run has left the trash')
  }

  private async readTables() {
    const tables = await this.browser.readTables(['checkpointParts', 'runs', 'metrics', 'models'])
    return {
      states: tables[0] as Map<CheckpointKey, unknown>,
      records: tables[1] as Map<string, RunRecord>,
      files: tables[2] as Map<string, RunFiles>,
      models: tables[3] as Map<string, unknown>,
    }
  }
}

function parseEvents(packed: Uint8Array): MetricEvent[] {
  const [_header, ...lines] = gunzipSync(packed).toString().trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line))
}
