/**
 * Trains eight simulated workers that join, leave or vanish again and again:
 * `npm run soak -- [rounds] [algorithm]`. After every change, the algorithm's invariants must hold
 * again, and memory must not grow. Otherwise the exit code is 1.
 */
import { parseArgs } from 'node:util'
import { createDatasetLoader } from '../../src/cluster/index.ts'
import { createRunWorker } from '../../src/cluster/worker/run-worker.ts'
import type { RunWorker } from '../../src/cluster/worker/types.ts'
import {
  type AlgorithmConfig,
  chooseBackend,
  findAlgorithm,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  randomStream,
  type WorkerState,
} from '../../src/engine/index.ts'
import { createMemoryNetwork, type PeerId } from '../../src/p2p/index.ts'

const WORKERS = 8
const MIN_WORKERS = 3
/** The least and most steps between two changes. */
const CALM = [10, 50]
const EVALUATE_EVERY = 10
const TRACKERS_ROUND = 1e-3
const MODELS_ROUND = 1e-5

const { positionals } = parseArgs({ allowPositionals: true })
const [rounds = '20000', id = 'gt-dsum'] = positionals
const definition = findAlgorithm(id)
if (!definition || !(Number(rounds) >= 100)) {
  process.stderr.write(
    `npm run soak -- [rounds, at least 100] [algorithm]: got ${positionals.join(' ')}\n`,
  )
  process.exit(2)
}

const config = parseRunConfig({
  workers: WORKERS,
  trainImages: 160,
  testImages: 10,
  steps: Number(rounds),
  batchSize: 1,
  learningRate: 0.001,
  evaluateEvery: EVALUATE_EVERY,
  algorithm: { id } as AlgorithmConfig,
})
const random = randomStream(config.seed, 'soak')
const backend = await openBackend(await chooseBackend('simd'))
// A worker that returns gets a new id in the network.
const ids = Array.from(
  { length: WORKERS + Math.ceil((2 * config.steps) / CALM[0]) },
  (_, i) => `peer-${i}`,
)
const network = createMemoryNetwork(ids)
let used = 0

interface Place {
  id: PeerId
  member: RunWorker
  ended: Promise<boolean>
}
const workers: (Place | null)[] = new Array(WORKERS).fill(null)
const saved: (WorkerState | undefined)[] = new Array(WORKERS).fill(undefined)
let roster = { number: 1, members: ids.slice(0, WORKERS) }
let nextChange = CALM[0]
let changing = false
const counts = { left: 0, vanished: 0, 'came new': 0, 'came back': 0, evaluations: 0, broken: 0 }
const memory: number[] = []

const present = () => workers.flatMap((worker) => worker ?? [])

function onEvent(event: MetricEvent): void {
  if (event.type === 'evaluation') {
    counts.evaluations++
    const broken =
      (event.trackerError ?? 0) > TRACKERS_ROUND ||
      (definition?.commonModel === true && (event.consensusDistance ?? 0) > MODELS_ROUND)
    if (!broken) return
    counts.broken++
    process.stderr.write(
      `step ${event.step}: tracker error ${event.trackerError}, consensus distance ${event.consensusDistance}\n`,
    )
  }
  if (
    event.type !== 'step' ||
    event.step < nextChange ||
    changing ||
    event.step > config.steps - CALM[1]
  )
    return
  changing = true
  nextChange = event.step + CALM[0] + random.integer(CALM[1] - CALM[0])
  void change().finally(() => {
    changing = false
  })
  if (event.step < 500 * memory.length) return
  memory.push(process.memoryUsage.rss() / 2 ** 20)
  process.stdout.write(
    `step ${event.step}, ${present().length} workers, ${memory.at(-1)?.toFixed(0)} MiB\n`,
  )
}

async function create(worker: number, joins: boolean): Promise<Place> {
  const self = ids[used++]
  const from = joins && random.integer(2) === 0 ? saved[worker] : undefined
  if (joins) counts[from ? 'came back' : 'came new']++
  const member = await createRunWorker({
    run: 'soak',
    config,
    self,
    roster: joins ? { number: roster.number, members: [self] } : roster,
    worker,
    from,
    joinsAs: joins ? (from ? 'returned' : 'new') : undefined,
    transport: network.transport(self),
    load: createDatasetLoader(),
    backend,
    renewRoster: () => {},
    onEvent,
  })
  return { id: self, member, ended: Promise.resolve(false) }
}

/** Lets a worker leave or vanish, or lets one join and take an empty place. */
async function change(): Promise<void> {
  const empty = workers.flatMap((worker, i) => (worker ? [] : [i]))
  const comes = empty.length > 0 && (present().length <= MIN_WORKERS || random.integer(2) === 0)
  let newcomer: Place | null = null
  if (comes) {
    const worker = empty[random.integer(empty.length)]
    newcomer = await create(worker, true)
    workers[worker] = newcomer
  } else {
    const taken = workers.flatMap((worker, i) => (worker ? [i] : []))
    const worker = taken[random.integer(taken.length)]
    const gone = workers[worker] as Place
    const vanishes = random.integer(2) === 0
    counts[vanishes ? 'vanished' : 'left']++
    if (vanishes) network.disconnect(gone.id)
    gone.member.stop()
    await gone.ended
    // A browser would also save this state, perhaps in the middle of a round.
    saved[worker] = await gone.member.save()
    gone.member.dispose()
    // Otherwise the network would keep the worker's listeners, and memory would grow.
    network.disconnect(gone.id)
    workers[worker] = null
  }
  roster = { number: roster.number + 1, members: present().map(({ id }) => id) }
  for (const { member } of present()) member.changeRoster(roster, 'somebody comes or goes')
  if (newcomer) newcomer.ended = newcomer.member.run()
}

for (let worker = 0; worker < WORKERS; worker++) workers[worker] = await create(worker, false)
for (const worker of present()) worker.ended = worker.member.run()
while (present().some(({ member }) => member.steps < config.steps) || changing)
  await new Promise((resolve) => setTimeout(resolve, 200))
const finished = await Promise.all(present().map(({ ended }) => ended))
// The first measurement is from before everything has run once, so it only counts if there are few.
const early = Math.max(...memory.slice(memory.length > 3 ? 1 : 0, Math.ceil(memory.length / 3)))
const late = Math.max(...memory.slice(-Math.ceil(memory.length / 3)))
process.stdout.write(
  `${JSON.stringify({ algorithm: id, rounds: config.steps, ...counts, earlyMiB: Math.round(early), lateMiB: Math.round(late) })}\n`,
)
process.exit(counts.broken === 0 && finished.every(Boolean) && late < 1.25 * early + 50 ? 0 : 1)
