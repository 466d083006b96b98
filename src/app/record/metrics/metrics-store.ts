/*
 * Holds the metric events that the workers of one run report, for charts, replays and exports.
 * Steps and evaluations are stored as numeric columns, and turned back into events on demand. To
 * bound memory, a long run is "thinned": most of its old steps are dropped.
 */

import { countUpload, type SketchEvent } from '../../../cluster/index.ts'
import {
  type EvaluationEvent,
  evaluationEvent,
  type FinishedEvent,
  type MetricEvent,
  type PayloadKind,
  payloadKinds,
  type RefusedEvent,
  type StepEvent,
  sortEvents,
  stepEvent,
  type ViewEvent,
} from '../../../engine/index.ts'
import { ColumnTable } from './column-table.ts'

type StepNumbers = Omit<StepEvent, 'type' | 'rank' | 'payloadByKind' | 'datasetCopy'>
type EvaluationNumbers = Omit<EvaluationEvent, 'type' | 'rank' | keyof ClassAccuracies>
export type StepColumn = keyof StepNumbers | PayloadKind
export type EvaluationColumn = keyof EvaluationNumbers

const stepColumns = [...listNumericFields<StepColumn>(stepEvent), ...payloadKinds]
const evaluationColumns = listNumericFields<EvaluationColumn>(evaluationEvent)

/** Lists the numeric fields of an event's schema, which a table can store. */
function listNumericFields<Column extends string>({
  shape,
}: typeof stepEvent | typeof evaluationEvent): Column[] {
  const names = Object.entries(shape).flatMap(([name, field]) =>
    field.safeParse(0).success ? [name] : [],
  )
  return names.filter((name) => name !== 'rank') as Column[]
}

/** Fields that may be null in an event. Tables store NaN instead. */
const nullableFields = Object.entries({ ...stepEvent.shape, ...evaluationEvent.shape }).flatMap(
  ([name, field]) => (field.safeParse(null).data === null ? [name] : []),
)

/**
 * Events come from other tabs and are not trusted. These limits bound the arrays that they fill.
 */
const MAX_RANK = 1_023
const MAX_STEP_NUMBER = 1_000_000
const MAX_NOTE_EVENTS = 10_000
/**
 * The most sketches (random projections of a worker's vectors) that are kept for each worker. It
 * normally reports at most 150, but more if its run is extended.
 */
const MAX_SKETCHES = 1_000

/**
 * A page stores at most this many steps of a run, counted over all workers: about 40 MB. Beyond
 * that, it keeps only every second, fourth and so on of the old steps, the same ones for all
 * workers. Evaluations are never removed.
 */
export const MAX_STORED_STEPS = 200_000
/**
 * This many of the newest events are never thinned, because the command-line tool polls a page for
 * new events four times a second, and must not miss any.
 */
const PROTECTED_EVENT_COUNT = MAX_STORED_STEPS / 4
/** Thinning leaves at most this many old steps. */
const MAX_OLD_STEPS_KEPT = MAX_STORED_STEPS / 4

/** The values of the column `kind` in `MetricsStore.arrivals`. */
const STEP_KIND = 0
const EVALUATION_KIND = 1
const NOTE_KIND = 2
const FINISHED_KIND = 3
const SKETCH_KIND = 4

/** The parts of an evaluation that fit no column: results by class, and a program's own metrics. */
export type ClassAccuracies = Pick<
  EvaluationEvent,
  'classAccuracy' | 'averagedClassAccuracy' | 'classSupport' | 'own'
>

/** Everything one worker has reported in this run. */
export class WorkerMetrics {
  /** one entry per evaluation */
  classAccuracies: ClassAccuracies[] = []
  sketches: SketchEvent[] = []
  finished: FinishedEvent | null = null
  /** which copy of the data set the worker trains on, as reported with its first step */
  datasetCopy: StepEvent['datasetCopy']
  /** `performance.now()` when its last step arrived */
  lastStepAtMs = Number.NEGATIVE_INFINITY

