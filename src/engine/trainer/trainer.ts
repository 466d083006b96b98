/*
 * The loop in which one worker learns: take a step, exchange with the others when the algorithm says so, evaluate now and then, and go on if somebody
 * leaves. The trainer gets a model, a shard, an algorithm and a communicator, and emits metric events.
 */

import { partnersOf, stepsPerRound } from '../algorithms/index.ts'
import type { SettlingContext } from '../algorithms/types.ts'
import { LabError } from '../base/errors.ts'
import { LARGE_MODEL_SIZE } from '../base/memory.ts'
import type { RandomSource } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import type { Batches } from '../data/batches.ts'
import { whyDiverged } from '../protection/attacks.ts'
import { differentialPrivacyOf } from '../protection/privacy.ts'
import { countedIn } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { isQuick, nextEvaluation, quickSizesAt } from '../settings/rounds.ts'
import { ClientRounds, type PlayedClients } from './client-rounds.ts'
import { type Communicator, type DryRounds, RosterChanged, type RoundArray, type SentBytes } from './communicator.ts'
import type { JointEvaluation } from './evaluation.ts'
import type { DatasetCopy, MetricEvent } from './events.ts'
import { fineTuning } from './fine-tuning.ts'
import type { Insight } from './insight.ts'
import { Losses } from './losses.ts'
import { isFrozenAt, ModelState } from './model-state.ts'
import { RecoverableDevice } from './recoverable-device.ts'
import { Reports } from './reports.ts'
import type { SharedDevice } from './shared-device.ts'
import { noTimes, StepContexts } from './step-contexts.ts'
import { Tally } from './tally.ts'
import type { OnDevice, Recovery, Snapshot, WorkerState } from './worker-state.ts'

export interface TrainerParts {
  /** the worker's place in the run, for events; it stays the same when ranks move up after a loss */
  worker: number
  config: RunConfig
  /** as in `AlgorithmDefinition` */
  denseDown: boolean
  /** how many examples of each class the shard has; absent for regression and with clients */
  classCounts?: readonly number[]
  datasetCopy?: DatasetCopy
  /** Weight of this worker in averages of models, about 1 in the mean over all. Absent: all count the same, and no weights are sent. */
  weight?: number
  device: OnDevice
  /** null if the device cannot be lost */
  recovery: Recovery | null
  /**
   * Only in runs with masks: creates a worker that knows nothing but a model, by default the run's initial one. After a change of roster, all
   * workers restart this way from the last model that they had in common. If they sent again what was already in an unfinished sum, the
   * difference between the two sums would reveal what the lost worker had sent.
   */
  restartFrom: ((model: Partial<Snapshot>) => Promise<OnDevice>) | null
  /** source of the noise on gradients at a step */
  randomness(step: number): Pick<RandomSource, 'uniform'>
  /** The saved state to continue from, whose algorithm part is already on the device. Absent: the worker starts from the beginning. */
  from?: WorkerState
  /** The standing of a worker that joins a run in progress. */
  joinsAs?: Standing
  batches: Batches
  /** Begins the batches of local fine-tuning; absent if the run has none. */
  fineTuningBatches?(): Batches
  /** the clients that the workers play, which `batches` belongs to; absent: every worker is one itself */
  clients?: PlayedClients
  communicator: Communicator
  /** Present if all workers share this one's device, and nothing needs their vectors on the host. */
  shared?: { device: SharedDevice; rounds: DryRounds }
  /** Present if the run whitens: the second moments of this worker's pixels. */
  pixelProducts?(): Promise<Float32Array>
  onEvent(event: MetricEvent): void
  onInsight?(insight: Insight): void
  /** called when the trainer pauses at this step because of runUntil */
  onPaused?(step: number): void
  /** Called between two rounds unless training is paused. Training waits for it. `save` gives the state with which the worker can return to the run. */
  onRoundEnd?(save: () => Promise<WorkerState>): Promise<void> | void
}

export class Trainer {
  private step = 0
  private stopped = false
  private limit: number | null = null
  private wake: (() => void) | null = null
  private standing: Standing
  private readonly losses = new Losses({
    loss: async () => {
      const loss = await this.device.now.runner.loss()
      // With noise, nobody may learn the loss of an image or a client, not even that it ended the run.
      return differentialPrivacyOf(this.parts.config) ? 0 : loss
    },
    diverged: (loss, step) => {
      const { worker, config } = this.parts
      const what =
        loss === null ? `the model of worker ${worker} has values that are not finite` : `the loss of worker ${worker} is ${loss}`
      return new LabError('diverged', `${what} at ${countedIn(config)} ${step}: ${whyDiverged(config)}`)
    },
  })
  private readonly device: RecoverableDevice
  private readonly state: ModelState
  private readonly tally: Tally
  private readonly contexts: StepContexts
  private readonly reports: Reports
  private readonly clients: ClientRounds | null

