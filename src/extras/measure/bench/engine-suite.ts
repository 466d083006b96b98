import { computeMedian, isOnGpu, type ModelName, sum } from '../../../engine/index.ts'
import { inTurns, ROUNDS } from '../device/turns.ts'
import { BenchError, type BenchHost, type OpenPort } from './hosts.ts'
import { deviceOf, type EngineName, type Started, type TimedTraining } from './page/port.ts'

/**
 * Measurements of one engine that trains one model. Those that only WebGPU has are null for other
 * engines.
 */
export interface EngineRow {
  model: ModelName
  batch: number
  engine: EngineName
  /** median over the rounds */
  imagesPerSecond: number
  /** speed of the first engine in the table divided by this one's: median over the rounds */
  firstSpeedup: number
  /** time in JavaScript per step, without waiting for the device: median */
  jsMsPerStep: number | null
  submitsPerStep: number | null
  /** GPU buffers created */
  buffersPerStep: number | null
  /** size of all GPU buffers after the last step */
  gpuMiB: number | null
  /** how much the GPU buffers grew after the warm-up */
  gpuMiBGrowth: number | null
  /** from the page's start (in Node: from opening the engine) to the end of the first step */
  bootMs: number
  /** number of steps measured */
  steps: number
}

export interface EngineOptions {
  models: ModelName[]
  engines: EngineName[]
  batch: number
  /** for each row */
  seconds: number
}

export interface EngineResult {
  adapter: string | null
  rows: EngineRow[]
  /** engines that could not be measured, and why */
  failures: string[]
}

const WARM_UP_SECONDS = 0.3
/**
 * Largest relative difference between the losses of the first two steps. It shows that all engines
 * train the same network on the same images.
 */
const LOSS_TOLERANCE = 0.01
const MIB = 2 ** 20

/** What is known of an engine. */
interface Timed {
  engine: EngineName
  started: Started
  warm: TimedTraining
  rounds: TimedTraining[]
}

/**
 * Trains every model on every engine, in turns. An engine that fails is left out and reported.
 * @param say tells the user about progress
 * @throws BenchError when nothing is left to measure
 */
export async function benchEngines(
  options: EngineOptions,
  host: BenchHost,
  say: (line: string) => void,
): Promise<EngineResult> {
  const { models, engines, batch, seconds } = options
  const result: EngineResult = { adapter: null, rows: [], failures: [] }
  for (const model of models) {
    const timed = new Map<EngineName, Timed>()
    let saidRound = 0
    const steps = inTurns<EngineName, OpenPort>(engines, {
      open(engine) {
        say(`${model}: starting ${engine}`)
        return host.open()
      },
      async prepare({ port }, engine) {
        const own = {
          engine,
          started: await port.open(engine, model, batch),
          warm: await port.train(WARM_UP_SECONDS),
          rounds: [],
        }
        const [first] = timed.values()
        if (first) checkLosses(own, first)
        timed.set(engine, own)
      },
      async measure({ port }, engine, round) {
        if (round > saidRound) say(`${model}: round ${round} of ${ROUNDS}`)
        saidRound = round
        timed.get(engine)?.rounds.push(await port.train(seconds / ROUNDS))
      },
      close: ({ close }) => close(),
      failed(engine, reason) {
        timed.delete(engine)
        const failure = `${model} on ${engine}: ${reason}`
        result.failures.push(failure)
        say(`left out: ${failure}`)
      },
    })
    for await (const _ of steps);
    const [first] = timed.values()
    for (const own of timed.values())
      result.rows.push({ model, batch, ...measurementsOf(own, first, batch) })
    result.adapter ??=
      [...timed.values()].find(({ started }) => started.adapter)?.started.adapter ?? null
  }
  if (result.rows.length === 0)
    throw new BenchError(`nothing could be measured: ${result.failures.join('; ')}`)
  return result
}

/** @throws Error if the losses of the first two steps differ from those of another engine */
function checkLosses(own: Timed, first: Timed): void {
  const [losses, expected] = [own, first].map(({ started, warm }) => [started.loss, warm.loss])
  // Written with `every` and `<=`, so that NaN fails too.
  if (!losses.every((loss, i) => Math.abs(loss - expected[i]) <= LOSS_TOLERANCE * expected[i]))
    throw new Error(
      `the losses of its first two steps are ${losses.join(' and ')}; on ${first.engine} they are ${expected.join(' and ')}`,
    )
}

function measurementsOf(
  { engine, started, warm, rounds }: Timed,
  first: Timed,
  batch: number,
): Omit<EngineRow, 'model' | 'batch'> {
  const rate = ({ steps, ms }: TimedTraining) => (steps * batch) / (ms / 1000)
  const steps = sum(rounds.map((round) => round.steps))
  const { gpuBytes } = rounds[rounds.length - 1]
  const onGpu = isOnGpu(deviceOf(engine))
  const gpu = (value: number) => (onGpu ? value : null)
  return {
    engine,
    imagesPerSecond: computeMedian(rounds.map(rate)),
    firstSpeedup: computeMedian(rounds.map((round, i) => rate(first.rounds[i]) / rate(round))),
    jsMsPerStep: gpu(computeMedian(rounds.map(({ jsMs }) => jsMs))),
    submitsPerStep: gpu(sum(rounds.map(({ submits }) => submits)) / steps),
    buffersPerStep: gpu(sum(rounds.map(({ buffers }) => buffers)) / steps),
    gpuMiB: gpu(gpuBytes / MIB),
    gpuMiBGrowth: gpu((gpuBytes - warm.gpuBytes) / MIB),
    bootMs: started.bootMs,
    steps,
  }
}