  constructor(
    readonly rank: number,
    readonly steps = new ColumnTable<StepColumn>(stepColumns),
    readonly evaluations = new ColumnTable<EvaluationColumn>(evaluationColumns),
  ) {}

  /** Number of gradient steps done. */
  get step(): number {
    return this.steps.length === 0 ? 0 : this.steps.last('step')
  }

  /** The worker's upload so far. */
  get sentBytes(): number {
    return Math.max(0, ...this.listReportsUntil().map(countUpload))
  }

  /**
   * Returns its last step and its last evaluation up to a step, or else its first ones. A page that
   * has joined late, or has thinned a long run, may have only the evaluation.
   */
  listReportsUntil(lastStep = Number.POSITIVE_INFINITY): (StepEvent | EvaluationEvent)[] {
    const findRow = (table: WorkerMetrics['steps' | 'evaluations']) =>
      Math.max(0, table.countRowsUpTo('step', lastStep) - 1)
    return [
      ...(this.steps.length > 0 ? [this.stepEventAt(findRow(this.steps))] : []),
      ...(this.evaluations.length > 0 ? [this.evaluationEventAt(findRow(this.evaluations))] : []),
    ]
  }

  /** Returns the bytes sent so far of one kind of vector, or of all payload or framing. */
  getSentBytes(column: PayloadKind | 'payloadBytes' | 'framingBytes'): number {
    return this.steps.length === 0 ? 0 : this.steps.last(column)
  }

  stepEventAt(row: number): StepEvent {
    const { model, momentum, tracker, gradient, residual, state, ...fields } = this.steps.row(row)
    return {
      type: 'step',
      rank: this.rank,
      ...restoreNulls<StepNumbers>(fields),
      payloadByKind: { model, momentum, tracker, gradient, residual, state },
      ...(fields.step === 1 && this.datasetCopy && { datasetCopy: this.datasetCopy }),
    }
  }

  evaluationEventAt(row: number): EvaluationEvent {
    return {
      type: 'evaluation',
      rank: this.rank,
      ...restoreNulls<EvaluationNumbers>(this.evaluations.row(row)),
      ...this.classAccuracies[row],
    }
  }

  /** Returns the wall-clock throughput over the last steps, or null before there are two steps. */
  measureImagesPerSecond(imagesPerStep: number, windowSteps = 30): number | null {
    const lastRow = this.steps.length - 1
    if (lastRow < 1) return null
    const firstRow = Math.max(0, lastRow - windowSteps)
    const seconds = this.steps.at(lastRow, 'seconds') - this.steps.at(firstRow, 'seconds')
    const stepCount = this.steps.at(lastRow, 'step') - this.steps.at(firstRow, 'step')
    return seconds > 0 ? (stepCount * imagesPerStep) / seconds : null
  }
}

/**
 * The metrics of one run, in a table per worker. Sums over the workers are kept as well, so that
 * charts need not go through all tables.
 *
 *     const metrics = new MetricsStore()
 *     for (const event of events) metrics.add(event)
 *     metrics.workers.get(2)?.steps.last('loss')  // the last loss of worker 2
 */
export class MetricsStore {
  readonly workers = new Map<number, WorkerMetrics>()
  /**
   * events that are no measurements: changes of the set of workers ('view'), and messages that a
   * worker has rejected ('refused')
   */
  readonly notes: (ViewEvent | RefusedEvent)[] = []
  /** The number of steps received. A chart of the steps needs no redraw while it stays the same. */
  stepCount = 0
  evaluationCount = 0
  sketchCount = 0
  /**
   * One row for each event, in the order of arrival. `row` is the event's index in the table or
   * list that holds it.
   */
  private arrivals = new ColumnTable<'kind' | 'rank' | 'row'>(['kind', 'rank', 'row'])
  /** means over the workers that have reported a step; the row index is step - 1 */
  private means = new StepMeans()
  /** number of steps that are stored now, over all workers */
  private storedStepCount = 0
  /** number of events removed by thinning */
  private thinnedEventCount = 0
  /** Before this step, only multiples of `stride` are left. */
  private firstUnthinnedStep = 0
  private stride = 1

