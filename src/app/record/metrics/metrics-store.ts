import type { SketchEvent } from '../../../cluster/index.ts'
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

const stepColumns = [...numbersOf<StepColumn>(stepEvent), ...payloadKinds]
const evaluationColumns = numbersOf<EvaluationColumn>(evaluationEvent)

/** The numeric fields of an event, which a table can store. */
function numbersOf<Column extends string>({
  shape,
}: typeof stepEvent | typeof evaluationEvent): Column[] {
  const names = Object.entries(shape).flatMap(([name, field]) =>
    field.safeParse(0).success ? [name] : [],
  )
  return names.filter((name) => name !== 'rank') as Column[]
}

/** Fields that may be null in an event. Tables store NaN instead. */
const nullable = Object.entries({ ...stepEvent.shape, ...evaluationEvent.shape }).flatMap(
  ([name, field]) => (field.safeParse(null).data === null ? [name] : []),
)

/** Events come from other tabs, so only these limits may decide how large an array gets. */
const MAX_RANK = 1_023
const MAX_STEP = 1_000_000
const MAX_NOTES = 10_000
/** of each worker. A run that is made longer has more than 150 */
const MAX_SKETCHES = 1_000

/**
 * A page stores at most this many steps of a run, counted over all workers: about 40 MB. Beyond
 * that, it keeps only every second, fourth and so on of the old steps, the same ones for all
 * workers. Evaluations are never removed.
 */
export const MAX_STEPS = 200_000
/**
 * The newest events are never thinned, because `lab run` fetches them from a page four times a
 * second.
 */
const NEWEST = MAX_STEPS / 4

/** Kinds of events in `arrivals`. */
const [STEP, EVALUATION, NOTE, FINISHED, SKETCH] = [0, 1, 2, 3, 4]

/** Accuracy on the test images of each class. */
export type ClassAccuracies = Pick<
  EvaluationEvent,
  'classAccuracy' | 'averagedClassAccuracy' | 'classSupport'
>

/** Everything one worker has reported in this run. */
export class WorkerMetrics {
  /** one entry per evaluation */
  byClass: ClassAccuracies[] = []
  sketches: SketchEvent[] = []
  finished: FinishedEvent | null = null
  /** what its first step has said */
  datasetCopy: StepEvent['datasetCopy']
  /** `performance.now()` when its last step arrived */
  heardAtMs = Number.NEGATIVE_INFINITY

  constructor(
    readonly rank: number,
    readonly steps = new ColumnTable<StepColumn>(stepColumns),
    readonly evaluations = new ColumnTable<EvaluationColumn>(evaluationColumns),
  ) {}

  /** Number of gradient steps done. */
  get step(): number {
    return this.steps.length === 0 ? 0 : this.steps.last('step')
  }

  /** Bytes that it has sent for training so far: payload and framing. */
  get sentBytes(): number {
    return this.sentOf('payloadBytes') + this.sentOf('framingBytes')
  }

  /** Bytes that it has sent of one kind of vector, or as payload or framing in total. */
  sentOf(column: PayloadKind | 'payloadBytes' | 'framingBytes'): number {
    return this.steps.length === 0 ? 0 : this.steps.last(column)
  }

  stepEventAt(row: number): StepEvent {
    const { model, momentum, tracker, gradient, residual, state, ...fields } = this.steps.row(row)
    return {
      type: 'step',
      rank: this.rank,
      ...withNulls<StepNumbers>(fields),
      payloadByKind: { model, momentum, tracker, gradient, residual, state },
      ...(fields.step === 1 && this.datasetCopy && { datasetCopy: this.datasetCopy }),
    }
  }

  evaluationEventAt(row: number): EvaluationEvent {
    return {
      type: 'evaluation',
      rank: this.rank,
      ...withNulls<EvaluationNumbers>(this.evaluations.row(row)),
      ...this.byClass[row],
    }
  }

