/*
 * Lets several simulated workers share one GPU. A plan is a compiled training step, which can have
 * room for several networks, one for each worker. The workers' steps then wait for each other, and
 * each kernel runs once for all of them. To record a step is to add its commands to the GPU's next
 * submission.
 */

import type { Vector } from '../../base/vector.ts'
import { yieldToMessages } from '../../base/yield.ts'
import type { Batch } from '../../data/stored-images.ts'
import { RESULTS_PER_PREDICTION } from '../../plan/compile.ts'
import { getDropoutSeeds } from '../plans.ts'
import type { Commands, PendingRead } from './commands.ts'
import type { GpuPlan } from './compiled.ts'
import { locateVector } from './vectors/device.ts'

/** What a network gets: a batch, its parameters and its state. */
export interface NetworkInput {
  parameters: Vector
  /** null for a model without state */
  state: Vector | null
  batch: Batch
}

/** A training step of one worker. It updates the state. */
export interface TrainingStep extends NetworkInput {
  /** where to write the gradient */
  gradient: Vector
  /** whether it follows another gradient of the worker's step, such as that of another example */
  continuesStep?: boolean
  /** whether the worker has left meanwhile, and its buffers are destroyed */
  hasWorkerLeft(): boolean
}

interface WaitingStep {
  step: TrainingStep
  resolve(results: PendingRead): void
  reject(error: unknown): void
}

/**
 * Waiting steps are recorded after this many turns of the event loop in which no further step has
 * arrived. The missing workers then wait for something else, perhaps for the results of these
 * steps.
 */
const MAX_QUIET_TURNS = 3
/**
 * Steps keep waiting while other GPU results arrive, since each may release another worker. They
 * wait for at most this many, because another user could keep the device busy forever.
 */
const MAX_AWAITED_RESULTS = 100

export class StepBatcher {
  private waitingSteps: WaitingStep[] = []

  constructor(
    private readonly commands: Commands,
    private readonly compiled: GpuPlan,
  ) {}

  /** Resolves when the step is recorded. */
  record(step: TrainingStep): Promise<PendingRead> {
    return new Promise((resolve, reject) => {
      this.waitingSteps.push({ step, resolve, reject })
      if (step.continuesStep) this.commands.unfinishedSteps.add(this.recordWaiting)
      if (this.waitingSteps.length === this.compiled.networks) this.recordWaiting()
      else if (this.waitingSteps.length === 1) void this.recordWhenQuiet()
    })
  }

  private async recordWhenQuiet(): Promise<void> {
    // `recordWaiting` replaces this array, so a different array means that these steps are
    // recorded.
    const group = this.waitingSteps
    let [quietTurns, resultCount, lastGroupSize] = [0, 0, group.length]
    while (
      this.waitingSteps === group &&
      quietTurns < MAX_QUIET_TURNS &&
      resultCount < MAX_AWAITED_RESULTS
    ) {
      const pendingResult = this.commands.nextResult()
      await (pendingResult ?? yieldToMessages())
      if (pendingResult) resultCount++
      quietTurns = pendingResult || group.length > lastGroupSize ? 0 : quietTurns + 1
      lastGroupSize = group.length
    }
    if (this.waitingSteps === group) this.recordWaiting()
  }

  private readonly recordWaiting = (): void => {
    const { commands, compiled: gpuPlan } = this
    commands.unfinishedSteps.delete(this.recordWaiting)
    const liveSteps = this.waitingSteps.filter(({ step }) => !step.hasWorkerLeft())
    for (const { step, reject } of this.waitingSteps)
      if (step.hasWorkerLeft())
        reject(new Error('the worker has left before its step was computed'))
    this.waitingSteps = []
    if (liveSteps.length === 0) return
    try {
      const steps = liveSteps.map(({ step }) => step)
      recordNetworks(commands, gpuPlan, steps)
      const { size, stateSize } = gpuPlan.plan.model
      steps.forEach(({ gradient, state }, network) => {
        commands.copy(gpuPlan.locate('gradient', network), locateVector(gradient), size * 4)
        if (state)
          commands.copy(gpuPlan.locate('state', network), locateVector(state), stateSize * 4)
      })
      liveSteps.forEach(({ step, resolve }, network) => {
        resolve(recordResultsRead(commands, gpuPlan, step.batch, network))
      })
    } catch (error) {
      for (const { reject } of liveSteps) reject(error)
    }
  }
}

/** Records the upload of a batch for each network, and all dispatches of their plan. */
export function recordNetworks(
  commands: Commands,
  { plan, locate, dispatches }: GpuPlan,
  inputs: readonly NetworkInput[],
): void {
  const { size, stateSize } = plan.model
  inputs.forEach(({ parameters, state, batch }, network) => {
    const { images, labels, targets } = batch
    commands.copy(locateVector(parameters), locate('parameters', network), size * 4)
    if (state) commands.copy(locateVector(state), locate('state', network), stateSize * 4)
    commands.write(targets?.slice() ?? Uint32Array.from(labels), locate('labels', network))
    const seeds = getDropoutSeeds(plan, batch)
    if (seeds) commands.write(seeds, locate('seeds', network))
    if (images instanceof Float32Array) return
    commands.write(images.bytes, locate('pixels', network))
    commands.write(Int32Array.from(images.crops), locate('crops', network))
    /** The table has the normalized value of each pixel byte. */
    commands.write(images.table, locate('table', network))
  })
  const dispatch = ({ pipeline, group, grid, flops }: GpuPlan['dispatches'][number]) => {
    commands.dispatch(pipeline, group, grid, undefined, inputs.length)
    commands.countFlops(flops * inputs.length)
  }
  // The first dispatch creates normalized images from stored ones.
  const [normalizeImages, ...otherDispatches] = dispatches
  if (inputs.some(({ batch: { images } }) => !(images instanceof Float32Array)))
    dispatch(normalizeImages)
  inputs.forEach(({ batch: { images } }, network) => {
    if (images instanceof Float32Array) commands.write(images, locate(plan.images, network))
  })
  otherDispatches.forEach(dispatch)
}

/** Records the reading of a plan's results for this batch, which can be smaller than the plan. */
export function recordResultsRead(
  commands: Commands,
  { plan, locate }: GpuPlan,
  { labels }: Batch,
  network = 0,
): PendingRead {
  if (!plan.results) throw new Error('a plan for logits has no results')
  return commands.readLater(
    locate(plan.results, network),
    labels.length * RESULTS_PER_PREDICTION * 4,
  )
}
