import { beforeAll, expect, it } from 'vitest'
import { simulate, toTrainedModel } from '../../../cluster/index.ts'
import { simulateWithEvents } from '../../../cluster/results/events.fixture.ts'
import {
  type Backend,
  chooseBackend,
  type Examples,
  type Insight,
  openBackend,
  parseRunConfig,
  shapes10,
  sum,
} from '../../../engine/index.ts'
import { classify } from '../inference/classify.ts'
import { splitExamples } from '../pipeline/split.ts'
import { ownDataSource } from './index.ts'

const classNames = ['circle', 'square', 'triangle']
const config = parseRunConfig({
  dataset: 'own',
  classNames,
  startFrom: 'scratch',
  workers: 3,
  trainImages: 96,
  batchSize: 8,
  steps: 12,
  evaluateEvery: 0,
  algorithm: { id: 'd-psgd-m' },
  topology: 'complete',
  learningRate: 0.05,
  backend: 'simd',
})

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** Returns `counts[class]` pictures of each class, different ones for each worker. */
async function picturesOf(rank: number, counts: number[]): Promise<Examples> {
  const images = await Promise.all(
    counts.map((count, label) => shapes10.trainImages(1_000 * label + 100 * rank, count)),
  )
  return {
    images: Uint8Array.from(images.flatMap((bytes) => [...bytes])),
    labels: Uint8Array.from(counts.flatMap((count, label) => Array<number>(count).fill(label))),
  }
}

async function train(brought: (Examples | null)[]) {
  const insights: Insight[] = []
  const options = {
    run: 'own',
    config,
    backend,
    userExamples: brought,
    dataAccess: { sources: [ownDataSource] },
    onInsight: (insight: Insight) => void insights.push(insight),
  }
  return { ...(await simulateWithEvents(simulate, options)), insights }
}

it('workers train together on their own images, and metrics are pooled over their own test images', async () => {
  const brought = [
    await picturesOf(0, [20, 3, 3]),
    await picturesOf(1, [0, 25, 4]),
    await picturesOf(2, [2, 2, 20]),
  ]
  const { events, insights } = await train(brought)
  const evaluations = events.filter((event) => event.type === 'evaluation')
  const models = insights.filter((insight) => insight.type === 'models')
  expect(models.map(({ rank }) => rank).sort()).toEqual([0, 1, 2])

  const right = async (weights: Float32Array, rank: number) => {
    const { test } = splitExamples(brought[rank], config, rank)
    const said = await classify(toTrainedModel(config, weights), test.images)
    const hits = test.labels.filter(
      (label, i) => said[3 * i + label] === Math.max(...said.subarray(3 * i, 3 * i + 3)),
    )
    return { hits: hits.length, count: test.labels.length }
  }
  let [hits, count] = [0, 0]
  for (const { rank, own, averaged } of models) {
    const together = await right(averaged, rank)
    hits += together.hits
    count += together.count
    const alone = await Promise.all([0, 1, 2].map((owner) => right(own, owner)))
    expect(evaluations.find((event) => event.rank === rank)?.accuracy).toBeCloseTo(
      sum(alone.map(({ hits }) => hits)) / sum(alone.map(({ count }) => count)),
    )
  }
  expect(count).toBe(16)
  expect(evaluations.map(({ averagedAccuracy }) => averagedAccuracy)).toEqual(
    Array(3).fill(hits / count),
  )
})

it('says what images are missing', async () => {
  const enough = await picturesOf(0, [5, 5, 0])
  await expect(train([enough, null, enough])).rejects.toThrow(
    'there are no images to learn from; each worker needs at least 5 of its own',
  )
  await expect(train([enough, enough, await picturesOf(0, [2, 2, 0])])).rejects.toThrow(
    'there are 4 images to learn from',
  )
  await expect(train([enough, enough, enough])).rejects.toThrow('Nobody has images of triangle.')
})
