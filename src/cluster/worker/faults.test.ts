// @module-tag long

import { describe, expect, it } from 'vitest'
import { computeMean, randomStream, resolveConfig } from '../../engine/index.ts'
import { decodeFrame, encodeFrame } from '../../p2p/wire/frame.ts'
import { evaluationEvent } from '../results/events.fixture.ts'
import { listEvaluationWarnings } from '../results/warnings.ts'
import { type Happening, runCluster, smallNetwork } from './cluster.fixture.ts'

const small = {
  dataset: 'shapes10',
  trainImages: 2_000,
  testImages: 300,
  batchSize: 8,
  steps: 200,
  evaluateEvery: 0,
  alpha: 0.1,
}
const configOf = (settings: object) => resolveConfig({ ...small, ...settings }).config
const accuracyOf = async (...run: Parameters<typeof runCluster>) =>
  100 * Number((await runCluster(...run)).summary.accuracy?.averaged)

const listBrokenInvariants = ({ warnings = [] }: { warnings?: string[] }) =>
  warnings.filter((text) => !text.startsWith('The workers changed'))

/** It learns nearly all shapes, so that chance moves its accuracy by less than a point. */
const wider = JSON.parse(smallNetwork.layers).map((layer: { out?: number }) =>
  layer.out ? { ...layer, out: 24 } : layer,
)

describe.each([
  [
    'cifar10-resnet20',
    { ...smallNetwork, layers: JSON.stringify(wider), calibrationImages: 128, batchSize: 16 },
  ],
  ['cifar10-vit', { model: 'cnn-tiny', whitening: true }],
])('the recipe %s with a small network', (recipe, network) => {
  const config = configOf({
    recipe,
    ...network,
    learningRate: 0.015,
    schedule: 'linear',
    steps: 300,
  })
  const random = randomStream(1, 'losses')
  const reloadAt = (stored: number, gone: number, worker = 1 + random.integer(3)): Happening[] => [
    { step: stored, what: 'store', worker },
    { step: gone, what: 'leave', worker },
    { step: gone + 3, what: 'join', worker },
  ]

  it('loses at most a point to two reloads, one of them with the state of step 0', async () => {
    const undisturbed = await accuracyOf(config)
    expect(undisturbed).toBeGreaterThan(90)
    const late = 20 + random.integer(200)
    const { summary } = await runCluster(config, [...reloadAt(0, 1), ...reloadAt(late - 15, late)])
    expect(summary.warnings).toEqual(
      [1, 4, late, late + 3].map(
        (step) => `The workers changed at step ${step}: something has happened`,
      ),
    )
    expect(100 * Number(summary.accuracy?.averaged)).toBeGreaterThanOrEqual(undisturbed - 1)
  })

  it('keeps its invariants and one shared state through reloads, departures and joins at random steps', async () => {
    for (let trial = 0; trial < 5; trial++) {
      const stepOf = () => (trial === 0 ? 0 : random.integer(12))
      const [stored, gone] = [stepOf(), stepOf()].sort((a, b) => a - b)
      const others: Happening[] = [
        { step: stepOf(), what: 'leave', worker: 2 },
        { step: stepOf(), what: 'join', worker: 4 },
      ]
      const happenings = [...reloadAt(stored, gone, 3), ...others].sort((a, b) => a.step - b.step)
      const { summary, states } = await runCluster(
        { ...config, steps: 16, batchSize: 4, trainImages: 400, testImages: 20 },
        happenings,
      )
      expect(listBrokenInvariants(summary), JSON.stringify(happenings)).toEqual([])
      for (const { modelState } of states)
        expect([...(modelState ?? [])]).toEqual(
          [...(states[0].modelState ?? [])].map((value) => expect.closeTo(value, 3)),
        )
    }
  })
})

describe.each(['gt-muon', 'gt-dsgd', 'gt-dsum', 'k-gt', 'momentum-tracking'])(
  '%s with lost messages',
  (algorithm) => {
    const lossy = {
      algorithm,
      model: 'logistic',
      learningRate: 0.001,
      steps: 40,
      testImages: 20,
      dropRate: 0.2,
    }
    it.each(['ring', 'star', 'exponential', 'one-peer-exponential', 'random-matching'])(
      'keeps the sum of its trackers on %s',
      async (topology) => {
        const { events } = await runCluster(configOf({ ...lossy, topology }))
        expect(events.findLast((event) => event.type === 'evaluation')?.trackerError).toBeLessThan(
          1e-3,
        )
      },
    )
  },
)

