/*
 * `lab bench engine`: compares the training speed of engines, which are the lab's backends and
 * other libraries. The engines take turns for a few rounds, so that other load affects all of them
 * alike.
 */

import { computeMedian, isOnGpu, type ModelName, sum } from '../../../engine/index.ts'
import { BENCH_ROUNDS, measureInTurns } from '../device/turns.ts'
import { BenchError, type BenchHost, type OpenPort } from './hosts.ts'
import {
  type EngineName,
  type FirstStepResult,
  getEngineBackend,
  type TimedTraining,
} from './page/port.ts'

/**
 * Measurements of one engine that trains one model. Those that only WebGPU has are null for other
 * engines.
 */
export interface EngineRow {
  model: ModelName
  batch: number
  engine: EngineName
  /** The median over the rounds. */
  imagesPerSecond: number
  /** The speed of the table's first engine divided by this one's, as the median over the rounds. */
  firstSpeedup: number
  /** The median time in JavaScript per step, without waiting for the device. */
  jsMsPerStep: number | null
  submitsPerStep: number | null
  /** The number of GPU buffers created per step. */
  buffersPerStep: number | null
  /** The size of all GPU buffers after the last step. */
  gpuMiB: number | null
  /** How much the GPU buffers grew after the warm-up. */
  gpuMiBGrowth: number | null
  /**
   * The time from the page's start (in Node: from opening the engine) to the end of the first step.
   */
  bootMs: number
  /** The number of measured steps. */
  steps: number
}

export interface EngineOptions {
  models: ModelName[]
  engines: EngineName[]
  batch: number
  /** The training time for each model on each engine. */
  seconds: number
}

export interface EngineResult {
  adapter: string | null
  rows: EngineRow[]
  /** One line for each engine that could not be measured, with the reason. */
  failures: string[]
}

const WARM_UP_SECONDS = 0.3
/**
 * The largest allowed relative difference between engines in the losses of the first two steps. The
 * check shows that all engines train the same network on the same images.
 */
const LOSS_TOLERANCE = 0.01
const MIB = 2 ** 20

/** The raw measurements of one engine. */
interface EngineTimings {
  engine: EngineName
  firstStep: FirstStepResult
  warmUp: TimedTraining
  rounds: TimedTraining[]
}

/**
 * Trains every model on every engine, in turns. An engine that fails is left out and reported.
 * @throws BenchError when nothing is left to measure
 */
export async function benchEngines(
  options: EngineOptions,
  host: BenchHost,
  reportProgress: (line: string) => void,
): Promise<EngineResult> {
  const { models, engines, batch: batchSize, seconds } = options
  const result: EngineResult = { adapter: null, rows: [], failures: [] }
  for (const model of models) {
    const timingsByEngine = new Map<EngineName, EngineTimings>()
    let reportedRound = 0
    const turns = measureInTurns<EngineName, OpenPort>(engines, {
      open(engine) {
        reportProgress(`${model}: starting ${engine}`)
        return host.open()
      },
      async prepare({ port: enginePort }, engine) {
        const timings = {
          engine,
          firstStep: await enginePort.open(engine, model, batchSize),
          warmUp: await enginePort.train(WARM_UP_SECONDS),
          rounds: [],
        }
        const [baseline] = timingsByEngine.values()
        if (baseline) checkLosses(timings, baseline)
        timingsByEngine.set(engine, timings)
      },
      async measure({ port: enginePort }, engine, round) {
        if (round > reportedRound) reportProgress(`${model}: round ${round} of ${BENCH_ROUNDS}`)
        reportedRound = round
        timingsByEngine.get(engine)?.rounds.push(await enginePort.train(seconds / BENCH_ROUNDS))
      },
      close: ({ close }) => close(),
      onFailure(engine, reason) {
        timingsByEngine.delete(engine)
        const failure = `${model} on ${engine}: ${reason}`
        result.failures.push(failure)
        reportProgress(`left out: ${failure}`)
      },
    })
    // Runs all turns. The callbacks above collect the results.
    for await (const _ of turns);
    const [baseline] = timingsByEngine.values()
    for (const timings of timingsByEngine.values())
      result.rows.push({
        model,
        batch: batchSize,
        ...summarizeTimings(timings, baseline, batchSize),
      })
    result.adapter ??=
      [...timingsByEngine.values()].find(({ firstStep }) => firstStep.adapter)?.firstStep.adapter ??
      null
  }
  if (result.rows.length === 0)
    throw new BenchError(`nothing could be measured: ${result.failures.join('; ')}`)
  return result
}

/** @throws Error if the losses of the first two steps differ from those of another engine */
function checkLosses(timings: EngineTimings, baseline: EngineTimings): void {
  const [losses, expectedLosses] = [timings, baseline].map(({ firstStep, warmUp }) => [
    firstStep.loss,
    warmUp.loss,
  ])
  // Written with `every` and `<=`, so that NaN fails too.
  if (
    !losses.every(
      (loss, i) => Math.abs(loss - expectedLosses[i]) <= LOSS_TOLERANCE * expectedLosses[i],
    )
  )
    throw new Error(
      `the losses of its first two steps are ${losses.join(' and ')}; on ${baseline.engine} they are ${expectedLosses.join(' and ')}`,
    )
}

function summarizeTimings(
  { engine, firstStep, warmUp, rounds }: EngineTimings,
  baseline: EngineTimings,
  batchSize: number,
): Omit<EngineRow, 'model' | 'batch'> {
  const computeImagesPerSecond = ({ steps, ms }: TimedTraining) => (steps * batchSize) / (ms / 1000)
  const steps = sum(rounds.map((round) => round.steps))
  const { gpuBytes } = rounds[rounds.length - 1]
  const usesGpu = isOnGpu(getEngineBackend(engine))
  const ifGpu = (value: number) => (usesGpu ? value : null)
  return {
    engine,
    imagesPerSecond: computeMedian(rounds.map(computeImagesPerSecond)),
    firstSpeedup: computeMedian(
      rounds.map(
        (round, i) => computeImagesPerSecond(baseline.rounds[i]) / computeImagesPerSecond(round),
      ),
    ),
    jsMsPerStep: ifGpu(computeMedian(rounds.map(({ jsMs }) => jsMs))),
    submitsPerStep: ifGpu(sum(rounds.map(({ submits }) => submits)) / steps),
    buffersPerStep: ifGpu(sum(rounds.map(({ buffers }) => buffers)) / steps),
    gpuMiB: ifGpu(gpuBytes / MIB),
    gpuMiBGrowth: ifGpu((gpuBytes - warmUp.gpuBytes) / MIB),
    bootMs: firstStep.bootMs,
    steps,
  }
}
