/*
 * The accountant assumes how far one example can move what is released. These tests measure that
 * on whole runs, and compare it with the budget that the run prints.
 */

import { describe, expect, it } from 'vitest'
import { simulate } from '../../../cluster/index.ts'
import { simd } from '../../../cluster/worker/cluster.fixture.ts'
import {
  type Backend,
  type Batch,
  computeMean,
  convertRhoToEpsilon,
  type Examples,
  PASSAGE_BYTES,
  parseRunConfig,
  randomStream,
  sum,
} from '../../../engine/index.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { splitExamples } from '../pipeline/split.ts'
import { ownDataSource } from './index.ts'

const PIXELS = 32 * 32

/** Plain SGD with one worker, so that the change of its weights is the released gradient. */
const settings = {
  dataset: 'own',
  classNames: ['a', 'b'],
  model: 'logistic',
  workers: 1,
  algorithm: { id: 'fedavg', localSteps: 1 },
  optimizer: { id: 'sgd' },
  schedule: 'constant',
  weightDecay: 0,
  evaluateAveraged: 'always',
  repeatableNoise: true,
}

interface Example {
  bytes: Uint8Array
  label: number
}

const toExamples = (examples: readonly Example[]): Examples => ({
  images: Buffer.concat(examples.map(({ bytes }) => bytes)),
  labels: Uint8Array.from(examples, ({ label }) => label),
})

/** Returns the weights at the start and at each evaluation, and the budget that the run prints. */
async function train(
  choices: object,
  examples: Examples,
  replaceGradient?: (batch: Batch, size: number) => Float32Array,
) {
  const weights: Float32Array[] = []
  const backend: Backend = {
    ...simd,
    runner(model) {
      const runner = simd.runner(model)
      return {
        ...runner,
        async gradient(parameters, batch, gradient) {
          if (weights.length === 0) weights.push((await parameters.read()).slice())
          await runner.gradient(parameters, batch, gradient)
          if (replaceGradient) gradient.write(replaceGradient(batch, gradient.size))
        },
      }
    },
  }
  const { summary } = await simulate({
    run: 'sensitivity',
    config: parseRunConfig({ ...settings, ...choices }),
    dataAccess: { sources: [ownDataSource] },
    userExamples: [examples],
    backend,
    onInsight(insight) {
      if (insight.type === 'models') weights.push(insight.averaged.slice())
    },
  })
  return { weights, epsilon: Number(summary.epsilon), rho: Number(summary.privacy?.rho) }
}

const computeVariance = (values: number[]) => {
  const mean = computeMean(values)
  return computeMean(values.map((value) => (value - mean) ** 2))
}