  /** Adds an event of any worker. Ignores events that it already has, and impossible ones. */
  add(event: MetricEvent): void {
    if (!Number.isInteger(event.rank) || event.rank < 0 || event.rank > MAX_RANK) return
    switch (event.type) {
      case 'step':
        this.addStep(event)
        break
      case 'evaluation':
        this.addEvaluation(event)
        break
      case 'sketch':
        this.addSketch(event)
        break
      case 'view':
      case 'refused':
        this.addNote(event)
        break
      case 'finished':
        this.addFinished(event)
        break
      default:
        event satisfies never
    }
  }

  /** Returns the last event in which any worker refused a message from the rank `sender`. */
  findLastRefusal(sender: number): RefusedEvent | undefined {
    return this.notes
      .filter((note) => note.type === 'refused')
      .findLast((refusal) => refusal.sender === sender)
  }

  /** Returns the workers, sorted by rank. */
  listWorkers(): WorkerMetrics[] {
    return [...this.workers.values()].sort((a, b) => a.rank - b.rank)
  }

  get isEmpty(): boolean {
    return this.workers.size === 0
  }

  /** Largest step count that any worker has reported. */
  get maxStep(): number {
    return Math.max(0, ...[...this.workers.values()].map((worker) => worker.step))
  }

  /** Whether a worker has come or left during the run. */
  get workersChanged(): boolean {
    return this.notes.some(({ type }) => type === 'view')
  }

  /** Largest number of seconds that any worker has reported. */
  get seconds(): number {
    const tables = [...this.workers.values()].flatMap((worker) => [
      worker.steps,
      worker.evaluations,
    ])
    return Math.max(0, ...tables.map((table) => (table.length ? table.last('seconds') : 0)))
  }

  /** Returns the means over the workers for each step that any of them has reported. */
  stepMeans(): StepMeans {
    return this.means
  }

  /** Number of events in the store. */
  get eventCount(): number {
    return this.arrivals.length
  }

  /** Number of events received so far, including those removed by thinning. */
  get receivedEventCount(): number {
    return this.thinnedEventCount + this.arrivals.length
  }

  /**
   * Returns the events that arrived after the first `skippedCount`, except those removed by
   * thinning.
   */
  eventsAfter(skippedCount: number): MetricEvent[] {
    return this.events(skippedCount - this.thinnedEventCount)
  }

  /** Returns the events from index `from` up to `to` (exclusive), in the order of arrival. */
  events(from = 0, to = this.arrivals.length): MetricEvent[] {
    const events: MetricEvent[] = []
    for (let i = Math.max(0, Math.trunc(from)); i < Math.min(to, this.arrivals.length); i++)
      events.push(this.eventAt(i))
    return events
  }

  /** Returns the last event of each type and worker, which is all that a summary needs. */
  lastEvents(): MetricEvent[] {
    const events: MetricEvent[] = []
    for (const worker of this.listWorkers()) {
      const { steps, evaluations, sketches, finished } = worker
      if (steps.length > 0) events.push(worker.stepEventAt(steps.length - 1))
      if (evaluations.length > 0) events.push(worker.evaluationEventAt(evaluations.length - 1))
      events.push(...sketches.slice(-1))
      if (finished) events.push(finished)
    }
    return events
  }

