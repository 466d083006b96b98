/*
 * Differential privacy on own data, tested with neighboring data sets. The workers get gradients of
 * zero and noise from a fixed seed, so whatever still differs between two runs comes from the
 * examples in a way that epsilon does not cover.
 */

import { beforeAll, describe, expect, it, vi } from 'vitest'
import { toModelWithProvenance, writeSafetensors } from '../../../cluster/index.ts'
import { simd } from '../../../cluster/worker/cluster.fixture.ts'
import { createRunWorker } from '../../../cluster/worker/run-worker.ts'
import {
  type Backend,
  buildTableRecipe,
  computePrivacyBudget,
  type Examples,
  type MetricEvent,
  PASSAGE_BYTES,
  parseRunConfig,
  type RunConfig,
  randomStream,
  readPastConfig,
  toSharedEvent,
} from '../../../engine/index.ts'
import { createMemoryNetwork } from '../../../p2p/index.ts'
import { computeExamplesFingerprint } from '../pipeline/fingerprint.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { splitExamples } from '../pipeline/split.ts'
import { agreeOnLayoutLocally } from '../pipeline/table-source.ts'
import { encodeTable } from '../tables/encode.ts'
import { generateFlats } from '../tables/tables.fixture.ts'
import { openOwnData } from './loader.ts'

const withoutGradients: Backend = {
  ...simd,
  runner(model) {
    const runner = simd.runner(model)
    return {
      ...runner,
      async gradient(parameters, batch, gradient) {
        await runner.gradient(parameters, batch, gradient)
        gradient.zero()
      },
    }
  },
}

const common = {
  workers: 2,
  steps: 6,
  evaluateEvery: 6,
  trainImages: 64,
  batchSize: 1,
  algorithm: { id: 'fedavg', localSteps: 3 },
  privacy: { id: 'dp' },
} as const

/** Returns 40 examples of random bytes, which are divided among the first classes. */
function drawExamples(bytesPerExample: number, classes: number): Examples {
  const random = randomStream(1, 'batches')
  return {
    images: Uint8Array.from({ length: 40 * bytesPerExample }, () => random.integer(60)),
    labels: Uint8Array.from({ length: 40 }, (_, i) => i % classes),
  }
}

/** Returns the examples and one more, all of whose bytes have the same value. */
const addExample = ({ images, labels }: Examples, byte: number, label: number): Examples => ({
  images: Uint8Array.from([...images, ...new Array(images.length / labels.length).fill(byte)]),
  labels: Uint8Array.of(...labels, label),
})

const imageSettings = { dataset: 'own', classNames: ['a', 'b', 'rare'], model: 'logistic' } as const
const imageConfig = parseRunConfig({ ...common, ...imageSettings })
const images = drawExamples(32 * 32 * 3, 2)
const passages = drawExamples(PASSAGE_BYTES, 1)
const flats = generateFlats('Ada', 40, 1)
const { layout } = agreeOnLayoutLocally([flats], { label: 'dear', ignored: ['rent'] })
const tableConfig = parseRunConfig({
  ...buildTableRecipe(layout, 2),
  ...common,
  optimizer: { id: 'sgd' },
})
const { fingerprints, ...rows } = encodeTable(flats, layout)

const withoutTimes = (event: MetricEvent) =>
  Object.entries(event).filter(([name]) => !/Ms$|[sS]econds?$|^waitedFor$/.test(name))

