import { expect, it } from 'vitest'
import { parseRunConfig } from '../../engine/index.ts'
import { buildAveragedCurve, withClientBytes } from './curve.ts'
import { evaluationEvent, stepEvent } from './events.fixture.ts'
import { computeRunResult } from './result.ts'

const config = parseRunConfig({})

it('has a point for each evaluation of the averaged model, with what all workers had sent, also one that is lost', () => {
  const untested = { averagedAccuracy: null, averagedLoss: null, consensusDistance: null }
  const reports = [
    ...[0, 1].map((rank) => evaluationEvent(rank, 20, { ...untested })),
    ...[0, 1, 2].map((rank) => evaluationEvent(rank, 10, { seconds: 5 + rank, framingBytes: 3 })),
    evaluationEvent(0, 30),
  ]
  const tested = { accuracy: 0.6, loss: 0.9, consensusDistance: 0.25 }
  const curve = buildAveragedCurve(reports, [stepEvent(2, 14)])
  expect(curve).toEqual([
    { step: 10, epoch: 1, ...tested, sentBytes: 30e6 + 9, seconds: 7 },
    { step: 30, epoch: 3, ...tested, sentBytes: 30e6 + 20e6 + 14e6, seconds: 15 },
  ])
  expect(withClientBytes(curve, 600, 60).map(({ sentBytes }) => sentBytes)).toEqual([100, 300])
})

it('keeps the last point of a curve that is too long', () => {
  const reports = Array.from({ length: 10 }, (_, i) => evaluationEvent(0, i + 1))
  expect(buildAveragedCurve(reports, [], 4).map(({ step }) => step)).toEqual([1, 4, 7, 10])
  expect(buildAveragedCurve([])).toEqual([])
})

it('has the result of the last evaluation, however many there were', { tags: 'long' }, () => {
  const reports = Array.from({ length: 200_000 }, (_, i) =>
    evaluationEvent(i % 2, 1 + Math.floor(i / 2), { accuracy: i % 2 ? 0.4 : 0.6 }),
  )
  expect(computeRunResult(config, reports)).toMatchObject({
    step: 100_000,
    accuracy: { mean: 0.5, worst: 0.4 },
  })
  expect(computeRunResult(config, [])).toBeNull()
})
