import { runQuadratic } from '../../cluster/index.ts'
import {
  type AlgorithmDefinition,
  type Backend,
  buildModel,
  compressorSchema,
  createCompressor,
  mixingMatrix,
  shapes10,
} from '../../engine/index.ts'

/**
 * Bytes are given for ResNet20 on a ring of 8 workers, with averages by all-gather, k/d = 0.01, and
 * 4 local steps if an algorithm has them.
 */
export const setting = {
  workers: 8,
  degree: 2,
  dimension: buildModel('resnet20-gn', shapes10.manifest).size,
  localSteps: 4,
  kept: 2_725,
}

/** The letters of `bytesPerStep`. */
const lettersOf = ({
  dimension,
  kept,
  workers,
  degree,
  localSteps,
}: typeof setting): Readonly<Record<string, number>> => ({
  D: dimension,
  k: kept,
  N: workers,
  deg: degree,
  K: localSteps,
  H: localSteps,
})

/** Computes the value of a formula such as `8k (N-1) / K`. Factors side by side are multiplied. */
export function computedBytes(formula: string, at = setting): number {
  const letters = lettersOf(at)
  const tokens: string[] = formula.match(/\d+|[a-zA-Z]+|[-+/()]/g) ?? []
  const sum = (): number => {
    let total = product()
    while (tokens[0] === '+' || tokens[0] === '-')
      total += tokens.shift() === '+' ? product() : -product()
    return total
  }
  const product = (): number => {
    let total = factor()
    while (tokens.length > 0 && !/^[-+)]$/.test(tokens[0])) {
      if (tokens[0] !== '/') total *= factor()
      else if (tokens.shift()) total /= factor()
    }
    return total
  }
  const factor = (): number => {
    const token = tokens.shift() ?? ''
    if (token !== '(') {
      const value = letters[token] ?? Number(token)
      if (Number.isNaN(value))
        throw new RangeError(
          `${formula}: got ${token}; expected a number or one of ${Object.keys(letters).join(', ')}`,
        )
      return value
    }
    const inner = sum()
    tokens.shift()
    return inner
  }
  return sum()
}

/** Payload bytes per worker and step that the real codec sends, measured over one round. */
export async function measuredBytes(
  definition: AlgorithmDefinition,
  backend: Backend,
  at = setting,
): Promise<number> {
  const workers = Math.min(at.workers, definition.maxWorkers ?? at.workers)
  const { dimension: D, localSteps: K, kept: k } = at
  const own = definition.hyperparameters.shape
  const hyperparameters = definition.hyperparameters.parse({
    ...('localSteps' in own && { localSteps: K }),
    ...('resetInterval' in own && { resetInterval: K }),
  })
  const place = { size: D, seed: 1, worker: 0 }
  const compressor = createCompressor(compressorSchema.parse({ id: 'top-k', ratio: k / D }), place)
  // Pseudorandom values, different on every worker, so that top-k chooses positions as in real
  // vectors. Their compressed size depends on that.
  const wave = (i: number, d: number) => {
    const large = Math.sin(d * 12.9898 + i * 78.233) * 43758.5453
    return large - Math.floor(large)
  }
  const rows = (value: (i: number, d: number) => number) =>
    Array.from({ length: workers }, (_, i) => Array.from({ length: D }, (_, d) => value(i, d)))
  let sent = 0
  await runQuadratic(
    {
      workers,
      dimension: D,
      steps: K,
      problem: { curvature: rows(() => 1), minimizer: rows((i, d) => wave(i, d) - 0.5) },
      definition,
      hyperparameters,
      compressor,
      resetCompressor: compressor,
      matrices: [
        mixingMatrix(
          definition.topologies?.names.includes('ring') === false ? 'chain' : 'ring',
          workers,
        ),
      ],
      learningRate: new Array<number>(K).fill(0.1),
      weightDecay: 0,
      initial: new Array<number>(D).fill(0),
    },
    backend,
    async (_, all) => {
      sent = all.reduce((sum, worker) => sum + worker.sentPayloadBytes(), 0)
    },
  )
  return sent / workers / K
}