it('GT-Muon ends within 2 points with 5 % of its messages lost', async () => {
  // Chance moves a single run by more than a point.
  const lostPoints = []
  for (const seed of [42, 43, 44]) {
    const config = configOf({ algorithm: 'gt-muon', seed })
    lostPoints.push((await accuracyOf(config)) - (await accuracyOf({ ...config, dropRate: 0.05 })))
  }
  expect(computeMean(lostPoints)).toBeLessThanOrEqual(2)
})

it('a refused message leaves neither trackers nor public copies wrong', async () => {
  const warningsWith = async (isDeaf: boolean) => {
    let sent = 0
    const onFrame = (from: number, bytes: ArrayBuffer) => {
      const read = from === 1 && ++sent === 9 ? decodeFrame(bytes) : null
      if (!read?.ok || read.frame.type !== 'round') return undefined
      const spoiled = (size: number) =>
        ({ kind: 'dense', size, values: new Float32Array(size).fill(Number.NaN) }) as const
      return encodeFrame({
        ...read.frame,
        arrays: read.frame.arrays.map(({ kind, message }) => ({
          kind,
          message: spoiled(message.size),
        })),
      })
    }
    const { summary } = await runCluster(
      configOf({ algorithm: 'gt-muon', valueBits: 4, steps: 12 }),
      [],
      { onFrame, isDeaf },
    )
    expect(summary.refused).toEqual([{ sender: 1, reason: 'not-finite', count: 1 }])
    return listBrokenInvariants(summary)
  }
  expect(await warningsWith(true)).toEqual([
    expect.stringContaining('trackers'),
    expect.stringContaining('public copies'),
  ])
  expect(await warningsWith(false)).toEqual([])
})

it('names a worker that stays at chance, but only if the others learn', () => {
  const warningsAt = (...scores: number[]) =>
    listEvaluationWarnings(
      configOf({}),
      scores.map((balancedAccuracy, rank) =>
        evaluationEvent(rank, 200, { balancedAccuracy, classAccuracy: new Array(10).fill(0) }),
      ),
    )
  expect(warningsAt(0.4, 0.45, 0.42, 0.096)).toEqual([
    'The model of worker 3 stays at chance while the others learn.',
  ])
  expect(warningsAt(0.12, 0.15, 0.2, 0.096)).toEqual([])
})

it('DMSGD freezes the same statistics on all workers', async () => {
  const { states } = await runCluster(
    configOf({
      ...smallNetwork,
      algorithm: 'dmsgd',
      freezeBatchNorm: 0.5,
      steps: 8,
      testImages: 20,
    }),
  )
  for (const { modelState } of states) expect(modelState).toEqual(states[0].modelState)
})

it('a calibration leaves the local models of the baseline without exchange as they are', async () => {
  const config = configOf({
    ...smallNetwork,
    algorithm: 'local',
    steps: 20,
    trainImages: 400,
    testImages: 20,
  })
  const [plain, calibrated] = [
    await runCluster(config),
    await runCluster({ ...config, calibrationImages: 64 }),
  ]
  expect(calibrated.summary.workers.map(({ loss }) => loss)).toEqual(
    plain.summary.workers.map(({ loss }) => loss),
  )
})

it('a drop rate loses no answer of a server', async () => {
  const config = configOf({ steps: 4, trainImages: 200, whitening: true, dropRate: 0.9 })
  const [gathered, served] = [
    await runCluster(config),
    await runCluster({ ...config, aggregation: 'server' }),
  ]
  expect(served.summary.parametersSha256).toBe(gathered.summary.parametersSha256)
})

it('DPA’s personal tensors learn, because they do not get the large rate of its shared ones', async () => {
  const { summary } = await runCluster(configOf({ algorithm: 'dpa', personal: 'fedper' }))
  expect(summary.personalizedAccuracy?.mean).toBeGreaterThan(0.9)
})
