/* Finds out whether this GPU can be trusted, and is worth using. */

import { byteTable, imageBytes, textFormat } from '../../data/index.ts'
import { LabError } from '../../errors.ts'
import { initialParameters } from '../../models/index.ts'
import type { Model } from '../../models/types.ts'
import { randomStream } from '../../random.ts'
import { hasSimd } from '../choose.ts'
import { divisorUpTo, normalizedTogether } from '../parts.ts'
import type { Backend, BackendChoice, Batch, ModelRunner, SelfTest, WgslName } from '../types.ts'

/** What rounding can change in the results of a backend. */
interface Rounding {
  /** relative error allowed in the loss, and at least in the whole gradient */
  tolerance: number
  /**
   * Deep networks amplify rounding errors. So the error of the gradient may be `times` the effect that relative changes of this size in all
   * parameters have on the CPU.
   */
  nudge: number
  times: number
  /** the same for the gradient of a single tensor; 0 if that is exact enough without */
  timesInTensor: number
  /** If the gradient of a tensor should be zero, it consists of rounding errors, which are up to this share of the whole gradient. */
  nothing: number
}
const roundings: Record<WgslName, Rounding> = {
  wgsl: { tolerance: 1e-3, nudge: 2 ** -22, times: 10, timesInTensor: 0, nothing: 1e-4 },
  // A float16 is off by about 2^-11. Measured on CNNs, transformers and GPTs, the gradient's error is about as large as the effect of such changes.
  'wgsl-f16': { tolerance: 4e-3, nudge: 2 ** -11, times: 4, timesInTensor: 4, nothing: 1e-3 },
}
/** relative error allowed in the gradient of each tensor */
const TENSOR_TOLERANCE = 5e-2
const MAX_IMAGES = 16

/** An input of a ReLU can be zero within rounding errors by chance, so the test is repeated with other images. */
const TRIES = 3

/**
 * Compares loss, gradient and speed of a batch with the engine on the CPU, because some drivers compute nonsense without reporting an error. The
 * batch repeats a few different images, and the CPU computes only these: mean loss and batch statistics are the same. The test uses the batch
 * size and the stored images of real training.
 * @throws LabError `backend` if the results differ
 */
export async function selfTest(backend: WgslName, model: Model, runner: ModelRunner, batch: number): Promise<SelfTest> {
  const rounding = roundings[backend]
  const different = divisorUpTo(normalizedTogether(model, batch), MAX_IMAGES)
  const oracle = (await openOracle()).runner(model)
  try {
    for (let attempt = 0; ; attempt++) {
      const few = trialBatch(model, attempt, different, different)
      const [its, nudged] = [await tryOut(model, oracle, few), await tryOut(model, oracle, few, rounding.nudge)]
      const full = trialBatch(model, attempt, different, batch)
      const mine = await tryOut(model, runner, full)
      const { errors, wrong } = compare(model, mine, its, nudged, rounding)
      // Both are measured the second time, when they are faster.
      if (!wrong) return { ...errors, speedup: ((nudged.ms / different) * batch) / (await tryOut(model, runner, full)).ms }
      if (attempt + 1 === TRIES)
        throw new LabError(
          'backend',
          `backend: this device fails the self-test of ${backend} on ${model.name}: ${wrong}. Choose simd or wasm`,
        )
    }
  } finally {
    oracle.dispose()
  }
}

/**
 * Returns how far the first outcome is from the second, and what is wrong with it, if anything.
 * @param nudged the second outcome after small changes of the parameters
 */
function compare(
  { parameters }: Model,
  mine: Outcome,
  its: Outcome,
  nudged: Outcome,
  { tolerance, times, timesInTensor, nothing }: Rounding,
): { errors: Omit<SelfTest, 'speedup'>; wrong: string } {
  const errors = { loss: Math.abs(mine.loss - its.loss) / its.loss, gradient: distance(mine.gradient, its.gradient) }
  const amplified = times * distance(nudged.gradient, its.gradient)
  const allowed = Math.max(tolerance, amplified)
  // The condition is negated so that NaN counts as wrong.
  if (!(errors.loss <= tolerance && errors.gradient <= allowed))
    return { errors, wrong: `loss ${mine.loss} instead of ${its.loss}, gradient off by ${errors.gradient}; allowed: up to ${allowed}` }
  for (const { name, offset, size } of parameters) {
    const [own, expected, moved] = [mine, its, nudged].map(({ gradient }) => gradient.subarray(offset, offset + size))
    const error = distance(own, expected)
    const allowed = Math.max(TENSOR_TOLERANCE, amplified, timesInTensor && timesInTensor * distance(moved, expected))
    if (error > allowed && error * norm(expected) > nothing * norm(its.gradient))
      return { errors, wrong: `gradient of ${name} off by ${error}; allowed: up to ${allowed}` }
  }
  return { errors, wrong: '' }
}

interface Outcome {
  ms: number
  loss: number
  gradient: Float32Array
}

/** Opens the backend to compare with. Its code is loaded only for this. */
async function openOracle(): Promise<Backend> {
  const choice = { reason: 'self-test', adapter: null, hardware: false, selfTest: null } satisfies Omit<BackendChoice, 'name'>
  if (hasSimd()) return (await import('../simd/backend.ts')).openSimd({ ...choice, name: 'simd' })
  return (await import('../tfjs/backend.ts')).openTfjs({ ...choice, name: 'wasm' })
}

/** @param nudge relative change of each parameter, to see the effect of rounding */
async function tryOut(model: Model, runner: ModelRunner, batch: Batch, nudge = 0): Promise<Outcome> {
  const before = await runner.state?.read()
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  x.write(initialParameters(model, 0).map((value, i) => value * (1 + (i % 2 === 0 ? nudge : -nudge))))
  const start = performance.now()
  await runner.gradient(x, batch, g)
  const loss = await runner.loss()
  const ms = performance.now() - start
  const gradient = await g.read()
  if (before) runner.state?.write(before)
  x.dispose()
  g.dispose()
  return { ms, loss, gradient }
}

/** @param batch number of images, a multiple of `different` */
function trialBatch({ imageShape, classes, positions }: Model, attempt: number, different: number, batch: number): Batch {
  const random = randomStream(attempt, 'self-test')
  const size = imageBytes(imageShape)
  const images = Uint8Array.from({ length: different * size }, () => random.integer(256))
  const isText = positions > 1
  const crop = (i: number) => (i % 3 === 2 ? random.integer(4) : random.integer(9) - 4)
  const crops = Int8Array.from({ length: different * 3 }, (_, i) => (isText ? 0 : crop(i)))
  const colors = { mean: new Array(imageShape[2]).fill(0.5), std: new Array(imageShape[2]).fill(0.29) }
  return {
    images: {
      bytes: Uint8Array.from({ length: batch * size }, (_, i) => images[i % images.length]),
      crops: Int8Array.from({ length: batch * 3 }, (_, i) => crops[i % crops.length]),
      table: byteTable(isText ? textFormat : colors),
    },
    labels: Uint8Array.from({ length: batch * positions }, (_, i) => (i % (different * positions)) % classes),
    seeds: Uint32Array.from({ length: batch }, (_, i) => i % different),
  }
}

/** relative distance of the first vector from the second */
const distance = (values: Float32Array, expected: Float32Array) => norm(values.map((value, i) => value - expected[i])) / norm(expected)

function norm(values: Float32Array): number {
  return Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
}
