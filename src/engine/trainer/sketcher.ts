/*
 * Reports sketches of a worker's model, gradient and direction. They show how far the workers
 * disagree, although no model travels for them.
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
import { findUserData } from '../modalities/index.ts'
import { hasClients } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { findRoundEnd } from '../settings/rounds.ts'
import type { SketchEvent } from './events.ts'

/** Gradient and direction are means over this many steps, since one mini-batch is mostly noise. */
const WINDOW_STEPS = 10
const REPORTS = { ofAllWorkers: 600, min: 20, max: 150, valuesForEach: 200_000 }

export function findReasonAgainstSketches(run: RunConfig): string | null {
  if (run.privacy.id !== 'none')
    return 'Protected runs send no sketches, since these would reveal what the protection hides.'
  if (findUserData(run))
    return 'Runs on your own data send no sketches, since every tab of the room would see them.'
  if (hasClients(run)) return 'Clients keep no model between rounds, so they have no sketches.'
  return run.workers === 1 ? 'A single worker has nobody to disagree with.' : null
}

/**
 * The steps after which sketches are reported: the first two, and then ends of rounds that lie ever
 * further apart.
 */
export function listSketchedSteps(run: RunConfig, parameters: number): number[] {
  const affordableCount = Math.min(
    REPORTS.max,
    REPORTS.ofAllWorkers / run.workers,
    (parameters * run.steps) / REPORTS.valuesForEach,
  )
  const count = Math.max(REPORTS.min, Math.floor(affordableCount))
  const laterSteps = Array.from({ length: count }, (_, k) =>
    findRoundEnd(run, (run.steps * (k + 1) * (k + 1)) / (count * count)),
  )
  return [...new Set([1, 2, ...laterSteps].map((step) => Math.min(step, run.steps)))].sort(
    (a, b) => a - b,
  )
}

export class Sketcher {
  private readonly reportSteps: number[]
  private readonly seed: number
  /** Each has all sketches of a step. One is filled while the other waits for a read-back. */
  private readonly buffers: Vector[]
  private unread: (() => Promise<void>) | null = null
  private reading: Promise<void> = Promise.resolve()
  /**
   * Gradient and direction of the last steps, one after the other. They are saved with the worker,
   * so a continued run reports the same.
   */
  private readonly recent: { value: Float32Array }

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
    this.recent = memory.value('recent sketches', new Float32Array())
    this.reportSteps = listSketchedSteps(parts.config, algorithm.model.size)
    this.seed = randomStream(parts.config.seed, 'sketches').bits()
    const space = backend.vectors(STEP_MARKS.length * SKETCH_SIZE)
    this.buffers = [space.zeros(), space.zeros()]
  }

  /**
   * Takes the algorithm's step. Its sketches are read with the next loss, so that a GPU needs no
   * read-back for them.
   */
  async step(plainContext: StepContext): Promise<void> {
    const context = {
      ...plainContext,
      gradient: (at: Vector) => plainContext.gradient(at).finally(() => void this.flush()),
    }
    const step = context.step + 1
    if (!this.reportSteps.some((due) => due >= step && due < step + WINDOW_STEPS))
      return this.algorithm.step(context)
    const [buffer] = this.buffers.reverse()
    await takeObservedStep(this.algorithm, context, (mark, vector) =>
      vector.sketchInto?.(buffer, STEP_MARKS.indexOf(mark) * SKETCH_SIZE, this.seed),
    )
    // If the device is lost, the trainer hears of it from the loss.
    this.unread = () =>
      buffer
        .read()
        .then(
          (values) => this.recordSketches(step, values, context.learningRate),
          logIgnored('backend', 'reading sketches'),
        )
  }

  /** Resolves when the sketches of all steps so far are reported. */
  flush(): Promise<void> {
    this.reading = this.unread?.() ?? this.reading
    this.unread = null
    return this.reading
  }

  dispose(): void {
    this.unread = null
    for (const buffer of this.buffers) buffer.dispose()
  }

  private recordSketches(step: number, values: Float32Array, learningRate: number): void {
    const entries = STEP_MARKS.map((mark, k) => [
      mark,
      values.subarray(k * SKETCH_SIZE, (k + 1) * SKETCH_SIZE),
    ])
    const sketches: Record<StepMark, Float32Array> = Object.fromEntries(entries)
    const floatsPerStep = 2 * SKETCH_SIZE
    const olderSketches = this.recent.value.slice(0, (WINDOW_STEPS - 1) * floatsPerStep)
    const recent = new Float32Array(floatsPerStep + olderSketches.length)
    for (const [k, part] of [
      sketches.gradient,
      computeUpdateDirection(sketches, learningRate),
      olderSketches,
    ].entries())
      recent.set(part, k * SKETCH_SIZE)
    this.recent.value = recent
    if (!this.reportSteps.includes(step)) return
    const mean = new Float32Array(floatsPerStep)
    for (let k = 0; k < recent.length; k++)
      mean[k % floatsPerStep] += (recent[k] * floatsPerStep) / recent.length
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