  /** Images per second over the last steps, by the clock; null before there are two steps. */
  imagesPerSecond(imagesPerStep: number, window = 30): number | null {
    const last = this.steps.length - 1
    if (last < 1) return null
    const first = Math.max(0, last - window)
    const seconds = this.steps.at(last, 'seconds') - this.steps.at(first, 'seconds')
    const steps = this.steps.at(last, 'step') - this.steps.at(first, 'step')
    return seconds > 0 ? (steps * imagesPerStep) / seconds : null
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
  /** events that are neither steps nor evaluations, such as lost workers and refused messages */
  readonly notes: (ViewEvent | RefusedEvent)[] = []
  /** Number of steps received. What shows only steps needs no redraw while this stays the same. */
  stepCount = 0
  evaluationCount = 0
  sketchCount = 0
  /** the order in which events arrived, without the events themselves */
  private arrivals = new ColumnTable<'kind' | 'rank' | 'row'>(['kind', 'rank', 'row'])
  /** means over the workers that have reported a step; the row index is step - 1 */
  private means = new StepMeans()
  private heldSteps = 0
  /** number of events removed by thinning */
  private thinned = 0
  /** Before this step, only multiples of `stride` are left. */
  private wholeFrom = 0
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
        if (this.notes.length >= MAX_NOTES || this.notes.some((note) => isSame(note, event))) return
        this.arrivals.push({ kind: NOTE, rank: event.rank, row: this.notes.push(event) - 1 })
        break
      case 'finished':
        this.addFinished(event)
        break
      default:
        event satisfies never
    }
  }

  /** The last time that any worker refused what `sender` had sent. */
  refusalOf(sender: number): RefusedEvent | undefined {
    return this.notes
      .filter((note) => note.type === 'refused')
      .findLast((refusal) => refusal.sender === sender)
  }

  /** The workers by rank. */
  ranked(): WorkerMetrics[] {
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
    return Math.max(
      0,
      ...[...this.workers.values()].map((worker) =>
        Math.max(
          ...[worker.steps, worker.evaluations].map((t) => (t.length ? t.last('seconds') : 0)),
        ),
      ),
    )
  }

  /** Means over the workers for each step that any of them has reported, by step. */
  stepMeans(): StepMeans {
    return this.means
  }

  /** Number of events in the store. */
  get eventCount(): number {
    return this.arrivals.length
  }

  /** Number of events received so far, including those removed by thinning. */
  get takenCount(): number {
    return this.thinned + this.arrivals.length
  }

  /** The events that arrived after the first `taken` ones, except those removed by thinning. */
  eventsAfter(taken: number): MetricEvent[] {
    return this.events(taken - this.thinned)
  }

  /** The events from index `from` up to `to` (exclusive), in the order in which they arrived. */
  events(from = 0, to = this.arrivals.length): MetricEvent[] {
    const events: MetricEvent[] = []
    for (let i = Math.max(0, Math.trunc(from)); i < Math.min(to, this.arrivals.length); i++)
      events.push(this.eventAt(i))
    return events
  }

  /** The last event of each type and worker, which is all that a summary needs. */
  lastEvents(): MetricEvent[] {
    return this.ranked().flatMap((worker) => [
      ...(worker.steps.length > 0 ? [worker.stepEventAt(worker.steps.length - 1)] : []),
      ...(worker.evaluations.length > 0
        ? [worker.evaluationEventAt(worker.evaluations.length - 1)]
        : []),
      ...worker.sketches.slice(-1),
      ...(worker.finished ? [worker.finished] : []),
    ])
  }

  /**
   * Copies the events with these indices into a new store, in this order. They must be the first
   * events of each kind and worker: then whole columns can be copied, which is many times faster
   * than copying single events.
   */
  first(indices: Uint32Array): MetricsStore {
    const part = new MetricsStore()
    const [steps, evaluations, sketches] = [0, 1, 2].map(() => new Map<number, number>())
    const finished: FinishedEvent[] = []
    part.arrivals = this.arrivals.picked(indices)
    const [kinds, ranks, rows] = (['kind', 'rank', 'row'] as const).map((name) =>
      part.arrivals.column(name),
    )
    for (let i = 0; i < indices.length; i++) {
      if (kinds[i] === STEP) steps.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === EVALUATION) evaluations.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === SKETCH) sketches.set(ranks[i], rows[i] + 1)
      else if (kinds[i] === NOTE) rows[i] = part.notes.push(this.notes[rows[i]]) - 1
      else finished.push(this.eventAt(indices[i]) as FinishedEvent)
    }
    for (const rank of new Set([
      ...steps.keys(),
      ...evaluations.keys(),
      ...sketches.keys(),
      ...finished.map((event) => event.rank),
    ])) {
      const whole = this.worker(rank)
      const worker = new WorkerMetrics(
        rank,
        whole.steps.first(steps.get(rank) ?? 0),
        whole.evaluations.first(evaluations.get(rank) ?? 0),
      )
      worker.byClass = whole.byClass.slice(0, worker.evaluations.length)
      worker.finished = finished.find((event) => event.rank === rank) ?? null
      worker.sketches = whole.sketches.slice(0, sketches.get(rank) ?? 0)
      part.sketchCount += worker.sketches.length
      part.workers.set(rank, worker)
      part.stepCount += worker.steps.length
      part.evaluationCount += worker.evaluations.length
    }
    part.heldSteps = part.stepCount
    part.wholeFrom = this.wholeFrom
    part.stride = this.stride
    part.sumUp()
    return part
  }

  /** What all workers have reported at their evaluations. */
  evaluationEvents(): EvaluationEvent[] {
    return this.ranked().flatMap((worker) =>
      Array.from({ length: worker.evaluations.length }, (_, row) => worker.evaluationEventAt(row)),
    )
  }

  /** All events by step, then by rank, as exports need them. */
  sortedEvents(): MetricEvent[] {
    return sortEvents(this.events())
  }

  /** Returns a store that also has these earlier events of the run. */
  withEarlier(events: MetricEvent[]): MetricsStore {
    const whole = new MetricsStore()
    for (const event of sortEvents([...events, ...this.events()])) whole.add(event)
    return whole
  }

  private addStep(event: StepEvent): void {
    const worker = this.worker(event.rank)
    if (!isStep(event.step) || event.step < 1 || event.step <= worker.step) return
    const row = worker.steps.length
    this.arrivals.push({ kind: STEP, rank: event.rank, row })
    worker.steps.push(event, event.payloadByKind)
    worker.datasetCopy ??= event.datasetCopy
    worker.heardAtMs = performance.now()
    this.stepCount++
    if (this.isLeft(event.step)) this.means.add(worker.steps, row)
    if (++this.heldSteps > MAX_STEPS) this.thin()
  }

  /**
   * Whether thinning leaves this step. The answer is the same for all workers, because their mean
   * would jump otherwise.
   */
  private isLeft(step: number): boolean {
    return step >= this.wholeFrom || step % this.stride === 0
  }

  /** Removes at least a quarter of the steps. */
  private thin(): void {
    const { arrivals } = this
    const newest = arrivals.length - NEWEST
    const stepAt = (index: number) =>
      this.worker(this.rankAt(index)).steps.at(arrivals.at(index, 'row'), 'step')
    const steps = Array.from({ length: arrivals.length }, (_, i) =>
      arrivals.at(i, 'kind') === STEP ? stepAt(i) : Number.NaN,
    )
    this.wholeFrom = Math.max(this.wholeFrom, this.maxStep - Math.floor(NEWEST / this.workers.size))
    const old = steps.filter((step, i) => i < newest && step < this.wholeFrom)
    while (old.filter((step) => step % this.stride === 0).length > MAX_STEPS / 4) this.stride *= 2

    // The last step of a lost worker stays, because it shows how far the worker came.
    const isLast = (i: number) =>
      arrivals.at(i, 'row') === this.worker(this.rankAt(i)).steps.length - 1
    const left: number[] = []
    const rows = new Map([...this.workers.keys()].map((rank): [number, number[]] => [rank, []]))
    steps.forEach((step, i) => {
      if (i < newest && !Number.isNaN(step) && !this.isLeft(step) && !isLast(i)) return
      left.push(i)
      if (!Number.isNaN(step)) {
        const own = rows.get(this.rankAt(i)) as number[]
        own.push(arrivals.at(i, 'row'))
        arrivals.set(i, 'row', own.length - 1)
      }
    })
    for (const [rank, own] of rows) this.worker(rank).steps.keep(own)
    this.thinned += arrivals.length - left.length
    this.heldSteps -= arrivals.length - left.length
    arrivals.keep(left)
    this.sumUp()
  }

  private sumUp(): void {
    this.means = new StepMeans()
    for (const { steps } of this.workers.values())
      for (let row = 0; row < steps.length; row++)
        if (this.isLeft(steps.at(row, 'step'))) this.means.add(steps, row)
  }

  private addEvaluation(event: EvaluationEvent): void {
    const { evaluations, byClass } = this.worker(event.rank)
    if (!isStep(event.step) || (evaluations.length > 0 && event.step <= evaluations.last('step')))
      return
    this.arrivals.push({ kind: EVALUATION, rank: event.rank, row: evaluations.length })
    evaluations.push(event)
    byClass.push({
      classAccuracy: event.classAccuracy,
      averagedClassAccuracy: event.averagedClassAccuracy,
      classSupport: event.classSupport,
    })
    this.evaluationCount++
  }

  private addSketch(event: SketchEvent): void {
    const { sketches } = this.worker(event.rank)
    if (
      !isStep(event.step) ||
      event.step <= (sketches.at(-1)?.step ?? 0) ||
      sketches.length >= MAX_SKETCHES
    )
      return
    this.arrivals.push({ kind: SKETCH, rank: event.rank, row: sketches.push(event) - 1 })
    this.sketchCount++
  }

  private addFinished(event: FinishedEvent): void {
    const worker = this.worker(event.rank)
    if (worker.finished) return
    this.arrivals.push({ kind: FINISHED, rank: event.rank, row: 0 })
    worker.finished = event
  }

  /**
   * Time of an event in seconds since the start of the run; NaN for kinds of events without a time.
   * @param index position in the order of arrival
   */
  secondsAt(index: number): number {
    const kind = this.arrivals.at(index, 'kind')
    if (kind !== STEP && kind !== EVALUATION) return Number.NaN
    const { steps, evaluations } = this.worker(this.rankAt(index))
    return (kind === STEP ? steps : evaluations).at(this.arrivals.at(index, 'row'), 'seconds')
  }

  rankAt(index: number): number {
    return this.arrivals.at(index, 'rank')
  }

  /** The event at this position in the order of arrival. */
  eventAt(index: number): MetricEvent {
    const { kind, rank, row } = this.arrivals.row(index)
    const worker = this.worker(rank)
    if (kind === STEP) return worker.stepEventAt(row)
    if (kind === EVALUATION) return worker.evaluationEventAt(row)
    if (kind === SKETCH) return worker.sketches[row]
    return kind === NOTE ? this.notes[row] : (worker.finished as FinishedEvent)
  }

  private worker(rank: number): WorkerMetrics {
    const known = this.workers.get(rank)
    if (known) return known
    const worker = new WorkerMetrics(rank)
    this.workers.set(rank, worker)
    return worker
  }
}