describe('one example more moves the gradients no further than the accountant assumes', () => {
  const SIGNAL_LENGTH = 8
  /**
   * Gives each example a huge gradient that follows from everything in its batch: its bytes, label,
   * crop and dropout seed. It ignores the weights, as the proof of composition does, and leaves all
   * but the first values to the noise.
   */
  function worstCase(batch: Batch, size: number): Float32Array {
    const { uniform } = randomStream(1, JSON.stringify(batch))
    const values = new Float32Array(size)
    for (let i = 0; i < SIGNAL_LENGTH; i++) values[i] = 1e6 * (uniform() - 0.5)
    return values
  }

  const draw = (count: number, byteCount: number): Example[] => {
    const random = randomStream(1, 'examples')
    return Array.from({ length: count }, () => ({
      bytes: Uint8Array.from({ length: byteCount }, () => random.integer(60)),
      label: random.integer(2),
    }))
  }
  const images = draw(41, 3 * PIXELS)
  const passages = draw(9, PASSAGE_BYTES)
  const text = { dataset: 'own-texts', model: 'gpt-tiny', batchSize: 5, trainImages: 10, steps: 2 }

  it.each([
    ['an image before all others', {}, images.slice(1), images],
    ['an image that changes the rounded size', {}, images.slice(0, 39), images.slice(0, 40)],
    ['a copy of an image', {}, images, [images[7], ...images]],
    [
      'an image, with empty batches',
      { batchSize: 1, trainImages: 12 },
      images.slice(30),
      images.slice(29),
    ],
    ['a passage', text, passages.slice(1), passages],
  ])('%s', { tags: ['long'] }, async (_, choices, examples, neighbor) => {
    const run = {
      batchSize: 8,
      trainImages: 32,
      steps: 12,
      evaluateEvery: 1,
      learningRate: 0.01,
      privacy: { id: 'dp', dpClipNorm: 1, noiseMultiplier: 2 },
      ...choices,
    }
    // The last example is the test set, so that the added one is trained on.
    const trainOn = (list: Example[]) => {
      const isTest = new Uint8Array(list.length + 1).fill(1, list.length)
      return train(run, { ...toExamples([...list, list[1]]), isTest }, worstCase)
    }
    const [without, withIt] = [await trainOn(examples), await trainOn(neighbor)]
    const listUpdates = ({ weights }: typeof without) =>
      weights.slice(1).map((after, step) => Array.from(after, (x, i) => x - weights[step][i]))
    const otherUpdates = listUpdates(withIt)
    expect(otherUpdates).toHaveLength(run.steps)
    // Both runs have the same noise. A Gaussian release costs (shift of its mean)² / (2 variance).
    const costs = listUpdates(without).map(
      (update, step) =>
        sum(update.map((x, i) => (x - otherUpdates[step][i]) ** 2)) /
        (2 * computeVariance(update.slice(SIGNAL_LENGTH))),
    )
    // The variance is an estimate from some thousands of values.
    expect(sum(costs) / without.rho).toBeCloseTo(1, 1)
    expect(withIt.rho).toBe(without.rho)
  })

  it.each(['iid', 'dirichlet', 'classes'])(
    'nor does it move others with the partition %s',
    (partition) => {
      const config = parseRunConfig({ ...settings, workers: 2, partition, privacy: { id: 'dp' } })
      const listPlaces = (list: Example[]) => {
        const { shards } = partitionExamples(
          { parts: [toExamples(list)], areShards: false },
          config,
        )
        const places = shards.flatMap((shard, rank) =>
          Object.entries(splitExamples(shard, config, rank)).flatMap(([side, { images, labels }]) =>
            Array.from(
              labels,
              (_, i) => `${rank} ${side} ${images.subarray(3 * PIXELS * i).slice(0, 9)}`,
            ),
          ),
        )
        return new Set(places)
      }
      const [without, withIt] = [images.slice(1), images].map(listPlaces)
      expect([without.size, withIt.symmetricDifference(without).size]).toEqual([40, 1])
    },
  )
})

/*
 * An audit in one run (after Andrew et al. 2024): each canary is a gray image with one white pixel,
 * and a coin decides whether it is in the data. The weights of its pixel are its score. Every step
 * takes all examples, so the last model tells as much as all steps together.
 */
it('canaries reveal less than the printed epsilon', { tags: ['long'] }, async () => {
  const coins = randomStream(1, 'canaries')
  const canaries = Array.from({ length: PIXELS }, (_, pixel) => ({
    bytes: new Uint8Array(PIXELS).fill(51).fill(255, pixel, pixel + 1),
    label: pixel % 2,
    isIncluded: coins.uniform() < 0.5,
  }))
  const included = canaries.filter(({ isIncluded }) => isIncluded)
  const isTest = new Uint8Array(included.length + 1).fill(1, included.length)
  const { weights, epsilon } = await train(
    {
      augment: false,
      imageStatistics: '0.2/0.1',
      batchSize: 512,
      trainImages: 512,
      steps: 4,
      evaluateEvery: 4,
      learningRate: 0.01,
      privacy: { id: 'dp', dpClipNorm: 1, noiseMultiplier: 2.2 },
    },
    { ...toExamples([...included, included[0]]), isTest },
  )
  const [first, last] = weights
  const readChange = (pixel: number, label: number) =>
    last[2 * pixel + label] - first[2 * pixel + label]
  const [inScores, outScores] = [true, false].map((side) =>
    canaries.flatMap(({ label, isIncluded }, pixel) => {
      const score = readChange(pixel, label) - readChange(pixel, 1 - label)
      return isIncluded === side ? [score] : []
    }),
  )
  // Mu of Gaussian DP is the distance between both distributions, in standard deviations.
  const mu =
    (computeMean(inScores) - computeMean(outScores)) /
    Math.sqrt((computeVariance(inScores) + computeVariance(outScores)) / 2)
  const standardError = Math.sqrt(
    1 / inScores.length + 1 / outScores.length + mu ** 2 / (2 * canaries.length),
  )
  const lowerBound = convertRhoToEpsilon((mu - 1.96 * standardError) ** 2 / 2)
  expect(lowerBound).toBeLessThan(epsilon)
  // The audit is sharp enough that it would notice a third less noise.
  expect(lowerBound).toBeGreaterThan(0.7 * epsilon)
})
