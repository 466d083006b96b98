// @module-tag long

import { expect, it } from 'vitest'
import {
  chooseBackend,
  openBackend,
  parseRunConfig,
  resolveConfig,
  sum,
} from '../../engine/index.ts'
import { simulate } from '../simulation/simulation.ts'
import {
  type DevicePace,
  estimateStartUpSeconds,
  estimateTrainingSeconds,
  isPacedByWebRtc,
} from './duration.ts'
import { countCalibratedExamples, countEvaluationBytes } from './run-work.ts'

const { config: shortRun } = resolveConfig({ recipe: 'cifar10-resnet20', epochs: 0.7 })
const cpuPace: DevicePace = {
  speed: { secondsPerImage: 0.004, secondsPerUpdate: 0.004, isOnGpu: false, cpuSlowdown: 1 },
  threads: 2,
  exchangeSecondsPerStep: 0.11,
  isSimulated: false,
}
const gpuPace: DevicePace = {
  ...cpuPace,
  speed: { ...cpuPace.speed, secondsPerImage: 0.0003, isOnGpu: true },
}

it.each([true, false])(
  'counts the bytes that evaluations really send; quick: %s',
  async (quickEvaluations) => {
    const config = parseRunConfig({
      model: 'cnn',
      workers: 4,
      steps: 8,
      batchSize: 1,
      trainImages: 200,
      testImages: 10,
      evaluateEvery: 2,
      evaluateAveraged: 'always',
      algorithm: { id: 'd-sum', localSteps: 1 },
      quickEvaluations,
    })
    const backend = await openBackend(await chooseBackend('simd'))
    const { summary } = await simulate({ run: 'counted', config, backend, links: {} })
    const controlBytes = sum(summary.workers.map(({ sentBytes }) => sentBytes.control))
    expect(countEvaluationBytes(config) / controlBytes).toBeCloseTo(1, 1)
  },
)

it('counts a calibration at the freeze, and one for each of the eight evaluations before it', () => {
  expect(countCalibratedExamples(shortRun)).toBe(512 + 8 * 48)
})

it('expects a fast GPU to wait for WebRTC, and a CPU not', () => {
  expect(isPacedByWebRtc(shortRun, gpuPace)).toBe(true)
  expect(isPacedByWebRtc(shortRun, cpuPace)).toBe(false)
})

it('expects a slow CPU to delay the start and the steps, also beside a GPU', () => {
  const slowPace = { ...gpuPace, speed: { ...gpuPace.speed, cpuSlowdown: 3 } }
  expect(estimateStartUpSeconds(4, slowPace)).toBe(3 * estimateStartUpSeconds(4, gpuPace))
  expect(estimateTrainingSeconds(shortRun, slowPace)).toBeGreaterThan(
    1.2 * estimateTrainingSeconds(shortRun, gpuPace),
  )
})
