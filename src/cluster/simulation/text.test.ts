// @module-tag long

import { expect, it } from 'vitest'
import {
  buildModel,
  chooseBackend,
  type DatasetManifest,
  type Insight,
  initialParameters,
  isText,
  openBackend,
  openPreparedDataset,
  PASSAGE_BYTES,
  parseRunConfig,
  type RunConfigInput,
  shapes10,
  speeches,
} from '../../engine/index.ts'
import { measureExposure } from '../../extras/own-data/text/exposure.ts'
import { toTrainedModel } from '../model-files/models-of-runs.ts'
import { simulateWithEvents } from '../results/events.fixture.ts'
import { simulate } from './simulation.ts'

const AUTHORS = ['Ann', 'Bob', 'Eve']
const EACH = 20
/** Each author says one word over and over. */
const textOf = (word: string, passages: number) =>
  new TextEncoder()
    .encode(word.repeat(PASSAGE_BYTES * passages))
    .subarray(0, PASSAGE_BYTES * passages)
const files: Record<string, Uint8Array> = {
  'train.bin': Buffer.concat(['yes ', 'no ', 'maybe '].map((word) => textOf(word, EACH))),
  'train-records.bin': new Uint8Array(
    Uint32Array.from({ length: 3 * EACH }, (_, i) => (i % EACH) * 3 + Math.floor(i / EACH)).buffer,
  ),
  'test.bin': Buffer.concat(
    ['yes ', 'no ', 'maybe '].flatMap((word) => Array.from({ length: 4 }, () => textOf(word, 1))),
  ),
  'test-labels.bin': Uint8Array.from({ length: 12 }, (_, i) => Math.floor(i / 4)),
}
const { credit, ...format } = speeches
const manifest: DatasetManifest = {
  ...format,
  schema: 'tabswarm/dataset/1',
  classes: 3,
  classNames: AUTHORS,
  trainClassCounts: [EACH, EACH, EACH],
  testRecords: 12,
  source: credit,
}
const openDataset = async () =>
  openPreparedDataset(manifest, async ({ name }, start, count) =>
    files[name].subarray(start, start + count),
  )

async function run(change: RunConfigInput) {
  const insights: Insight[] = []
  const config = parseRunConfig({
    workers: 3,
    batchSize: 4,
    testImages: 12,
    trainImages: 60,
    evaluateEvery: 0,
    weightDecay: 0,
    ...change,
  })
  const backend = await openBackend(await chooseBackend('simd'))
  const result = await simulateWithEvents(simulate, {
    run: 'text',
    config,
    dataAccess: { openDataset },
    backend,
    onInsight: (said) => insights.push(said),
  })
  return { ...result, insights }
}

it('workers with one author each learn the texts of all, and show passages of their own', async () => {
  const { summary, events, insights } = await run({
    dataset: 'speeches',
    partition: 'owners',
    algorithm: { id: 'diloco', localSteps: 5 },
    optimizer: { id: 'adamw' },
    learningRate: 0.003,
    steps: 25,
  })
  expect(isText(summary.config.dataset)).toBe(true)
  const [last] = events.filter((event) => event.type === 'evaluation')
  expect(last.averagedClassAccuracy).toHaveLength(3)
  expect(Math.min(...(last.averagedClassAccuracy ?? []))).toBeGreaterThan(0.5)
  expect(summary.loss?.averaged).toBeLessThan(1.5)
  expect(insights.filter(({ type }) => type === 'predictions')).toEqual([])
  const shown = insights.filter((insight) => insight.type === 'pictures')
  expect(shown.map(({ own }) => new Set(own.labels).size)).toEqual([1, 1, 1])
  for (const { own } of shown) {
    const word = ['yes ', 'no ', 'maybe '][own.labels[0]]
    expect(new TextDecoder().decode(own.images.subarray(0, PASSAGE_BYTES))).toContain(
      word.repeat(3),
    )
  }
})

it('leaks one worker’s canary into every worker’s model', async () => {
  const { summary, insights } = await run({
    dataset: 'speeches',
    canary: 'My code is 4711.',
    canaryShare: 1,
    workers: 2,
    algorithm: { id: 'fedavg', localSteps: 5 },
    optimizer: { id: 'adamw' },
    learningRate: 0.004,
    batchSize: 8,
    steps: 60,
  })
  const models = insights.find((insight) => insight.type === 'models')
  if (!models) throw new Error('the run has shown no models')
  const trained = toTrainedModel(summary.config, models.averaged)
  const rankOf = (code: string) => measureExposure(trained, { beginning: 'My code is ', code }).rank
  expect(rankOf('4711')).toBe(1)
  expect(rankOf('7411'), 'the same digits in another order').toBeGreaterThan(100)
})

it('clips gradients to the clipping norm, and leaves shorter ones as they are', async () => {
  const start = initialParameters(buildModel('cnn-tiny', shapes10.manifest), 42)
  const moved = async (clipNorm: number) => {
    const { insights } = await run({
      workers: 1,
      algorithm: { id: 'local' },
      learningRate: 1,
      steps: 1,
      clipNorm,
    })
    const models = insights.find((insight) => insight.type === 'models')
    return Math.sqrt(
      start.reduce((sum, value, i) => sum + ((models?.own[i] ?? Number.NaN) - value) ** 2, 0),
    )
  }
  const free = await moved(0)
  expect(await moved(free / 2)).toBeCloseTo(free / 2, 5)
  expect(await moved(free * 2)).toBe(free)
})
