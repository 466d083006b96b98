/*
 * Reports *sketches*, which are small random projections, of a worker's model, gradient and update
 * direction. They show how far the workers disagree, without sending any model. A step is sketched
 * at its *marks*, the points within it that `STEP_MARKS` lists.
 */

import type { Algorithm, StepContext } from '../algorithms/types.ts'
import {
  computeUpdateDirection,
  STEP_MARKS,
  type StepMark,
  takeObservedStep,
} from '../algorithms/watch.ts'
import type { Backend } from '../backends/types.ts'
import { logIgnored } from '../base/debug-log.ts'
import type { Memory } from '../base/memory.ts'
import { randomStream } from '../base/random.ts'
import { SKETCH_SIZE } from '../base/sketch.ts'
import type { Vector } from '../base/vector.ts'
import { getDataTraits } from '../modalities/data-traits.ts'
import { usesClientSampling } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { findRoundEnd } from '../settings/rounds.ts'
import type { SketchEvent } from './events.ts'

/** Gradient and direction are means over this many steps, since one mini-batch is mostly noise. */
const WINDOW_STEPS = 10
/** The limits on the number of reports of one worker in a run. */
const MIN_REPORTS = 20
const MAX_REPORTS = 150
const MAX_REPORTS_OF_ALL_WORKERS = 600
/** A short run or a small model gets fewer reports: one for this many parameter updates. */
const PARAMETER_UPDATES_PER_REPORT = 200_000

export function findReasonAgainstSketches(config: RunConfig): string | null {
  if (config.privacy.id !== 'none')
    return 'Protected runs send no sketches, since these would reveal what the protection hides.'
  if (getDataTraits(config).isPrivate)
    return 'Runs on your own data send no sketches, since every tab of the room would see them.'
  if (usesClientSampling(config))
    return 'Clients keep no model between rounds, so they have no sketches.'
  return config.workers === 1 ? 'A single worker has nobody to disagree with.' : null
}

/**
 * The steps after which sketches are reported: the first two, and then ends of rounds that lie ever
 * further apart.
 */
function listSketchedSteps(config: RunConfig, parameterCount: number): number[] {
  const affordableReportCount = Math.min(
    MAX_REPORTS,
    MAX_REPORTS_OF_ALL_WORKERS / config.workers,
    (parameterCount * config.steps) / PARAMETER_UPDATES_PER_REPORT,
  )
  const count = Math.max(MIN_REPORTS, Math.floor(affordableReportCount))
  const laterSteps = Array.from({ length: count }, (_, k) =>
    findRoundEnd(config, (config.steps * (k + 1) * (k + 1)) / (count * count)),
  )
  return [...new Set([1, 2, ...laterSteps].map((step) => Math.min(step, config.steps)))].sort(
    (a, b) => a - b,
  )
}

export class Sketcher {
  private readonly reportSteps: number[]
  private readonly seed: number
  /**
   * Two buffers, each for all sketches of one step. One is filled while the other waits to be read
   * back.
   */
  private readonly buffers: Vector[]
  private readPendingSketches: (() => Promise<void>) | null = null
  private lastRead: Promise<void> = Promise.resolve()
  /**
   * The sketches of gradient and direction in the last steps, newest first. They are saved with the
   * worker, so that a continued run reports the same values.
   */
  private readonly recentSketches: { value: Float32Array }

  constructor(
    private readonly parts: {
      config: RunConfig
      worker: number
      onEvent(event: SketchEvent): void
    },
    private readonly algorithm: Algorithm,
    backend: Pick<Backend, 'vectors'>,
    memory: Memory,
  ) {
    this.recentSketches = memory.value('recent sketches', new Float32Array())
    this.reportSteps = listSketchedSteps(parts.config, algorithm.model.size)
    this.seed = randomStream(parts.config.seed, 'sketches').bits()
    const space = backend.vectors(STEP_MARKS.length * SKETCH_SIZE)
    this.buffers = [space.zeros(), space.zeros()]
  }

  /**
   * Takes the algorithm's step. Its sketches are read together with the next loss, so that a GPU
   * needs no separate read-back for them.
   */
  async step(plainContext: StepContext): Promise<void> {
    const context = {
      ...plainContext,
      gradient: (parameters: Vector) =>
        plainContext.gradient(parameters).finally(() => void this.flush()),
    }
    const step = context.step + 1
    const isBeforeReport = this.reportSteps.some(
      (reportStep) => reportStep >= step && reportStep < step + WINDOW_STEPS,
    )
    if (!isBeforeReport) return this.algorithm.step(context)
    // The two buffers swap places.
    const [buffer] = this.buffers.reverse()
    await takeObservedStep(this.algorithm, context, (mark, vector) =>
      vector.sketch(this.seed, buffer.part(STEP_MARKS.indexOf(mark) * SKETCH_SIZE, SKETCH_SIZE)),
    )
    // A failed read is only logged. If the device is lost, reading the loss fails too, which starts
    // the recovery.
    this.readPendingSketches = () =>
      buffer
        .read()
        .then(
          (values) => this.recordSketches(step, values, context.learningRate),
          logIgnored('backend', 'reading sketches'),
        )
  }

  /** Resolves when the sketches of all steps so far are reported. */
  flush(): Promise<void> {
    this.lastRead = this.readPendingSketches?.() ?? this.lastRead
    this.readPendingSketches = null
    return this.lastRead
  }

  dispose(): void {
    this.readPendingSketches = null
    for (const buffer of this.buffers) buffer.dispose()
  }

  private recordSketches(step: number, values: Float32Array, learningRate: number): void {
    const entries = STEP_MARKS.map((mark, k) => [
      mark,
      values.subarray(k * SKETCH_SIZE, (k + 1) * SKETCH_SIZE),
    ])
    const sketches: Record<StepMark, Float32Array> = Object.fromEntries(entries)
    const floatsPerStep = 2 * SKETCH_SIZE
    const olderSketches = this.recentSketches.value.slice(0, (WINDOW_STEPS - 1) * floatsPerStep)
    const recentSketches = new Float32Array(floatsPerStep + olderSketches.length)
    recentSketches.set(sketches.gradient)
    recentSketches.set(computeUpdateDirection(sketches, learningRate), SKETCH_SIZE)
    recentSketches.set(olderSketches, floatsPerStep)
    this.recentSketches.value = recentSketches
    if (!this.reportSteps.includes(step)) return
    const mean = new Float32Array(floatsPerStep)
    for (let k = 0; k < recentSketches.length; k++)
      mean[k % floatsPerStep] += (recentSketches[k] * floatsPerStep) / recentSketches.length
    const [gradient, direction] = [mean.subarray(0, SKETCH_SIZE), mean.subarray(SKETCH_SIZE)].map(
      encodeSketch,
    )
    this.parts.onEvent({
      type: 'sketch',
      rank: this.parts.worker,
      step,
      model: encodeSketch(sketches.beforeRounds),
      gradient,
      direction,
    })
  }
}

const encodeSketch = (sketch: Float32Array): string =>
  btoa(String.fromCharCode(...new Uint8Array(sketch.slice().buffer)))