  /**
   * Copies the events with these indices into a new store, in this order. For each worker and kind
   * of event, the indices must select a prefix of its events. Then whole columns can be copied,
   * which is many times faster than copying single events.
   */
  copyPrefix(indices: Uint32Array): MetricsStore {
    const prefix = new MetricsStore()
    // How many events of each kind to copy, keyed by rank.
    const stepCounts = new Map<number, number>()
    const evaluationCounts = new Map<number, number>()
    const sketchCounts = new Map<number, number>()
    const finishedEvents: FinishedEvent[] = []
    prefix.arrivals = this.arrivals.copyRows(indices)
    const kinds = prefix.arrivals.column('kind')
    const ranks = prefix.arrivals.column('rank')
    const rows = prefix.arrivals.column('row')
    for (let i = 0; i < indices.length; i++) {
      if (kinds[i] === STEP_KIND) stepCounts.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === EVALUATION_KIND) evaluationCounts.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === SKETCH_KIND) sketchCounts.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === NOTE_KIND) {
        prefix.notes.push(this.notes[rows[i]])
        rows[i] = prefix.notes.length - 1
      } else finishedEvents.push(this.eventAt(indices[i]) as FinishedEvent)
    }
    const copiedRanks = new Set([
      ...stepCounts.keys(),
      ...evaluationCounts.keys(),
      ...sketchCounts.keys(),
      ...finishedEvents.map((event) => event.rank),
    ])
    for (const rank of copiedRanks) {
      const sourceWorker = this.getOrCreateWorker(rank)
      const worker = new WorkerMetrics(
        rank,
        sourceWorker.steps.copyFirstRows(stepCounts.get(rank) ?? 0),
        sourceWorker.evaluations.copyFirstRows(evaluationCounts.get(rank) ?? 0),
      )
      worker.classAccuracies = sourceWorker.classAccuracies.slice(0, worker.evaluations.length)
      worker.finished = finishedEvents.find((event) => event.rank === rank) ?? null
      worker.sketches = sourceWorker.sketches.slice(0, sketchCounts.get(rank) ?? 0)
      prefix.sketchCount += worker.sketches.length
      prefix.workers.set(rank, worker)
      prefix.stepCount += worker.steps.length
      prefix.evaluationCount += worker.evaluations.length
    }
    prefix.storedStepCount = prefix.stepCount
    prefix.firstUnthinnedStep = this.firstUnthinnedStep
    prefix.stride = this.stride
    prefix.recomputeMeans()
    return prefix
  }

  evaluationEvents(): EvaluationEvent[] {
    return this.listWorkers().flatMap((worker) =>
      Array.from({ length: worker.evaluations.length }, (_, row) => worker.evaluationEventAt(row)),
    )
  }

  /** The last step of each worker. */
  lastSteps(): StepEvent[] {
    return this.lastEvents().filter((event) => event.type === 'step')
  }

  /** Returns all events, sorted by step and then by rank, as exports need them. */
  sortedEvents(): MetricEvent[] {
    return sortEvents(this.events())
  }

  /** Returns a new store with the events of this one and the given earlier events of the run. */
  mergeEarlierEvents(events: MetricEvent[]): MetricsStore {
    const mergedStore = new MetricsStore()
    for (const event of sortEvents([...events, ...this.events()])) mergedStore.add(event)
    return mergedStore
  }

  private addStep(event: StepEvent): void {
    const worker = this.getOrCreateWorker(event.rank)
    if (!isValidStep(event.step) || event.step < 1 || event.step <= worker.step) return
    const row = worker.steps.length
    this.arrivals.push({ kind: STEP_KIND, rank: event.rank, row })
    worker.steps.push(event, event.payloadByKind)
    worker.datasetCopy ??= event.datasetCopy
    worker.lastStepAtMs = performance.now()
    this.stepCount++
    if (this.isKeptByThinning(event.step)) this.means.add(worker.steps, row)
    if (++this.storedStepCount > MAX_STORED_STEPS) this.thinOldSteps()
  }

  /**
   * Returns whether thinning keeps this step. The answer is the same for all workers, because their
   * mean would otherwise jump.
   */
  private isKeptByThinning(step: number): boolean {
    return step >= this.firstUnthinnedStep || step % this.stride === 0
  }

  /**
   * Removes at least a quarter of the steps, by doubling `stride` until few enough old steps are
   * multiples of it.
   */
  private thinOldSteps(): void {
    const { arrivals } = this
    const firstProtectedIndex = arrivals.length - PROTECTED_EVENT_COUNT
    const stepAt = (index: number) =>
      this.getOrCreateWorker(this.rankAt(index)).steps.at(arrivals.at(index, 'row'), 'step')
    // The step number of each arrival, or NaN for other kinds of events.
    const steps = Array.from({ length: arrivals.length }, (_, i) =>
      arrivals.at(i, 'kind') === STEP_KIND ? stepAt(i) : Number.NaN,
    )
    this.firstUnthinnedStep = Math.max(
      this.firstUnthinnedStep,
      this.maxStep - Math.floor(PROTECTED_EVENT_COUNT / this.workers.size),
    )
    const oldSteps = steps.filter(
      (step, i) => i < firstProtectedIndex && step < this.firstUnthinnedStep,
    )
    while (oldSteps.filter((step) => step % this.stride === 0).length > MAX_OLD_STEPS_KEPT)
      this.stride *= 2

    // The last step of a lost worker stays, because it shows how far the worker came.
    const isLastStepOfWorker = (i: number) =>
      arrivals.at(i, 'row') === this.getOrCreateWorker(this.rankAt(i)).steps.length - 1
    const keptIndices: number[] = []
    const keptRowsByRank = new Map(
      [...this.workers.keys()].map((rank): [number, number[]] => [rank, []]),
    )
    steps.forEach((step, i) => {
      if (
        i < firstProtectedIndex &&
        !Number.isNaN(step) &&
        !this.isKeptByThinning(step) &&
        !isLastStepOfWorker(i)
      )
        return
      keptIndices.push(i)
      if (!Number.isNaN(step)) {
        const keptRows = keptRowsByRank.get(this.rankAt(i)) as number[]
        keptRows.push(arrivals.at(i, 'row'))
        arrivals.set(i, 'row', keptRows.length - 1)
      }
    })
    for (const [rank, keptRows] of keptRowsByRank)
      this.getOrCreateWorker(rank).steps.keepRows(keptRows)
    this.thinnedEventCount += arrivals.length - keptIndices.length
    this.storedStepCount -= arrivals.length - keptIndices.length
    arrivals.keepRows(keptIndices)
    this.recomputeMeans()
  }

  private recomputeMeans(): void {
    this.means = new StepMeans()
    for (const { steps } of this.workers.values())
      for (let row = 0; row < steps.length; row++)
        if (this.isKeptByThinning(steps.at(row, 'step'))) this.means.add(steps, row)
  }

  private addEvaluation(event: EvaluationEvent): void {
    const { evaluations, classAccuracies } = this.getOrCreateWorker(event.rank)
    if (
      !isValidStep(event.step) ||
      (evaluations.length > 0 && event.step <= evaluations.last('step'))
    )
      return
    this.arrivals.push({ kind: EVALUATION_KIND, rank: event.rank, row: evaluations.length })
    evaluations.push(event)
    classAccuracies.push({
      classAccuracy: event.classAccuracy,
      averagedClassAccuracy: event.averagedClassAccuracy,
      classSupport: event.classSupport,
      ...(event.own && { own: event.own }),
    })
    this.evaluationCount++
  }

  private addSketch(event: SketchEvent): void {
    const { sketches } = this.getOrCreateWorker(event.rank)
    if (
      !isValidStep(event.step) ||
      event.step <= (sketches.at(-1)?.step ?? 0) ||
      sketches.length >= MAX_SKETCHES
    )
      return
    this.arrivals.push({ kind: SKETCH_KIND, rank: event.rank, row: sketches.length })
    sketches.push(event)
    this.sketchCount++
  }

  private addNote(event: ViewEvent | RefusedEvent): void {
    if (this.notes.length >= MAX_NOTE_EVENTS || this.notes.some((note) => isSameNote(note, event)))
      return
    this.arrivals.push({ kind: NOTE_KIND, rank: event.rank, row: this.notes.length })
    this.notes.push(event)
  }

  private addFinished(event: FinishedEvent): void {
    const worker = this.getOrCreateWorker(event.rank)
    if (worker.finished) return
    this.arrivals.push({ kind: FINISHED_KIND, rank: event.rank, row: 0 })
    worker.finished = event
  }

  /**
   * Returns the time of an event in seconds since the start of the run, or NaN if it has none.
   * @param index position in the order of arrival
   */
  secondsAt(index: number): number {
    const kind = this.arrivals.at(index, 'kind')
    if (kind !== STEP_KIND && kind !== EVALUATION_KIND) return Number.NaN
    const { steps, evaluations } = this.getOrCreateWorker(this.rankAt(index))
    return (kind === STEP_KIND ? steps : evaluations).at(this.arrivals.at(index, 'row'), 'seconds')
  }

  rankAt(index: number): number {
    return this.arrivals.at(index, 'rank')
  }

  /** Returns the event at this position in the order of arrival. */
  eventAt(index: number): MetricEvent {
    const { kind, rank, row } = this.arrivals.row(index)
    const worker = this.getOrCreateWorker(rank)
    if (kind === STEP_KIND) return worker.stepEventAt(row)
    if (kind === EVALUATION_KIND) return worker.evaluationEventAt(row)
    if (kind === SKETCH_KIND) return worker.sketches[row]
    return kind === NOTE_KIND ? this.notes[row] : (worker.finished as FinishedEvent)
  }

  private getOrCreateWorker(rank: number): WorkerMetrics {
    const existingWorker = this.workers.get(rank)
    if (existingWorker) return existingWorker
    const worker = new WorkerMetrics(rank)
    this.workers.set(rank, worker)
    return worker
  }
}