  constructor(private readonly parts: TrainerParts) {
    const { communicator, device, recovery, restartFrom, from, joinsAs = 'stayed' } = parts
    this.device = new RecoverableDevice(device, recovery)
    this.tally = new Tally(communicator, from?.totals)
    this.state = new ModelState(parts, this.device)
    this.contexts = new StepContexts(parts, this.device, this.state, this.losses, this.tally)
    this.reports = new Reports(parts, this.tally)
    this.clients = parts.clients
      ? new ClientRounds(parts, parts.clients, this.device, this.contexts, this.losses, this.tally, () => this.stopped)
      : null
    // With masks, a returned worker must not send its model: it trained it alone, and in a sum with few others it could be seen.
    this.standing = restartFrom && joinsAs === 'returned' ? 'new' : joinsAs
    if (!from) return
    if (restartFrom && this.standing === 'stayed')
      this.contexts.averaged = { parameters: from.algorithm.vectors.model, state: from.modelState }
    this.step = from.steps
  }

  /**
   * Trains to the end of the run. Resolves with false if it was stopped before. Rejects with errors of the backend, the algorithm or the
   * communicator.
   */
  async run(): Promise<boolean> {
    const { config } = this.parts
    this.tally.start()
    while (this.step < config.steps) {
      await this.waitWhilePaused()
      if (this.stopped) {
        await this.losses.report()
        return false
      }
      // The roster may have changed during a pause, and a worker that joins a run has to settle first.
      if (!this.parts.communicator.settled) {
        await this.settle()
        continue
      }
      const done = await this.surviving(async () => {
        await this.state.beforeStep(this.step, this.contexts.endMix)
        if (this.step === 0 && isQuick(config)) await this.evaluate(null)
        await this.trainStep()
        if (nextEvaluation(config, this.step - 1) === this.step)
          await this.evaluate(config.evaluateAveraged === 'always' ? null : this.tally.sent())
        return true
      })
      if (!done) await this.settle()
    }
    return this.conclude()
  }

  /** Number of gradient steps so far. */
  get steps(): number {
    return this.step
  }

  /** To be called when the roster changes after this worker has finished: repeats the last evaluation with the remaining workers. */
  async rejoin(): Promise<boolean> {
    await this.settle()
    return this.conclude()
  }

  /**
   * Pauses before the gradient step with this number (0-based), or at the end of the current round if that step has passed. null lets training
   * run.
   */
  runUntil(step: number | null): void {
    this.limit = step
    this.wake?.()
  }

  /**
   * Returns the complete state of this worker. Call it only between two rounds: before or after the run, in a pause, or in onRoundEnd.
   * @param part as in `Memory`. All other long arrays are in part 0
   */
  async save(part?: number): Promise<WorkerState> {
    await this.reportAll()
    const { memory, runner, evaluator, own } = this.device.now
    const [algorithm, modelState] = await Promise.all([
      memory.save(this.step % stepsPerRound(this.parts.config) !== 0, part),
      runner.state?.read() ?? null,
    ])
    return {
      steps: this.step,
      algorithm,
      modelState,
      ...(own && !part && { personal: await own.save() }),
      evaluated: part ? null : evaluator.evaluated,
      batches: this.parts.batches.save(),
      totals: this.tally.totals(),
    }
  }

  /** A copy of all vectors of a large model would double the memory of a tab. Such a worker returns with its model alone, as after a lost device. */
  private async saveForReturn(): Promise<WorkerState> {
    if (this.device.gradient.size <= LARGE_MODEL_SIZE) return this.save()
    const first = await this.save(0)
    return { ...first, algorithm: { ...first.algorithm, values: {} }, evaluated: null }
  }

  /** To be called when the roster changes: wakes a paused worker, because all have to settle. */
  onRoster(): void {
    this.wake?.()
  }

  /** Ends the run before its next step. */
  stop(): void {
    this.stopped = true
    this.wake?.()
  }

  dispose(): void {
    this.stop()
    this.device.dispose()
  }

