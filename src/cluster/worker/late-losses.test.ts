import { beforeAll, expect, it } from 'vitest'
import {
  type Backend,
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { createSimulation, saveAllWorkers, simulate } from '../simulation/simulation.ts'

const STEPS_AHEAD = 3
/** Turns of the event loop that a loss takes to arrive: more than a step takes. */
const LATE_TURNS = 100

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

/** Delivers losses late, as a GPU does. `count` follows how many have not arrived yet. */
function withLateLosses(count: (change: 1 | -1) => void): Backend {
  return {
    ...backend,
    runner(model) {
      const runner = backend.runner(model)
      return {
        ...runner,
        stepsAhead: STEPS_AHEAD,
        async loss() {
          count(1)
          const loss = await runner.loss()
          for (let turn = 0; turn < LATE_TURNS; turn++)
            await new Promise((resolve) => setImmediate(resolve))
          count(-1)
          return loss
        },
      }
    },
  }
}

/** Runs two workers that exchange models every `localSteps` steps. */
async function run(on: Backend, localSteps: number, more: RunConfigInput = {}) {
  const events: MetricEvent[] = []
  const common = {
    model: 'cnn-tiny',
    workers: 2,
    topology: 'ring',
    trainImages: 40,
    testImages: 10,
    batchSize: 2,
    steps: 14,
  } as const
  const config = parseRunConfig({
    ...common,
    algorithm: { id: 'fedavg', localSteps },
    evaluateEvery: 7,
    ...more,
  })
  const done = simulate({
    run: 'late',
    config,
    backend: on,
    onEvent: (event) => events.push(event),
  })
  return { events, done }
}

it('a worker gives a GPU several steps ahead, and tells and computes the same', async () => {
  let [late, most] = [0, 0]
  const outcomeOf = async (on: Backend) => {
    const { events, done } = await run(on, 5)
    await done
    return [0, 1].map((worker) =>
      events.flatMap((event) => {
        if (event.type === 'finished' && event.rank === worker) return [event.parametersSha256]
        return event.type === 'step' && event.rank === worker
          ? [`${event.step}: ${event.loss}, ${event.payloadBytes} bytes sent`]
          : []
      }),
    )
  }
  const expected = await outcomeOf(backend)
  expect(expected[0]).toHaveLength(15)
  const outcome = await outcomeOf(
    withLateLosses((change) => {
      late += change
      most = Math.max(most, late)
    }),
  )
  expect(outcome).toEqual(expected)
  expect(late).toBe(0)
  expect(most).toBe(2 * (STEPS_AHEAD + 1))
})

it('a model that has diverged is not sent, though its loss comes late', async () => {
  const { events, done } = await run(
    withLateLosses(() => {}),
    30,
    { steps: 60, learningRate: 100, weightDecay: 1, evaluateEvery: 0 },
  )
  await expect(done).rejects.toThrow(/at step [12]?\d: training diverged/)
  expect(
    events
      .flatMap((event) => (event.type === 'step' ? [event.payloadBytes] : []))
      .every((bytes) => bytes === 0),
  ).toBe(true)
})

/** Trains workers whose first parameter, which belongs to the first layer, is NaN. */
async function trainBroken(input: RunConfigInput): Promise<MetricEvent[]> {
  const events: MetricEvent[] = []
  const small = { workers: 2, trainImages: 40, testImages: 10, batchSize: 2, steps: 3 }
  const options = { run: 'broken', config: parseRunConfig({ ...small, ...input }), backend }
  const sound = await createSimulation(options)
  const saved = await saveAllWorkers(sound)
  sound.dispose()
  for (const worker of saved) worker.algorithm.vectors.model[0] = Number.NaN
  const broken = await createSimulation({
    ...options,
    saved,
    onEvent: (event) => events.push(event),
  })
  try {
    await expect(broken.run()).rejects.toThrow(
      /^the (model|loss) of worker \d .* at step \d+: training diverged; take a smaller learning rate/,
    )
  } finally {
    broken.dispose()
  }
  return events
}

it.each(['cnn-tiny', 'cnn', 'resnet20-gn', 'resnet20-bn'] as const)(
  'a NaN in the first layer of %s ends the run before anything is sent, although a ReLU turns it into 0',
  async (model) => {
    expect(await trainBroken({ model, algorithm: { id: 'd-psgd' }, steps: 1 })).toEqual([])
  },
)

it('a broken model that is never sent is found at the next evaluation, or after 100 steps', async () => {
  const lastStep = (events: MetricEvent[]) =>
    Math.max(...events.flatMap((event) => (event.type === 'step' ? [event.step] : [])))
  expect(
    lastStep(await trainBroken({ algorithm: { id: 'local' }, steps: 50, evaluateEvery: 5 })),
  ).toBe(5)
  expect(
    lastStep(await trainBroken({ algorithm: { id: 'gmc' }, steps: 150, evaluateEvery: 0 })),
  ).toBeLessThanOrEqual(100)
})