function isSameNote(a: ViewEvent | RefusedEvent, b: ViewEvent | RefusedEvent): boolean {
  if (a.rank !== b.rank) return false
  if (a.type === 'view') return b.type === 'view' && a.view === b.view
  return (
    b.type === 'refused' && a.sender === b.sender && a.reason === b.reason && a.count === b.count
  )
}

/** Restores the nulls that a table has stored as NaN. */
function restoreNulls<Numbers>(row: Record<keyof Numbers, number>): Numbers {
  const numbers: Record<string, number | null> = row
  for (const name of nullableFields) if (Number.isNaN(numbers[name])) numbers[name] = null
  return numbers as Numbers
}

const isValidStep = (step: number) => Number.isInteger(step) && step >= 0 && step <= MAX_STEP_NUMBER

const summedColumns = ['count', 'loss', 'epoch', 'seconds'] as const
type SummedColumn = (typeof summedColumns)[number]

/** Means over the workers for each step, from running sums. */
export class StepMeans {
  private sums = new ColumnTable<SummedColumn>(summedColumns)

  get length(): number {
    return this.sums.length
  }

  /** Adds a row of a worker's steps. */
  add(steps: ColumnTable<StepColumn>, sourceRow: number): void {
    const row = steps.at(sourceRow, 'step') - 1
    while (this.sums.length <= row) this.sums.push({ count: 0, loss: 0, epoch: 0, seconds: 0 })
    this.sums.increase(row, 'count', 1)
    this.sums.increase(row, 'loss', steps.at(sourceRow, 'loss'))
    this.sums.increase(row, 'epoch', steps.at(sourceRow, 'epoch'))
    this.sums.increase(row, 'seconds', steps.at(sourceRow, 'seconds'))
  }

  /** Returns the number of workers that have reported the step `row + 1`. */
  count(row: number): number {
    return this.sums.at(row, 'count')
  }

  /**
   * Returns the mean over the workers that have reported the step `row + 1`, or NaN if none has.
   */
  mean(row: number, name: Exclude<SummedColumn, 'count'>): number {
    return this.sums.at(row, name) / this.sums.at(row, 'count')
  }
}