function isSame(a: ViewEvent | RefusedEvent, b: ViewEvent | RefusedEvent): boolean {
  if (a.rank !== b.rank) return false
  if (a.type === 'view') return b.type === 'view' && a.view === b.view
  return (
    b.type === 'refused' && a.sender === b.sender && a.reason === b.reason && a.count === b.count
  )
}

/** Restores the nulls that a table has stored as NaN. */
function withNulls<Numbers>(row: Record<keyof Numbers, number>): Numbers {
  const numbers: Record<string, number | null> = row
  for (const name of nullable) if (Number.isNaN(numbers[name])) numbers[name] = null
  return numbers as Numbers
}

const isStep = (step: number) => Number.isInteger(step) && step >= 0 && step <= MAX_STEP

const summed = ['count', 'loss', 'epoch', 'bytes', 'seconds'] as const
type Summed = (typeof summed)[number]

/** Means over the workers for each step, from running sums. */
export class StepMeans {
  private sums = new ColumnTable<Summed>(summed)

  get length(): number {
    return this.sums.length
  }

  /** Adds a row of a worker's steps. */
  add(steps: ColumnTable<StepColumn>, from: number): void {
    const row = steps.at(from, 'step') - 1
    while (this.sums.length <= row)
      this.sums.push({ count: 0, loss: 0, epoch: 0, bytes: 0, seconds: 0 })
    this.sums.increase(row, 'count', 1)
    this.sums.increase(row, 'loss', steps.at(from, 'loss'))
    this.sums.increase(row, 'epoch', steps.at(from, 'epoch'))
    this.sums.increase(
      row,
      'bytes',
      steps.at(from, 'payloadBytes') + steps.at(from, 'framingBytes'),
    )
    this.sums.increase(row, 'seconds', steps.at(from, 'seconds'))
  }

  /** Number of workers that have reported this row. */
  count(row: number): number {
    return this.sums.at(row, 'count')
  }

  /** Mean over the workers that have reported this row; NaN without any. */
  mean(row: number, name: Exclude<Summed, 'count'>): number {
    return this.sums.at(row, name) / this.sums.at(row, 'count')
  }
}
