// @module-tag long

import { beforeAll, expect, it } from 'vitest'
import {
  type Backend,
  type Batch,
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  type Vector,
} from '../../engine/index.ts'
import { simulate } from './simulation.ts'

/* Some clients go astray: their gradients grow from step to step, or are no numbers at all. */

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/**
 * Changes the gradients of batches that begin with an image of this class, as those of a client
 * that goes astray.
 */
const ASTRAY = 3
function withAstray(change: (gradient: Vector) => void): Backend {
  return {
    ...backend,
    runner(model) {
      const runner = backend.runner(model)
      let isAstray = false
      return Object.create(runner, {
        gradient: {
          value: async (at: Vector, batch: Batch, into: Vector) => {
            await runner.gradient(at, batch, into)
            isAstray = batch.labels[0] === ASTRAY
            if (isAstray) change(into)
          },
        },
        loss: { value: async () => (isAstray ? Number.NaN : runner.loss()) },
      })
    },
  }
}

const growing = (): Backend => {
  let length = 1
  return withAstray((gradient) => {
    length *= 30
    gradient.scale(length)
  })
}

async function train(on: Backend, input: RunConfigInput) {
  const many = {
    clients: 20,
    clientsPerRound: 10,
    rounds: 4,
    trainImages: 300,
    partition: 'iid',
    algorithm: { id: 'fedavg' },
  } as const
  const same = {
    batchSize: 15,
    testImages: 100,
    evaluateEvery: 0,
    augment: false,
    weightDecay: 0,
    model: 'cnn-tiny',
    workers: 1,
  } as const
  const events: MetricEvent[] = []
  const { summary } = await simulate({
    run: 'astray',
    config: parseRunConfig({ ...many, ...same, learningRate: 0.1, ...input }),
    backend: on,
    onEvent: (event) => events.push(event),
  })
  return {
    ...summary,
    losses: events.flatMap((event) => (event.type === 'step' ? [event.loss] : [])),
  }
}

it('a client whose steps grow without limit ends a run, but not if clients are clipped', async () => {
  const long = { rounds: 30, learningRate: 0.3 }
  await expect(train(growing(), long)).rejects.toThrow(
    /training diverged; .* or clip gradients or clients$/,
  )
  const { accuracy, losses } = await train(growing(), { ...long, clientClipNorm: 1 })
  expect(accuracy?.averaged).toBeGreaterThan(0.3)
  expect(losses.every(Number.isFinite)).toBe(true)
})

it.each(['scaffold', 'fednova', 'feddyn', 'fedadam'])('the same holds with %s', async (id) => {
  await expect(train(growing(), { algorithm: { id }, rounds: 20 })).rejects.toThrow(
    'training diverged',
  )
  const { loss } = await train(growing(), { algorithm: { id }, clientClipNorm: 1 })
  expect(loss?.averaged).toBeLessThan(4)
})

const noise = { id: 'dp', dpClipNorm: 1, noiseMultiplier: 0.1 } as const
const alone: RunConfigInput = {
  clients: 0,
  rounds: 0,
  steps: 12,
  algorithm: { id: 'dmsgd' },
  workers: 2,
}

it.each<[string, RunConfigInput]>([
  ['a clipped client', { clientClipNorm: 1 }],
  ['one that is the only client of a worker', { clientClipNorm: 1, workers: 10 }],
  ['a client that noise hides', { privacy: noise, repeatableNoise: true }],
  ['an image that noise hides', { ...alone, privacy: noise, repeatableNoise: true }],
])('%s counts as a zero update if it is not finite', async (_, input) => {
  const [one, other] = [
    await train(
      withAstray((gradient) => gradient.scale(Number.NaN)),
      input,
    ),
    await train(
      withAstray((gradient) => gradient.zero()),
      input,
    ),
  ]
  expect(one.parametersSha256).toBe(other.parametersSha256)
  expect(one.parametersSha256).not.toBe((await train(backend, input)).parametersSha256)
})

it('sends no numbers that noise does not hide, whatever the settings allow', async () => {
  const config = parseRunConfig({
    clients: 4,
    clientsPerRound: 2,
    rounds: 1,
    workers: 1,
    trainImages: 40,
    testImages: 10,
    algorithm: { id: 'fednova' },
  })
  const hidden = parseRunConfig({
    ...config,
    algorithm: { id: 'fedavg' },
    privacy: { id: 'dp' },
  })
  const options = { run: 'r', backend }
  await expect(
    simulate({ ...options, config: { ...config, privacy: hidden.privacy } }),
  ).rejects.toThrow(/fednova sends numbers that noise does not hide/)
})
