/**
 * Writes the section "Scaling" of docs/benchmarks.md: what a round costs with 4 to 1,024 workers.
 * It uses the lab's own byte counts and simulated clocks, and times measured on this machine. It
 * also trains real peers, to compare them with the prediction. `npm run scaling -- --help`
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { availableParallelism, cpus } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import { startServer } from '../../src/cli/server/server.ts'
import { simulate } from '../../src/cluster/index.ts'
import {
  addToArray,
  buildGraph,
  buildModel,
  chooseBackend,
  computeMedian,
  type Message,
  type ModelName,
  modelNames,
  openBackend,
  parseRunConfig,
  shapes10,
} from '../../src/engine/index.ts'
import { decodeFrame, encodeFrame, type RoundFrame } from '../../src/p2p/wire/frame.ts'
import { joinRoom, linksOf, ownSeconds, readFlags, until } from '../support/harness.mts'
import { roundCost } from './support/round-cost.ts'
import {
  COSTS_FILE,
  type MachineTimes,
  type PeersMeasured,
  scalingTexts,
  withSection,
} from './support/scaling-page.mts'

const BATCH = 32
const TRIES = 5
const PEERS_MODEL = 'cnn-tiny'
const POLL_MS = 50
const HELP = `npm run scaling -- [flags]: writes the section "Scaling" of a page, and ${COSTS_FILE} beside it
  --model <name>         whose parameters are sent: ${modelNames.join(', ')} (default cnn)
  --compute-ms <number>  what a gradient takes, of ${BATCH} images (default: measured here)
  --coding-ms <number>   what it takes to write a megabyte into a message, or to read one and add it up (default: measured here)
  --peers <number>       real peers to train beside their prediction, 2 to 64 (default 40)
  --steps <number>       rounds that they train (default 30)
  --out <file>           the page (default docs/benchmarks.md)`

const [flags, others] = readFlags({
  model: 'cnn',
  'compute-ms': undefined,
  'coding-ms': undefined,
  peers: '40',
  steps: '30',
  out: fileURLToPath(new URL('../../docs/benchmarks.md', import.meta.url)),
  help: false,
})
if (flags.help || others.length > 0) {
  process.stdout.write(`${HELP}\n`)
  process.exit(flags.help ? 0 : 1)
}
if (!modelNames.includes(flags.model as ModelName)) refuse('model', modelNames.join(', '))
const model = flags.model as ModelName
const peers = numberOf('peers', 2, 64)
const steps = numberOf('steps', 5, 10_000)

const times = await timesOf(model, flags['compute-ms'], flags['coding-ms'])
const measured = await trainPeers(await timesOf(PEERS_MODEL))
const { section, csv } = await scalingTexts({
  model,
  batch: BATCH,
  times,
  peers: measured,
  machine: machine(),
})
const costsFile = path.join(path.dirname(flags.out), COSTS_FILE)
await mkdir(path.dirname(costsFile), { recursive: true })
await writeFile(costsFile, csv)
await writeFile(flags.out, withSection(await readFile(flags.out, 'utf8').catch(() => ''), section))
process.stderr.write(`${flags.out} and ${costsFile} are written\n`)
process.exit()

function refuse(flag: keyof typeof flags, allowed: string): never {
  process.stderr.write(`--${flag}: got ${JSON.stringify(flags[flag])}; allowed: ${allowed}\n`)
  process.exit(1)
}

function numberOf(flag: keyof typeof flags, least: number, most: number): number {
  const value = Number(flags[flag])
  return Number.isInteger(value) && value >= least && value <= most
    ? value
    : refuse(flag, `a whole number from ${least} to ${most}`)
}

function machine(): string {
  return `${cpus()[0].model.trim()}, ${availableParallelism()} cores, Node ${process.versions.node}`
}

/**
 * How long one core of this machine takes to compute a gradient, and to encode and decode messages.
 */
async function timesOf(
  name: ModelName,
  computeMs?: string,
  codingMs?: string,
): Promise<MachineTimes> {
  const secondsIn = (flag: 'compute-ms' | 'coding-ms', text: string) =>
    Number(text) >= 0 && text.trim() !== ''
      ? Number(text) / 1_000
      : refuse(flag, 'a number of milliseconds, 0 or more')
  const perByte = codingMs === undefined ? undefined : secondsIn('coding-ms', codingMs) / 1e6
  return {
    computingSeconds:
      computeMs === undefined ? await gradientSeconds(name) : secondsIn('compute-ms', computeMs),
    codingSecondsPerByte:
      perByte === undefined ? codingSecondsPerByte(name) : { made: perByte, read: perByte },
  }
}

