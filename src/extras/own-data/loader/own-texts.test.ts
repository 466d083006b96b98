import { beforeAll, expect, it } from 'vitest'
import { simulate } from '../../../cluster/index.ts'
import { simulateWithEvents } from '../../../cluster/results/events.fixture.ts'
import {
  type Backend,
  chooseBackend,
  type Examples,
  type Insight,
  openBackend,
  PASSAGE_BYTES,
  parseRunConfig,
  randomStream,
  splitIntoPassages,
} from '../../../engine/index.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { splitExamples } from '../pipeline/split.ts'
import { ownDataSource } from './index.ts'

const config = parseRunConfig({
  dataset: 'own-texts',
  workers: 3,
  batchSize: 4,
  steps: 25,
  evaluateEvery: 0,
  algorithm: { id: 'diloco', localSteps: 5 },
  optimizer: { id: 'adamw' },
  learningRate: 0.003,
  weightDecay: 0,
  backend: 'simd',
})

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** Returns this many passages that say one word over and over. */
function textOf(word: string, passages: number): Examples {
  const cut = splitIntoPassages(word.repeat(PASSAGE_BYTES * passages))
  return { images: cut.slice(0, PASSAGE_BYTES * passages), labels: new Uint8Array(passages) }
}

async function train(brought: (Examples | null)[]) {
  const insights: Insight[] = []
  const options = {
    run: 'own-texts',
    config,
    backend,
    dataAccess: { sources: [ownDataSource] },
    userExamples: brought,
    onInsight: (insight: Insight) => void insights.push(insight),
  }
  return { ...(await simulateWithEvents(simulate, options)), insights }
}

it('workers with much and little text learn from all texts, and are tested on held-out passages', {
  tags: 'long',
}, async () => {
  const { summary, events, insights } = await train([
    textOf('yes ', 10),
    textOf('no ', 60),
    textOf('maybe ', 20),
  ])
  expect(summary.config.model).toBe('gpt-tiny')
  const evaluations = events.filter((event) => event.type === 'evaluation')
  expect(evaluations).toHaveLength(3)
  for (const { averagedLoss, averagedAccuracy } of evaluations) {
    expect(averagedLoss).toBeLessThan(1.5)
    expect(averagedAccuracy).toBeGreaterThan(0.5)
  }
  // Nothing that pages record of the run has any text.
  const shown = insights.filter((insight) => insight.type === 'pictures')
  expect(shown.flatMap(({ strip, own }) => [strip.images.length, own.images.length])).toEqual([
    0, 0, 0, 0, 0, 0,
  ])
})

it('holds out only as many passages of a long text as are evaluated', () => {
  const text = textOf('long ', 1_000)
  const random = randomStream(1, 'text')
  const { shard, test } = splitExamples(
    { ...text, images: text.images.map(() => 97 + random.integer(26)) },
    parseRunConfig({ ...config, testImages: 60 }),
    0,
  )
  // Each of the three workers is expected to hold out 20, with a standard deviation of 4.4.
  expect(Math.abs(test.labels.length - 20)).toBeLessThan(10)
  expect(shard.labels.length + test.labels.length).toBe(1_000)
})

it('says what is missing', async () => {
  const enough = textOf('yes ', 10)
  await expect(train([enough, null, enough])).rejects.toThrow(
    'there are no passages to learn from; each worker needs at least 5 of its own',
  )
  await expect(train([enough, textOf('no ', 4), enough])).rejects.toThrow(
    'there are 4 passages to learn from',
  )
  expect(
    () =>
      partitionExamples(
        { parts: [textOf('yes ', 14)], areShards: false },
        { ...config, partition: 'iid' },
      ).shards,
  ).toThrow(
    '14 passages are too few for 3 workers, of which each needs 5. Add passages, or take fewer workers',
  )
})

it('simulated workers share the texts of one tab', () => {
  const dealt = partitionExamples(
    { parts: [textOf('yes ', 100)], areShards: false },
    { ...config, partition: 'iid' },
  ).shards
  expect(dealt.map(({ labels }) => labels.length)).toEqual([33, 33, 33])
})
