// @module-tag long

import { expect, it } from 'vitest'
import { parseRunConfig, type RunConfigInput, resolveConfig } from '../../engine/index.ts'
import { simd as backend, runCluster, smallNetwork } from '../worker/cluster.fixture.ts'
import { computeMeanVector, listDisagreements, measureDisagreement } from './disagreement.ts'

const small = {
  workers: 4,
  alpha: 0.05,
  steps: 40,
  batchSize: 16,
  trainImages: 2_000,
  testImages: 20,
  evaluateEvery: 0,
}
const run = (settings: RunConfigInput) => runCluster(parseRunConfig({ ...small, ...settings }))
const lastOf = async (settings: RunConfigInput) => (await run(settings)).summary.disagreement

it('sketches give the angle between the exact gradients, and the exact consensus distance', async () => {
  const gradients: Float32Array[][] = [[], [], [], []]
  const backendOf = (worker: number): typeof backend => ({
    ...backend,
    runner(model) {
      const runner = backend.runner(model)
      return {
        ...runner,
        gradient: (at, batch, into) =>
          runner
            .gradient(at, batch, into)
            .then(async () => void gradients[worker].push(await into.read())),
      }
    },
  })
  // The run ends inside a round, so its evaluation sees the models that were sketched.
  const config = parseRunConfig({
    ...small,
    steps: 15,
    weightDecay: 0,
    algorithm: { id: 'd-sum', beta: 0, localSteps: 4 },
  })
  const { disagreement, consensusDistance } = (await runCluster(config, [], { backendOf })).summary
  const means = gradients.map((own) => computeMeanVector(own.slice(-10)))
  const exact = measureDisagreement(
    means.map((gradient, rank) => ({ rank, gradient, model: gradient, direction: gradient })),
  )
  expect(Math.abs(Number(disagreement?.gradientAngle) - Number(exact.gradientAngle))).toBeLessThan(
    5,
  )
  expect(
    Math.abs(Number(disagreement?.sketchedDistance) / Number(consensusDistance) - 1),
  ).toBeLessThan(0.1)
  // Plain SGD steps along its gradient, whatever gossip does.
  expect(disagreement?.directionAngle).toBeCloseTo(Number(disagreement?.gradientAngle), 1)
})

it('tracking aligns the directions but not the gradients, also as a typed rule; all-reduce makes them equal', async () => {
  const [plain, tracked] = [
    await lastOf({ algorithm: { id: 'd-psgd' } }),
    await lastOf({ algorithm: { id: 'gt-dsgd' } }),
  ]
  for (const angle of [plain?.gradientAngle, plain?.directionAngle, tracked?.gradientAngle])
    expect(angle).toBeGreaterThan(90)
  expect(tracked?.directionAngle).toBeLessThan(Number(plain?.directionAngle) - 25)
  const typed = await lastOf({
    algorithm: { id: 'own-rule', rule: 'v = v + g - g_before\nx = mix(x - eta v)\nv = mix(v)' },
  })
  expect(typed?.directionAngle).toBeCloseTo(Number(tracked?.directionAngle), 0)
  const untracked = await lastOf({ algorithm: { id: 'own-rule', rule: 'x = mix(x - eta g)' } })
  expect(untracked?.directionAngle).toBeCloseTo(Number(plain?.directionAngle), 0)
  expect((await lastOf({ algorithm: { id: 'gmc' } }))?.directionAngle).toBeLessThan(0.5)
})

it.each<RunConfigInput>([
  { privacy: { id: 'dp' } },
  { privacy: { id: 'secure-aggregation' }, algorithm: { id: 'fedavg' } },
  { workers: 1 },
])('%j sends no sketches', async (settings) => {
  const { events } = await run({ ...settings, steps: 4 })
  expect(events.filter(({ type }) => type === 'sketch')).toEqual([])
})

it('leaves out a worker whose sketch is not finite', async () => {
  const events = (await run({ steps: 1 })).events.filter((event) => event.type === 'sketch')
  expect(
    listDisagreements([{ ...events[0], model: `${'/'.repeat(682)}8=` }, ...events.slice(1)]),
  ).toEqual(listDisagreements(events.slice(1)))
})

it('quick evaluations begin at step 0, end with all test images, and change nothing that is learned', async () => {
  const chosen = {
    recipe: 'cifar10-resnet20',
    dataset: 'shapes10',
    ...smallNetwork,
    ...small,
    steps: 16,
    testImages: 300,
    evaluateEvery: 10,
    calibrationImages: 64,
  }
  const [plain, quick] = [
    await runCluster(resolveConfig(chosen).config),
    await runCluster(resolveConfig({ ...chosen, quickEvaluations: true }).config),
  ]
  const tested = quick.events.flatMap((event) =>
    event.type === 'evaluation' && event.rank === 0
      ? `${event.step}: ${event.averagedExamples}`
      : [],
  )
  expect(tested).toEqual(['0: 200', '2: 200', '6: 200', '10: 200', '16: 300'])
  expect(quick.summary).toMatchObject({
    parametersSha256: plain.summary.parametersSha256,
    accuracy: plain.summary.accuracy,
    warnings: [],
  })
})
