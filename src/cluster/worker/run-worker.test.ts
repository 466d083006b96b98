import { beforeAll, describe, expect, it } from 'vitest'
import {
  type AlgorithmConfig,
  type Backend,
  chooseBackend,
  isTimeVarying,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  topologyNames,
  type WorkerState,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { createRunWorker } from './run-worker.ts'
import type { RunWorker, RunWorkerOptions } from './types.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

const ids = ['a', 'b', 'c', 'd']
const survivors = ['a', 'b', 'd']

/**
 * Runs four workers, of which `c` vanishes after `afterSteps` steps. The others learn of it one
 * after the other.
 */
async function runLosingC(input: RunConfigInput, afterSteps: number) {
  const config = parseRunConfig({
    workers: 4,
    trainImages: 200,
    testImages: 10,
    steps: 12,
    batchSize: 4,
    evaluateEvery: 4,
    ...input,
  })
  const network = createMemoryNetwork(ids)
  const events: { of: string; event: MetricEvent }[] = []
  const members = new Map<string, RunWorker>()
  const lose = () => {
    network.disconnect('c')
    members.get('c')?.stop()
    survivors.forEach((id, i) => {
      setTimeout(
        () => members.get(id)?.changeRoster({ number: 2, members: survivors }, 'c is gone'),
        30 * i,
      )
    })
  }
  for (const self of ids) {
    const member = await createRunWorker({
      run: 'loss',
      config,
      self,
      roster: { number: 1, members: ids },
      transport: network.transport(self),
      load: createDatasetLoader(),
      backend,
      renewRoster: () => {},
      onEvent(event) {
        events.push({ of: self, event })
        if (self === 'c' && event.type === 'step' && event.step === afterSteps) lose()
      },
    })
    members.set(self, member)
  }
  const finished = await Promise.all(ids.map((id) => members.get(id)?.run()))
  for (const member of members.values()) member.dispose()
  return { finished, events }
}

it('tells by checksums whether two places work out the same run', async () => {
  const checksumsOf = async (self: string, input: RunConfigInput) => {
    const member = await createRunWorker({
      run: 'checksums',
      config: parseRunConfig({ trainImages: 200, testImages: 40, batchSize: 4, ...input }),
      self,
      roster: { number: 1, members: ids },
      transport: createMemoryNetwork(ids).transport(self),
      load: createDatasetLoader(),
      backend,
      renewRoster: () => {},
      onEvent: () => {},
    })
    member.dispose()
    return member.facts.checksums
  }
  const first = await checksumsOf('a', {})
  expect(await checksumsOf('d', {})).toEqual(first)
  const lessSkewed = await checksumsOf('a', { alpha: 1 })
  expect(lessSkewed.shards).not.toBe(first.shards)
  expect(lessSkewed.weights).toBe(first.weights)
  expect((await checksumsOf('a', { seed: 1 })).weights).not.toBe(first.weights)
})

describe('a run that loses a member', () => {
  it.each(['d-sum', 'gossip-msgd', 'd-psgd', 'dmsgd'] as const)(
    '%s goes on among the rest, and all agree in the end',
    { tags: 'long' },
    async (id) => {
      const { finished, events } = await runLosingC({ algorithm: { id }, topology: 'ring' }, 5)
      expect(finished).toEqual([true, true, false, true])
      const of = <T extends MetricEvent['type']>(type: T) =>
        events
          .map(({ event }) => event)
          .filter((event): event is Extract<MetricEvent, { type: T }> => event.type === type)
      const last = of('finished')
      expect(last.map((event) => event.steps)).toEqual([12, 12, 12])
      expect(new Set(last.map((event) => event.parametersSha256)).size).toBe(1)
      const evaluations = of('evaluation').filter((event) => event.step === 12)
      expect(evaluations.map((event) => event.rank).sort()).toEqual([0, 1, 3])
      if (id === 'dmsgd')
        for (const event of evaluations) expect(event.consensusDistance).toBeLessThan(1e-5)
      expect(of('view').map((event) => [event.members, event.message])).toEqual(
        survivors.map(() => [3, 'c is gone']),
      )
    },
  )

  it.each(topologyNames.filter(isTimeVarying))(
    'goes on with the rest on %s',
    { tags: 'long' },
    async (topology) => {
      const { finished, events } = await runLosingC({ algorithm: { id: 'choco-sgd' }, topology }, 5)
      expect(finished).toEqual([true, true, false, true])
      expect(
        new Set(
          events.flatMap(({ event }) =>
            event.type === 'finished' ? [event.parametersSha256] : [],
          ),
        ).size,
      ).toBe(1)
    },
  )

  it('takes a ring where its topology does not exist any more', { tags: 'long' }, async () => {
    const { finished } = await runLosingC({ topology: 'torus' }, 2)
    expect(finished).toEqual([true, true, false, true])
  })

  it('finishes also when the loss comes with the last step', { tags: 'long' }, async () => {
    const { finished, events } = await runLosingC({ topology: 'complete' }, 12)
    expect(finished.filter(Boolean)).toHaveLength(3)
    expect(
      new Set(
        events.flatMap(({ of, event }) =>
          event.type === 'finished' ? [`${of} ${event.steps}`] : [],
        ),
      ).size,
    ).toBe(3)
  })
})

describe('a run into which somebody comes', () => {
  /**
   * Runs two workers. A third joins after their fourth step; it has done `stepsBefore` steps
   * elsewhere.
   */
  async function runWithLatecomer(input: RunConfigInput, stepsBefore: number | null) {
    const config = parseRunConfig({
      workers: 3,
      trainImages: 200,
      testImages: 10,
      steps: 12,
      batchSize: 4,
      evaluateEvery: 0,
      ...input,
    })
    const three = ids.slice(0, 3)
    const network = createMemoryNetwork(three)
    const events: MetricEvent[] = []
    let onFourth = () => {}
    const create = (self: string, members: string[], more: Partial<RunWorkerOptions> = {}) =>
      createRunWorker({
        run: 'latecomer',
        config,
        self,
        worker: three.indexOf(self),
        roster: { number: 1, members },
        transport: network.transport(self),
        load: createDatasetLoader(),
        backend,
        renewRoster: () => {},
        onEvent(event) {
          events.push(event)
          if (event.type === 'step' && event.rank === 0 && event.step === 4) onFourth()
        },
        ...more,
      })
    let from: WorkerState | undefined
    if (stepsBefore !== null) {
      const alone = await create('c', ['c'], {
        transport: createMemoryNetwork(['c']).transport('c'),
        onPaused: () => alone.stop(),
      })
      alone.runUntil(stepsBefore)
      await alone.run()
      from = await alone.save()
      alone.dispose()
      events.length = 0
    }
    const members = [await create('a', ['a', 'b']), await create('b', ['a', 'b'])]
    const late = await create('c', ['c'], { from, joinsAs: from ? 'returned' : 'new' })
    const come = new Promise<boolean>((resolve) => {
      onFourth = () => {
        for (const member of [...members, late])
          member.changeRoster({ number: 2, members: three }, 'c comes')
        resolve(late.run())
      }
    })
    expect(await Promise.all([...members.map((member) => member.run()), come])).toEqual([
      true,
      true,
      true,
    ])
    for (const member of [...members, late]) member.dispose()
    return events
  }

  it.each([
    ['d-sum', null],
    ['gt-dsum', 2],
    ['gmc', 10],
  ] as const)(
    '%s goes on from the step of those who were there, whatever the newcomer did before (%s)',
    { tags: 'long' },
    async (id, stepsBefore) => {
      const events = await runWithLatecomer({ algorithm: { id } }, stepsBefore)
      const steps = events.flatMap((event) =>
        event.type === 'step' && event.rank === 2 ? [event.step] : [],
      )
      expect([5, 6]).toContain(steps[0])
      expect(steps.at(-1)).toBe(12)
      const ends = events.flatMap((event) =>
        event.type === 'finished' ? [event.parametersSha256] : [],
      )
      expect(ends).toHaveLength(3)
      expect(new Set(ends).size).toBe(1)
    },
  )
})

it('pauses at the end of the round under way where the step to pause at has passed', async () => {
  const pauses: number[] = []
  const member = await createRunWorker({
    run: 'pause',
    config: parseRunConfig({
      workers: 1,
      trainImages: 40,
      testImages: 10,
      steps: 10,
      batchSize: 4,
      algorithm: { id: 'd-sum', localSteps: 4 },
    }),
    self: 'a',
    roster: { number: 1, members: ['a'] },
    transport: createMemoryNetwork(['a']).transport('a'),
    load: createDatasetLoader(),
    backend,
    renewRoster: () => {},
    onEvent: (event) => event.type === 'step' && event.step === 1 && member.runUntil(0),
    onPaused(step) {
      pauses.push(step)
      member.runUntil(step === 4 ? 8 : null)
    },
  })
  expect(await member.run()).toBe(true)
  expect(pauses).toEqual([4, 8])
  member.dispose()
})

/**
 * A device that can be lost. From then on it computes no gradients, and another one replaces it.
 */
class FragileDevice {
  private alive = true

  lose(): void {
    this.alive = false
  }

  get backend(): Backend {
    return {
      ...backend,
      usable: () => this.alive,
      reopen: async () => {
        this.alive = true
        return this.backend
      },
      runner: (model) => {
        const runner = backend.runner(model)
        const gradient: typeof runner.gradient = (...given) =>
          this.alive ? runner.gradient(...given) : Promise.reject(new Error('the device was lost'))
        return { ...runner, gradient }
      },
    }
  }
}

/**
 * Runs three workers that see the same few images again and again. The device of `b` is lost after
 * each of these steps.
 */
async function runLosingDevice(input: RunConfigInput, afterSteps: number[]) {
  const members: RunWorker[] = []
  const ids = ['a', 'b', 'c']
  const config = parseRunConfig({
    workers: 3,
    trainImages: 12,
    testImages: 10,
    batchSize: 4,
    augment: false,
    partition: 'iid',
    evaluateEvery: 3,
    learningRate: 0.005,
    steps: 14,
    ...input,
  })
  const network = createMemoryNetwork(ids)
  const events: MetricEvent[] = []
  const device = new FragileDevice()
  let roster = { number: 1, members: ids }
  for (const self of ids)
    members.push(
      await createRunWorker({
        run: 'device',
        config,
        self,
        roster,
        transport: network.transport(self),
        load: createDatasetLoader(),
        backend: self === 'b' ? device.backend : backend,
        renewRoster(message) {
          roster = { ...roster, number: roster.number + 1 }
          for (const member of members) member.changeRoster(roster, `${self}: ${message}`)
        },
        onEvent(event) {
          events.push(event)
          if (event.type === 'step' && event.rank === 1 && afterSteps.includes(event.step))
            device.lose()
        },
      }),
    )
  try {
    const finished = await Promise.all(
      members.map((member) =>
        member.run().catch((error) => {
          for (const other of members) other.stop()
          throw error
        }),
      ),
    )
    return { finished, events }
  } finally {
    for (const member of members) member.dispose()
  }
}

describe('a run in which a device is lost', () => {
  it.each([
    ['d-sum', 'ring'],
    ['gt-dsgd', 'ring'],
    ['gt-dsum', 'ring'],
    ['k-gt', 'ring'],
    ['scaffold', 'ring'],
    ['choco-sgd', 'ring'],
    ['choco-sgd', 'one-peer-exponential'],
    ['motef', 'ring'],
    ['ef21-sgdm', 'ring'],
    ['gt-dsum', 'random-matching'],
    ['relay-sgd', 'chain'],
    ['gmc', 'ring'],
    ['cser', 'ring'],
    ['local', 'ring'],
  ] as const)(
    '%s on a %s goes on with all members, from where it was',
    { tags: 'long' },
    async (id, topology) => {
      const algorithm: AlgorithmConfig =
        id === 'k-gt' || id === 'scaffold' || id === 'gt-dsum' ? { id, localSteps: 1 } : { id }
      const { finished, events } = await runLosingDevice(
        { algorithm, topology, compressor: { id: 'top-k', ratio: 0.5 } },
        [7],
      )
      expect(finished).toEqual([true, true, true])
      const views = events.filter((event) => event.type === 'view')
      expect(views.map(({ rank, view, members }) => [rank, view, members])).toEqual(
        [0, 1, 2].map((rank) => [rank, 2, 3]),
      )
      expect(views[0].message).toBe(
        'b: the device was lost. Training continues on a new one, from the last known model.',
      )
      const last = events.filter((event) => event.type === 'finished')
      expect(
        new Set(last.map(({ steps, parametersSha256 }) => `${steps} ${parametersSha256}`)).size,
      ).toBe(1)
      const steps = events.filter((event) => event.type === 'step').filter(({ rank }) => rank === 1)
      const [first, second, , , , , before, after] = steps
      expect(before.step).toBe(7)
      // Without rounds, the model is copied only after the first step and then once a second.
      expect(after.loss).toBeLessThan(id === 'local' ? first.loss : second.loss)
    },
  )

  it('stops with a message when it is lost again within a minute', async () => {
    await expect(runLosingDevice({ topology: 'ring' }, [3, 6])).rejects.toThrow(
      'the device was lost. Device lost twice within a minute',
    )
  })
})
