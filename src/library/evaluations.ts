/*
 * What a program gets of a run's evaluations: one flat row for each, in order, and a hook for its own
 * metrics. For the hook, the caller pauses the workers at `nextPause`, and passes their states to
 * `inspect`. So the trainer knows no hook, and computes the same with and without one.
 */

import { computeRunResult, computeUploadPerWorker } from '../cluster/index.ts'
import {
  buildBaseModel,
  computeMean,
  type EvaluationEvent,
  findNextEvaluation,
  getSharedPart,
  joinWeights,
  listTensors,
  type MetricEvent,
  MODEL_VECTOR_NAME,
  type Model,
  type RunConfig,
  type WorkerState,
  withGroups,
} from '../engine/index.ts'
import { createArgumentError } from './argument-error.ts'
import type { EvaluationOptions, EvaluationRow, WorkerTensors } from './tabswarm.d.ts'

const ROW_FIELDS = [
  'step',
  'epoch',
  'workers',
  'accuracy',
  'loss',
  'meanAccuracy',
  'worstAccuracy',
  'meanLoss',
  'personalizedAccuracy',
  'consensusDistance',
  'trackerError',
  'trainingLoss',
  'uploadPerWorker',
  'seconds',
] as const

export class EvaluationReporter {
  readonly rows: EvaluationRow[] = []
  /** What the hook has thrown, which the program must get back unchanged. */
  hookError: unknown
  private inspectedStep = 0
  private readonly ownMetricsByStep = new Map<number, Record<string, number>>()
  /** An evaluation waits here for the hook's numbers, and later events behind it. */
  private readonly heldEvents: MetricEvent[] = []
  /** The steps and evaluations since the last row, which tabs deliver in any order. */
  private pendingEvents: Extract<MetricEvent, { type: 'step' | 'evaluation' }>[] = []
  /** What a worker has sent still counts after it has left. */
  private readonly lastEventByRank = new Map<number, MetricEvent>()
  private roster: { view: number; members: number }

  constructor(
    private readonly config: RunConfig,
    private readonly options: EvaluationOptions,
    private readonly forward: (event: MetricEvent) => void,
  ) {
    this.roster = { view: 0, members: config.workers }
  }

  get hasHook(): boolean {
    return this.options.onEvaluation !== undefined
  }

  /** The step of the next evaluation; null if only that at the end is left. */
  get nextPause(): number | null {
    return findNextEvaluation(this.config, this.inspectedStep)
  }

  add(event: MetricEvent): void {
    const needsHook = this.hasHook && event.type === 'evaluation' && event.step > this.inspectedStep
    if (needsHook || this.heldEvents.length > 0) this.heldEvents.push(event)
    else this.pass(event)
  }

  /**
   * Calls the hook, once for each step.
   * @param states by rank, with holes for workers that have left
   * @throws whatever the hook throws
   */
  async inspect(states: readonly (WorkerState | undefined)[]): Promise<void> {
    const step = states.find(Boolean)?.steps ?? 0
    if (step <= this.inspectedStep) return
    if (this.hasHook) {
      const model = withGroups(buildBaseModel(this.config), this.config)
      const workers = states.flatMap((state, rank) =>
        state ? nameTensors(model, state, rank) : [],
      )
      const shapes = Object.fromEntries(model.parameters.map(({ name, shape }) => [name, shape]))
      const callHook = async () => this.options.onEvaluation?.({ step, workers, shapes })
      const ownMetrics = await callHook().catch((error) => {
        this.hookError = error
        throw error
      })
      if (ownMetrics) this.ownMetricsByStep.set(step, checkOwnMetrics(ownMetrics))
    }
    this.inspectedStep = step
    for (const event of this.heldEvents.splice(0)) this.add(event)
  }

  /** Passes on what is left when the run is over. */
  end(): void {
    for (const event of this.heldEvents.splice(0)) this.pass(event)
    this.completeRows(Number.POSITIVE_INFINITY)
  }

  private pass(event: MetricEvent): void {
    const own = event.type === 'evaluation' && this.ownMetricsByStep.get(event.step)
    const fullEvent = own ? { ...event, own } : event
    this.forward(fullEvent)
    if (fullEvent.type === 'view' && fullEvent.view > this.roster.view) this.roster = fullEvent
    if (fullEvent.type !== 'step' && fullEvent.type !== 'evaluation') return
    if (fullEvent.step <= (this.rows.at(-1)?.step ?? -1)) return
    this.pendingEvents.push(fullEvent)
    const isComplete =
      fullEvent.type === 'evaluation' &&
      this.listReports(fullEvent.step).length >= this.roster.members
    if (isComplete) this.completeRows(fullEvent.step)
  }