  private async conclude(): Promise<boolean> {
    while (!this.stopped) {
      const averaged = await this.surviving(async () => (await this.evaluate(null)).averaged?.parameters)
      if (averaged) {
        this.reports.finished(this.step, averaged)
        return true
      }
      await this.settle()
    }
    return false
  }

  private async waitWhilePaused(): Promise<void> {
    await yieldToMessages()
    const start = performance.now()
    const betweenRounds = this.step % stepsPerRound(this.parts.config) === 0
    while (!this.stopped && this.parts.communicator.settled && betweenRounds && this.limit !== null && this.step >= this.limit) {
      if (!(await this.surviving(() => (this.device.gradient.gpu ? this.losses.report() : this.reportAll())))) continue
      const woken = new Promise<void>((resolve) => {
        this.wake = resolve
      })
      this.parts.onPaused?.(this.step)
      await woken
      this.wake = null
    }
    if (!this.stopped && betweenRounds) await this.parts.onRoundEnd?.(() => this.saveForReturn())
    this.tally.otherMs += performance.now() - start
  }

  private async trainStep(): Promise<void> {
    const { device, losses, step, contexts } = this
    const startedMs = performance.now()
    contexts.times = noTimes()
    const context = contexts.at(step)
    let loss: Promise<number> | null | undefined = context.rests ? null : undefined
    try {
      if (this.clients) ({ loss } = await this.clients.play(step))
      else await (device.now.sketcher ?? device.now.algorithm).step(context)
      await this.state.afterStep(context)
    } catch (error) {
      // The worker has updated its model, and only the exchange is missing. So the step counts, and all continue from the same one. Clients play again.
      if (error instanceof RosterChanged && !this.clients) this.step++
      throw error
    }
    const isCopyDue = device.isCopyDue() || losses.isCheckDue(step + 1)
    losses.add(
      { step, startedMs, report: this.reports.step(step, contexts.times), afterwards: isCopyDue ? this.beginCopy(step + 1) : undefined },
      loss,
    )
    this.step++
    await losses.report(losses.isKnown ? 0 : device.now.runner.stepsAhead)
  }

  /** Reports the last step's sketches too, for which a GPU needs a read-back. */
  private async reportAll(): Promise<true> {
    await this.losses.report()
    await this.device.now.sketcher?.flush()
    return true
  }

  /** Begins to copy the model to the host. The returned function waits for the copy and keeps it, or throws if the model has diverged. */
  private beginCopy(step: number): () => Promise<void> {
    const copying = this.device.copy()
    // If the device is lost, nobody may be waiting for it.
    copying.catch(() => {})
    return async () => {
      const copy = await copying
      this.losses.check(step, copy.parameters, copy.state)
      this.device.keep(copy)
    }
  }

  /** @param sent as in Evaluator.evaluate */
  private async evaluate(sent: SentBytes | null): Promise<JointEvaluation> {
    const { algorithm, evaluator } = this.device.now
    const { config, communicator } = this.parts
    await this.reportAll()
    await this.contexts.endMix()
    const start = performance.now()
    await this.beginCopy(this.step)()
    const batches = this.step >= config.steps ? this.parts.fineTuningBatches?.() : undefined
    const fineTune = batches && fineTuning(this.device.now, config, batches, () => this.stopped)
    const quick = quickSizesAt(config, this.step)
    const calibration = this.state.calibrationAt(this.step)
    const calibrate = calibration && ((at: Vector) => calibration(at, false, quick?.calibrated))
    // Checking the trackers' sum would double the bytes of a quick evaluation.
    const evaluation = await (quick
      ? evaluator.withFewer(quick).evaluate({ ...algorithm, correction: undefined }, communicator, null, calibrate)
      : evaluator.evaluate(algorithm, communicator, sent, calibrate, fineTune))
    if (!this.state.freezesAlike || !isFrozenAt(config, this.step - 1)) evaluation.scores.stateError = null
    this.reports.evaluation(this.step, evaluation)
    this.tally.otherMs += performance.now() - start
    return evaluation
  }

  /** Agrees with the workers in the new roster on the next step, and lets the algorithm restore what it needs. */
  private async settle(): Promise<void> {
    await this.forgetOwn()
    while (!this.stopped) {
      const settled = await this.surviving(async () => {
        await this.parts.communicator.settle(this.step)
        const context = await this.settlingContext()
        await this.device.now.algorithm.onRosterChange(context)
        this.standing = 'stayed'
        return true
      })
      if (settled) return
    }
  }