/**
 * Measures CPU time, because other programs hardly affect it. The time of a few steps is subtracted
 * from that of many, so that the work before and after them does not count.
 */
async function gradientSeconds(name: ModelName): Promise<number> {
  process.stderr.write(`measuring ${name}\n`)
  const backend = await openBackend(await chooseBackend('simd'))
  const secondsOf = async (steps: number) => {
    // The network as published: without the whitening and clipping of its recipe.
    const network = { model: name, whitening: false, clipNorm: 0 }
    const config = parseRunConfig({
      ...network,
      workers: 1,
      steps,
      batchSize: BATCH,
      trainImages: 320,
      testImages: 10,
      evaluateEvery: 0,
    })
    const before = ownSeconds()
    await simulate({ run: 'scaling', config, backend, dataAccess: { openDataset: ensureDataset } })
    return ownSeconds() - before
  }
  const [few, many] = [10, 60]
  const tries: number[] = []
  // One more try than needed, because the first is slower, until the code is compiled.
  for (let i = 0; i <= TRIES; i++)
    tries.push(((await secondsOf(many)) - (await secondsOf(few))) / (many - few))
  return computeMedian(tries)
}

function codingSecondsPerByte(name: ModelName): MachineTimes['codingSecondsPerByte'] {
  const { size } = buildModel(name, shapes10.manifest)
  const message: Message = {
    kind: 'dense',
    size,
    values: Float32Array.from({ length: size }, (_, i) => i / size),
  }
  const frame: RoundFrame = {
    type: 'round',
    run: 1,
    roster: 1,
    round: 1,
    phase: 0,
    operation: 'mix',
    arrays: [{ kind: 'model', message }],
  }
  const bytes = encodeFrame(frame)
  const sum = new Float32Array(size)
  const perByte = (work: () => void) => {
    const times = Array.from({ length: 40 * TRIES }, () => {
      const start = performance.now()
      work()
      return performance.now() - start
    })
    return Math.min(...times) / 1_000 / bytes.byteLength
  }
  const read = () => {
    const decoded = decodeFrame(bytes)
    if (decoded.ok && decoded.frame.type === 'round')
      addToArray(sum, 0.5, decoded.frame.arrays[0].message)
  }
  return { made: perByte(() => encodeFrame(frame)), read: perByte(read) }
}

/**
 * Trains workers without a browser in a ring on this machine. They use real WebRTC and a real room.
 */
async function trainPeers({
  computingSeconds,
  codingSecondsPerByte: { made, read },
}: MachineTimes): Promise<PeersMeasured> {
  const cores = availableParallelism()
  const { size } = buildModel(PEERS_MODEL, shapes10.manifest)
  // All peers share the cores, so each takes this many times as long.
  const share = Math.max(1, peers / cores)
  const predicted = await roundCost({
    size: peers,
    way: buildGraph('ring', peers),
    arrays: [{ kind: 'model', message: { kind: 'dense', size, values: new Float32Array(size) } }],
    networks: [{}],
    computingSeconds: share * computingSeconds,
    codingSecondsPerByte: { made: share * made, read: share * read },
  })

  process.stderr.write(`training ${peers} real peers\n`)
  const server = await startServer()
  const workers = await joinRoom(`${server.url}#room=scaling&secret=scaling`, peers, cores)
  await until(() => workers.every((worker) => linksOf(worker) === peers))
  await workers[0].tab.coordinator.start({
    model: PEERS_MODEL,
    algorithm: { id: 'd-psgd' },
    topology: 'ring',
    partition: 'iid',
    batchSize: BATCH,
    trainImages: BATCH * peers,
    testImages: 10,
    steps,
    evaluateEvery: 0,
    backend: 'simd',
  })
  /** The average step of all workers, because some of them report later than others. */
  const now = () => {
    const round = workers.reduce((sum, { progress }) => sum + progress.step, 0) / peers
    return { round, seconds: performance.now() / 1_000, processorSeconds: ownSeconds() }
  }
  await until(() => now().round >= steps / 5, POLL_MS)
  const from = now()
  await until(() => now().round >= 0.9 * steps, POLL_MS)
  const to = now()
  return {
    peers,
    cores,
    model: PEERS_MODEL,
    predictedSeconds: predicted.seconds[0],
    seconds: (to.seconds - from.seconds) / (to.round - from.round),
    predictedProcessorSeconds: (predicted.seconds[0] * peers) / share,
    processorSeconds: (to.processorSeconds - from.processorSeconds) / (to.round - from.round),
  }
}