  private listReports(step: number): EvaluationEvent[] {
    return this.pendingEvents
      .filter((event) => event.type === 'evaluation')
      .filter((event) => event.step === step)
  }

  /** An earlier evaluation that still lacks a report has lost that worker. */
  private completeRows(lastStep: number): void {
    const steps = this.pendingEvents.flatMap(({ type, step }) =>
      type === 'evaluation' && step <= lastStep ? step : [],
    )
    for (const step of [...new Set(steps)].sort((a, b) => a - b)) {
      const row = this.takeRow(step)
      this.rows.push(row)
      this.options.onRow?.(row)
    }
  }

  private takeRow(step: number): EvaluationRow {
    const reports = this.listReports(step)
    const events = this.pendingEvents.filter((event) => event.step <= step)
    this.pendingEvents = this.pendingEvents.filter((event) => event.step > step)
    for (const event of events) this.lastEventByRank.set(event.rank, event)
    const result = computeRunResult(this.config, reports)
    const [{ epoch, trackerError, meanTrainingLoss, own }] = reports
    const stepLosses = events.flatMap(({ type, loss }) => (type === 'step' ? loss : []))
    const fields: Record<(typeof ROW_FIELDS)[number], number | null | undefined> = {
      step,
      epoch,
      workers: reports.length,
      accuracy: result?.accuracy.averaged,
      loss: result?.loss.averaged,
      meanAccuracy: result?.accuracy.mean,
      worstAccuracy: result?.accuracy.worst,
      meanLoss: result?.loss.mean,
      personalizedAccuracy: result?.personalizedAccuracy?.mean,
      consensusDistance: result?.consensusDistance,
      trackerError,
      trainingLoss: meanTrainingLoss ?? computeMean(stepLosses),
      uploadPerWorker: computeUploadPerWorker([...this.lastEventByRank.values()]),
      seconds: Math.max(...reports.map(({ seconds }) => seconds)),
    }
    const measured = Object.entries({ ...fields, ...own }).filter(([, value]) =>
      Number.isFinite(value),
    )
    return Object.fromEntries(measured) as EvaluationRow
  }
}

/** A model's vector has its shared tensors, then the personal ones. Frozen ones are in no state. */
function nameTensors(
  model: Model,
  { algorithm, modelState, personal }: WorkerState,
  rank: number,
): WorkerTensors {
  const shared = getSharedPart(model)
  const split = (parts: Model, values: Float32Array) =>
    Object.fromEntries(
      listTensors(parts, values).flatMap(({ name, values }) =>
        values.length > 0 ? [[name, values]] : [],
      ),
    )
  const { [MODEL_VECTOR_NAME]: sharedValues, ...vectors } = algorithm.vectors
  const personalValues = personal?.memory?.vectors[MODEL_VECTOR_NAME] ?? null
  const state = personal?.state ?? modelState ?? new Float32Array()
  return {
    rank,
    tensors: {
      ...split({ ...model, state: [] }, joinWeights(sharedValues, personalValues)),
      ...split({ ...model, parameters: [], size: 0 }, state),
    },
    vectors: Object.fromEntries(
      Object.entries(vectors)
        .filter(([, values]) => values.length === shared.size)
        .map(([name, values]) => [name, split(shared, values)]),
    ),
  }
}

/** @throws ConfigError */
function checkOwnMetrics(metrics: Record<string, number>): Record<string, number> {
  const field = 'the result of onEvaluation'
  if (typeof metrics !== 'object' || Array.isArray(metrics))
    throw createArgumentError(field, metrics, 'numbers by name, such as { drift: 0.2 }')
  for (const [name, value] of Object.entries(metrics)) {
    if (typeof value !== 'number') throw createArgumentError(`${field}, ${name}`, value, 'a number')
    if (ROW_FIELDS.some((taken) => taken === name))
      throw createArgumentError(field, name, `names other than ${ROW_FIELDS.join(', ')}`)
  }
  return { ...metrics }
}

/** @throws ConfigError */
export function checkEvaluationOptions({ out, onEvaluation, onRow }: EvaluationOptions): void {
  if (out !== undefined && (typeof out !== 'string' || out === ''))
    throw createArgumentError('out', out, 'the path of a folder')
  for (const [name, value] of Object.entries({ onEvaluation, onRow }))
    if (value !== undefined && typeof value !== 'function')
      throw createArgumentError(name, value, 'a function')
}
