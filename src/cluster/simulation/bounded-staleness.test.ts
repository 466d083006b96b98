import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import {
  type Backend,
  chooseBackend,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createUniformRandom } from '../../p2p/wire/messages.fixture.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { injectDelay } from '../tab/fault-injection.ts'
import { createRunWorker } from '../worker/run-worker.ts'

const STEP_MS = 100
/** Each worker has its own random steps that take longer. */
const HICCUP = { chance: 0.05, ms: 1_000 }

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})
afterEach(() => void vi.useRealTimers())

/**
 * Runs on a clock that counts only these delays, and returns its duration and final hashes.
 */
async function runWithHiccups(
  input: RunConfigInput,
): Promise<{ seconds: number; finals: Set<string> }> {
  const config = parseRunConfig({
    backend: 'simd',
    evaluateEvery: 0,
    algorithm: { id: 'd-psgd' },
    ...input,
  })
  const ids = Array.from({ length: config.workers }, (_, i) => `worker-${i}`)
  const network = createMemoryNetwork(ids)
  const events: MetricEvent[] = []
  const members = await Promise.all(
    ids.map((self, rank) => {
      const uniform = createUniformRandom(1_000 * config.seed + rank)
      const faults = () => ({
        slowMs: STEP_MS + (uniform() < HICCUP.chance ? HICCUP.ms : 0),
        lossRate: 0,
      })
      return createRunWorker({
        run: 'hiccups',
        config,
        self,
        roster: { number: 1, members: ids },
        transport: network.transport(self),
        load: createDatasetLoader(),
        backend: injectDelay(backend, faults),
        renewRoster: () => {},
        onEvent: (event) => events.push(event),
      })
    }),
  )
  vi.useFakeTimers()
  const start = performance.now()
  let done = false
  const runs = Promise.all(members.map((member) => member.run())).finally(() => {
    done = true
  })
  while (!done) await vi.advanceTimersByTimeAsync(STEP_MS / 10)
  await runs
  const seconds = (performance.now() - start) / 1000
  vi.useRealTimers()
  for (const member of members) member.dispose()
  return {
    seconds,
    finals: new Set(
      events.flatMap((event) => (event.type === 'finished' ? [event.parametersSha256] : [])),
    ),
  }
}

it('stale vectors let a run go on while now and then one worker is slow', {
  tags: 'long',
}, async () => {
  const small: RunConfigInput = {
    workers: 5,
    steps: 40,
    trainImages: 200,
    testImages: 20,
    batchSize: 1,
  }
  const [exact, late] = [
    await runWithHiccups(small),
    await runWithHiccups({ ...small, maxStaleness: 4 }),
  ]
  // Alone, a worker needs 100 ms + 5 % of 1,000 ms per step. On a ring it also waits for the
  // hiccups of the others.
  expect(exact.seconds).toBeGreaterThan(12)
  expect(late.seconds).toBeLessThan(0.8 * exact.seconds)
  for (const { finals } of [exact, late]) expect(finals.size).toBe(1)
})