  /** With masks, nothing may be sent again that was in an unfinished sum, so the worker restarts from a common model. */
  private async forgetOwn(): Promise<void> {
    const { restartFrom } = this.parts
    if (!restartFrom || this.standing === 'new') return
    this.device.moveTo(await restartFrom(await this.state.lastCommon(this.step, this.contexts.averaged)))
    this.losses.forget()
  }

  /** Gives workers that are new or have returned the mean model of the others, and returns the context in which the algorithm settles. */
  private async settlingContext(): Promise<SettlingContext> {
    const { communicator, config } = this.parts
    const { stayed, step, furthest, all } = await exchangeStandings(communicator, this.standing, this.step)
    this.step = Math.min(step, config.steps)
    // Those who play clients have the same state after each round, so that of one is enough, and keeps its bits.
    const known = this.clients ? [furthest] : stayed
    // With masks, only what all had in common is sent here.
    const averageOf = (ranks: number[]) => (arrays: RoundArray[]) =>
      communicator.average(arrays, ranks.length === communicator.size ? undefined : ranks, true)
    const averageOfStayed = averageOf(known)
    // A model that has been away is stale, and would pull the others back. Those who never exchange keep theirs.
    const takers = all.map(
      (standing, rank) => standing === 'new' || (standing === 'returned' && partnersOf(config) !== 'nobody' && !stayed.includes(rank)),
    )
    if (takers.includes(true) || this.clients) {
      const { algorithm, runner } = this.device.now
      const { parameters, state } = await this.device.copy()
      const arrays: RoundArray[] = [{ kind: 'model', values: parameters }]
      if (state) arrays.push({ kind: 'state', values: state })
      await averageOfStayed(arrays)
      if (takers[communicator.rank] || this.clients) {
        algorithm.model.write(parameters)
        if (state) runner.state?.write(state)
      }
    }
    await this.state.onRosterChange(this.step, averageOf([furthest]))
    if (this.standing !== 'stayed') this.contexts.rejoinAt(this.step)
    const context = this.contexts.settlingAt(this.step, averageOfStayed)
    this.clients?.forget()
    return this.clients ? { ...context, average: context.makeCommon } : context
  }

  /** Returns the result of `work`, or null if the roster changed meanwhile or a lost device was replaced. After null, call settle. */
  private async surviving<T>(work: () => Promise<T>): Promise<T | null> {
    try {
      return await work()
    } catch (error) {
      if (!this.stopped && this.device.isLost) {
        const start = performance.now()
        await this.device.replace(error)
        this.losses.forget()
        if (this.standing === 'stayed') this.standing = 'recovered'
        this.tally.otherMs += performance.now() - start
      } else if (!(error instanceof RosterChanged)) throw error
      return null
    }
  }
}

/**
 * How a worker came into the current roster: it `stayed` from the previous one, it has `returned` with a model that the others have left behind,
 * it is `new` and has no model, or it has `recovered` a recent model from a lost device. These numbers are sent to the others.
 */
const standings = { stayed: 0, returned: 1, new: 2, recovered: 3 } as const
export type Standing = keyof typeof standings

/**
 * Tells the others this worker's standing and its number of steps, and receives theirs.
 * @returns the ranks of the workers that stayed, the step from which all continue, the first worker that is there already, and the standing of each
 */
async function exchangeStandings(
  communicator: Communicator,
  standing: Standing,
  ownStep: number,
): Promise<{ stayed: number[]; step: number; furthest: number; all: Standing[] }> {
  const { rank, size } = communicator
  const arrays = [standings[standing], ownStep].map((own): RoundArray => {
    const values = new Float32Array(size)
    values[rank] = own
    return { kind: 'evaluation', values }
  })
  await communicator.average(arrays)
  const [all, steps] = arrays.map(({ values }) => Array.from(values, (mean) => Math.round(mean * size)))
  const staying = all.flatMap((standing, other) => (standing === standings.stayed ? [other] : []))
  // If nobody stayed, all workers count as staying.
  const stayed = staying.length > 0 ? staying : steps.map((_, other) => other)
  // Only the steps of workers that stayed count: one that has returned may have trained alone and be far ahead.
  const step = Math.max(...stayed.map((other) => steps[other]))
  const furthest = stayed.find((other) => steps[other] === step) ?? 0
  return { stayed, step, furthest, all: all.map((code) => Object.keys(standings)[code] as Standing) }
}
