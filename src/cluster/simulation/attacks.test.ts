import { expect, it } from 'vitest'
import { decodeMessage } from '../../engine/base/message.ts'
import {
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { averageVectors } from '../../engine/trainer/vector-rounds.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { simulateWithEvents } from '../results/events.fixture.ts'
import { WorkerExchange } from '../worker/worker-exchange.ts'
import { simulate } from './simulation.ts'

const backend = await openBackend(await chooseBackend('simd'))

const runWith = (config: RunConfigInput) =>
  simulateWithEvents(simulate, {
    run: 'attack',
    config: parseRunConfig({
      workers: 4,
      trainImages: 80,
      testImages: 20,
      steps: 10,
      batchSize: 2,
      augment: false,
      ...config,
    }),
    backend,
  })

it('a worker that sends NaN stops nobody, and its neighbors report it, but not at every step', async () => {
  const { summary, events } = await runWith({
    attack: 'nan',
    algorithm: { id: 'gt-dsum', localSteps: 1 },
  })
  expect(summary.status).toBe('finished')
  expect(summary.refused).toEqual([{ sender: 3, reason: 'not-finite', count: 10 }])
  const refusals = events.flatMap((event) =>
    event.type === 'refused' ? [[event.rank, event.step, event.count]] : [],
  )
  expect(refusals.sort()).toEqual([
    [0, 0, 1],
    [0, 9, 10],
    [2, 0, 1],
    [2, 9, 10],
  ])
  const honest = events
    .filter((event) => event.type === 'evaluation' && event.rank < 3)
    .map((event) => 'accuracy' in event && event.accuracy)
  expect(summary.accuracy?.worst).toBe(Math.min(...honest.map(Number)))
})

function connectWorkers(input: RunConfigInput): WorkerExchange[] {
  const config = parseRunConfig(input)
  const members = Array.from({ length: config.workers }, (_, i) => `worker ${i}`)
  const network = createMemoryNetwork(members)
  return members.map((self, worker) => {
    const place = {
      run: 'attacks',
      self,
      roster: { number: 1, members },
      transport: network.transport(self),
    }
    return new WorkerExchange({ ...place, config, worker, stepsDone: () => 0, onEvent: () => {} })
  })
}

it.each([
  { attack: 'times-1000', privacy: 'secure-aggregation', mean: (1 + 2 + 3 * 1_000) / 6 },
  { attack: 'sign-flip', privacy: 'secure-aggregation', mean: 0 },
  { attack: 'sign-flip', privacy: 'none', mean: 0 },
  { attack: 'zeros', privacy: 'none', mean: 0.5 },
] as const)(
  'with $attack and the protection $privacy, the attacker’s weight and scalars stay honest',
  async ({ attack, privacy, mean }) => {
    const algorithm = { id: 'fedavg' }
    const exchanges = connectWorkers({ workers: 3, algorithm, attack, privacy: { id: privacy } })
    // Every model is 1, and the workers have the weights 1, 2 and 3.
    const results = await Promise.all(
      exchanges.map(async (exchange, rank) => {
        const weight = rank + 1
        const scalars = Float32Array.of(5)
        const message = { kind: 'dense', size: 1, values: Float32Array.of(weight) } as const
        const parts = [{ kind: 'model', message } as const]
        const [model] = await averageVectors(exchange, parts, { weight, scalars })
        return [decodeMessage(model)[0], scalars[0]]
      }),
    )
    expect(results).toEqual(Array(3).fill([expect.closeTo(mean, 3), expect.closeTo(5, 5)]))
  },
)

it('refuses the attack nan with secure aggregation, which would send zeros', () => {
  expect(() =>
    connectWorkers({ algorithm: { id: 'fedavg' }, attack: 'nan', secureAggregation: true }),
  ).toThrow('allowed with secure aggregation: all but nan')
})

/** Averages or mixes one number of each worker, as a run with these settings does. */
async function combined(
  input: RunConfigInput,
  numbers: number[],
  round: 'average' | 'mix',
): Promise<number[]> {
  const exchanges = connectWorkers({ workers: numbers.length, ...input })
  const arrays = numbers.map((number) => [
    { kind: 'model' as const, values: Float32Array.of(number) },
  ])
  await Promise.all(
    exchanges.map(async (exchange, i) =>
      round === 'mix' ? (await exchange.beginMix(arrays[i]))() : exchange.average(arrays[i]),
    ),
  )
  return arrays.map(([{ values }]) => values[0])
}

it('robust aggregation leaves out as many vectors as there are attackers', async () => {
  const numbers = [1, 1, 1, 1, 3, 90, 90]
  const fedavg = { algorithm: { id: 'fedavg' }, attackers: 2 }
  expect(
    await combined({ ...fedavg, robustAggregation: 'trimmed-mean' }, numbers, 'average'),
  ).toEqual(numbers.map(() => expect.closeTo(5 / 3, 5)))
  expect(
    await combined({ ...fedavg, robustAggregation: 'multi-krum' }, numbers, 'average'),
  ).toEqual(numbers.map(() => expect.closeTo(7 / 5, 5)))
  // Each of nine workers combines five vectors. Those that hear worker 8 leave its vector out.
  const torus = {
    algorithm: { id: 'd-psgd' },
    topology: 'torus',
    robustAggregation: 'multi-krum',
  } as const
  expect(await combined(torus, [1, 1, 1, 1, 1, 1, 1, 1, 90], 'mix')).toEqual([
    1, 1, 1, 1, 1, 1, 1, 1, 1,
  ])
})