/** Trains workers as tabs do, of which the first has `examples`. */
async function train(config: RunConfig, examples: Examples, otherExamples: Examples) {
  const secretNoise = vi
    .spyOn(crypto, 'getRandomValues')
    .mockImplementation((array) => Object.assign(array, array.map(randomStream(1, 'noise').bits)))
  const members = Array.from({ length: config.workers }, (_, rank) => String(rank))
  const network = createMemoryNetwork(members)
  const userExamples = members.map((_, rank) => (rank === 0 ? examples : otherExamples))
  const { load } = openOwnData({ config, backend: simd, userExamples }, {})
  const frames: string[][] = members.map(() => [])
  const events: MetricEvent[][] = members.map(() => [])
  let weights: Float32Array = new Float32Array()
  const workers = await Promise.all(
    members.map((self, rank) => {
      const link = network.transport(self)
      return createRunWorker({
        run: 'neighbors',
        config,
        self,
        roster: { number: 1, members },
        transport: {
          onMessage: (handler) => link.onMessage(handler),
          send(to, frame) {
            frames[rank].push(Buffer.from(frame).toString('base64'))
            return link.send(to, frame)
          },
        },
        load,
        backend: withoutGradients,
        renewRoster: () => {},
        onEvent: (event) => events[rank].push(event),
        onInsight(insight) {
          if (insight.type === 'models') weights = insight.averaged
        },
      })
    }),
  )
  await Promise.all(workers.map((worker) => worker.run()))
  secretNoise.mockRestore()
  for (const worker of workers) worker.dispose()
  const sharedEvents = events.flat().flatMap((event) => toSharedEvent(config, event) ?? [])
  const budget = computePrivacyBudget(config, false, sharedEvents)
  const { provenance } = partitionExamples({ parts: userExamples, areShards: true }, config)
  return {
    ownEvents: events[0],
    frames,
    facts: workers.map(({ facts }) => facts),
    sharedEvents: sharedEvents.map(withoutTimes),
    modelFile: Buffer.from(
      writeSafetensors(toModelWithProvenance(config, weights, budget, provenance)),
    ).toString('base64'),
  }
}

describe.each([
  ['an extreme image', imageConfig, images, addExample(images, 255, 0)],
  ['an image of a rare class', imageConfig, images, addExample(images, 30, 2)],
  [
    'an odd passage',
    parseRunConfig({ ...common, dataset: 'own-texts', testImages: 10 }),
    passages,
    addExample(passages, 61, 0),
  ],
  ['an extreme row', tableConfig, rows, addExample(rows, 255, 1)],
])('%s', (_, config, examples, neighbor) => {
  let runs: Awaited<ReturnType<typeof train>>[]
  beforeAll(async () => {
    runs = [await train(config, examples, examples), await train(config, neighbor, examples)]
  }, 60_000)

  it.each(['frames', 'facts', 'sharedEvents', 'modelFile'] as const)(
    'leaves no trace in %s',
    (part) => {
      const [without, withIt] = runs.map((run) => JSON.stringify(run[part]))
      // A diff of whole models would be too long to print.
      expect(without === withIt).toBe(true)
      expect(without.length).toBeGreaterThan(100)
    },
  )

  it('is tested in its own tab', () => {
    const evaluation = runs[1].ownEvents.findLast((event) => event.type === 'evaluation')
    expect(evaluation).toMatchObject({
      // A tab cannot test its local model on the examples of the others.
      accuracy: Number.NaN,
      averagedTestedBy: 0,
      averagedAccuracy: expect.any(Number),
      averagedExamples: expect.any(Number),
    })
  })
})

it('with secure aggregation, no worker says how many examples a class has', async () => {
  const config = parseRunConfig({
    ...common,
    ...imageSettings,
    workers: 3,
    privacy: { id: 'secure-aggregation' },
  })
  const { facts, sharedEvents } = await train(config, images, images)
  expect(facts.map(({ shards }) => shards)).toEqual([[], [], []])
  expect(JSON.stringify(sharedEvents)).toContain('parametersSha256')
  expect(JSON.stringify(sharedEvents)).not.toContain('effectiveClasses')
})

it('a shard that is smaller than a batch does not show its exact size in the noise', async () => {
  const config = { ...imageConfig, batchSize: 40, trainImages: 80, steps: 3 }
  const without = await train(config, images, images)
  const withIt = await train(config, addExample(images, 255, 0), images)
  expect(without.modelFile === withIt.modelFile).toBe(true)
})

it('only the checkpoint of an earlier release keeps its split by class', async () => {
  const config = readPastConfig({ ...imageConfig, version: 10 })
  const { load } = openOwnData({ config, backend: simd, userExamples: [images] }, {})
  const expectedIdentity = { count: 40, fingerprint: computeExamplesFingerprint(images) }
  const continued = await load({ config, worker: 0, expectedIdentity })
  const { test } = splitExamples(images, { ...config, privacy: { id: 'none' } }, 0)
  expect(continued.test.labels).toEqual(test.labels)
  expect(Buffer.compare(continued.test.images, test.images)).toBe(0)
})
