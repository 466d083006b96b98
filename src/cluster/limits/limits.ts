/*
 * Finds out what a run spends most of its time on, such as computing, the network or one slow
 * worker, and which single setting would help most against that.
 */

import {
  ConfigError,
  canModelLearnFrom,
  findAlgorithm,
  getProgressUnit,
  hasGroups,
  isChanging,
  isPretrained,
  isSameConfig,
  LabError,
  mixingMatrix,
  modelNames,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
  sum,
  topologyOf,
  type WaitedFor,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { wantsCompression } from './duration.ts'
import { parametersOf, type Rehearsal, secondsPerStep } from './rehearsal.ts'

/** How a worker spends a gradient step, on average. */
export interface WorkerPace {
  rank: number
  /** Time for computing, and for writing and reading messages. */
  busyMs: number
  /** Time for handing messages over, and for waiting for those of others. */
  exchangeMs: number
  /** Waiting time since the start, by the worker whose message came last. */
  waitedFor: readonly WaitedFor[]
}

/** What is known about the speed of a run. */
export interface RunPace {
  config: RunConfig
  /** The workers that are training now. */
  workers: readonly WorkerPace[]
  /**
   * Properties of the links, if they are known. Otherwise they are estimated from the time that the
   * exchange takes.
   */
  links?: LinkModel
  /** Set if all workers are tabs of one browser, on a device with this many cores. */
  oneBrowser?: { cores: number }
}

/** What a run spends most of its time on, and what would help most. */
export interface Limit {
  /** `slowest`: the others wait for one worker that computes longer */
  by: 'computing' | 'links' | 'slowest'
  /** Part of the time, from 0 to 1. */
  share: number
  /** Rank of the worker that causes the limit; null if it is not a single one. */
  rank: number | null
  stepSeconds: number
  /** Null if no single setting saves a fifth of the time, and for runs with very many workers. */
  advice: Advice | null
  /**
   * Tabs of one browser send so much that WebRTC slows their computing down, and they could
   * compress it.
   */
  isBusyWithWebRtc?: true
}

interface Advice {
  /**
   * Beginning of a sentence, such as "With 16 local steps". Null for the advice to train without
   * the worker that causes the limit.
   */
  change: string | null
  /** The run's configuration with this change. */
  config: RunConfig
  /** Predicted time for a step. */
  stepSeconds: number
}

/** A change must save at least this part of the time. */
const WORTHWHILE = 0.2
/**
 * A later change must take less than this part of the best one's time. Changes that affect training
 * least come first, and so win if the gain is similar.
 */
const CLEARLY = 0.9
/** With more workers, it would take seconds to try other settings. */
const MAX_WORKERS = 40
/** Relative error allowed when the speed of the links is estimated. */
const CLOSE = 0.03
const MAX_TRIES = 8
/**
 * One way, between homes. A browser's own delays on one machine are about as long
 * (scripts/bench/wire.mts).
 */
const LATENCY_MS = 10
/** How much faster messages between workers within one browser are (scripts/bench/wire.mts). */
const DIRECT_SPEEDUP = 10

/** Finds the bottleneck of a run. Null if no worker has done a step yet. */
export async function findLimit(run: RunPace): Promise<Limit | null> {
  const { config } = run
  // Messages within a browser take almost no time. A worker that waits there is waiting for the
  // CPU.
  const isSharing = run.oneBrowser && config.links === 'direct'
  const workers = isSharing
    ? run.workers.map((worker) => ({
        ...worker,
        busyMs: worker.busyMs + worker.exchangeMs,
        exchangeMs: 0,
      }))
    : run.workers
  if (workers.length === 0) return null
  const stepMs = sum(workers.map(({ busyMs, exchangeMs }) => busyMs + exchangeMs)) / workers.length
  const [slowest, second = slowest] = workers.toSorted((a, b) => b.busyMs - a.busyMs)
  const times = [
    { by: 'computing', ms: second.busyMs, rank: null },
    { by: 'slowest', ms: slowest.busyMs - second.busyMs, rank: slowest.rank },
    { by: 'links', ms: stepMs - slowest.busyMs, rank: lastOfAll(workers) },
  ] as const
  const { by, ms, rank } = times.reduce((a, b) => (b.ms > a.ms ? b : a))
  const limit = { by, share: Math.min(1, ms / stepMs), rank, stepSeconds: stepMs / 1000 }
  const canGain =
    workers.length > 1 &&
    workers.length <= MAX_WORKERS &&
    second.busyMs <= (1 - WORTHWHILE) * stepMs
  return {
    ...limit,
    advice: canGain ? await findAdvice(run, limit) : null,
    ...(isBusyWithWebRtc(run) && { isBusyWithWebRtc: true }),
  }
}

const isBusyWithWebRtc = ({ config, oneBrowser }: RunPace): boolean =>
  Boolean(oneBrowser && config.workers >= oneBrowser.cores) && wantsCompression(config)

/** Describes the limit in one or two sentences for everybody. */
export function limitText(
  { by, share, rank, stepSeconds, advice, isBusyWithWebRtc }: Limit,
  nameOf: (rank: number) => string,
): string {
  const percent = `${Math.round(100 * share)} %`
  const worker = rank === null ? '' : nameOf(rank)
  const due = {
    computing: `Computing takes ${percent} of the time.`,
    slowest: `The others wait for ${worker} to finish computing, ${percent} of the time.`,
    links: `Sending takes ${percent} of the time${worker && `, mostly because the connection of ${worker} is slow`}.`,
  }[by]
  const remedy =
    'WebRTC needs the same cores. Compressed updates with 2 bits per value would free most of that.'
  if (!advice) return isBusyWithWebRtc ? `${due} ${remedy}` : due
  return `${due} ${advice.change ?? `Without ${worker}`}, each ${getProgressUnit(advice.config)} would take about ${secondsText(advice.stepSeconds)} instead of ${secondsText(stepSeconds)}.`
}

/** Formats with two digits: 21 ms, 0.21 s, 2.1 s, 210 s. */
const secondsText = (seconds: number) =>
  seconds < 0.1
    ? `${Number((1_000 * seconds).toPrecision(2))} ms`
    : `${Number(seconds.toPrecision(2))} s`

/**
 * Returns the one worker that nearly always keeps all its partners waiting; null if there is none
 * or more than one.
 */
function lastOfAll(workers: readonly WorkerPace[]): number | null {
  const shares = new Map<number, number[]>()
  for (const { waitedFor } of workers) {
    const waitedMs = sum(waitedFor.map(({ ms }) => ms))
    for (const { rank, ms } of waitedFor)
      shares.set(rank, [...(shares.get(rank) ?? []), ms / waitedMs])
  }
  const last = [...shares].filter(
    ([, ofHearers]) => ofHearers.length > 1 && Math.min(...ofHearers) > 0.8,
  )
  return last.length === 1 ? last[0][0] : null
}

interface Change extends Pick<Advice, 'change'> {
  input: Partial<RunConfigInput>
  linkSpeedup?: number
}

async function findAdvice(
  run: RunPace,
  { by, rank, stepSeconds }: Omit<Limit, 'advice'>,
): Promise<Advice | null> {
  const { config, workers } = run
  const now: Rehearsal = {
    config,
    gradientSeconds: workers.map(({ busyMs }) => busyMs / 1000),
    linksFrom: () => run.links ?? { latencyMs: LATENCY_MS },
  }
  const slowUplink = by === 'links' ? workers.findIndex((worker) => worker.rank === rank) : -1
  const bitsPerSecond = run.links ? null : await rateBehind(now, stepSeconds, slowUplink)
  const linksFrom =
    (speedup = 1) =>
    (from: number): LinkModel => {
      if (bitsPerSecond === null || (slowUplink >= 0 && from !== slowUplink))
        return now.linksFrom(from)
      return { latencyMs: LATENCY_MS, bitsPerSecond: speedup * bitsPerSecond }
    }
  // The rehearsal leaves out evaluations and the like. Their time is assumed to stay the same.
  const rest = stepSeconds - (await secondsPerStep({ ...now, linksFrom: linksFrom() }))

  const best = async (changes: readonly Change[]): Promise<Advice | null> => {
    let bestSoFar: Advice | null = null
    for (const { change, input, linkSpeedup } of changes) {
      const changed = configWith(config, input)
      if (!changed) continue
      const gradientSeconds = now.gradientSeconds.filter(
        (_, i) => change !== null || workers[i].rank !== rank,
      )
      const predicted =
        rest +
        (await secondsPerStep({
          config: changed,
          gradientSeconds,
          linksFrom: linksFrom(linkSpeedup),
        }))
      const seconds = Math.max(
        predicted,
        run.oneBrowser ? sum(gradientSeconds) / run.oneBrowser.cores : 0,
      )
      if (
        seconds <= (1 - WORTHWHILE) * stepSeconds &&
        seconds < CLEARLY * (bestSoFar?.stepSeconds ?? Number.POSITIVE_INFINITY)
      )
        bestSoFar = { change, config: changed, stepSeconds: seconds }
    }
    return bestSoFar
  }
  const withoutSlowest =
    by === 'slowest' && workers.length > 2
      ? [{ change: null, input: { workers: workers.length - 1 } }]
      : []
  let advice = await best([...changesOf(run), ...withoutSlowest])
  for (const model of smallerModels(config)) advice ??= await best([model])
  return advice
}

/**
 * Estimates the speed of all uplinks, or of the one slow uplink, from the time that a step takes.
 * Null if steps do not wait for the uplinks.
 */
async function rateBehind(
  now: Rehearsal,
  stepSeconds: number,
  slowUplink: number,
): Promise<number | null> {
  const takes = (secondsPerBit: number) =>
    secondsPerStep({
      ...now,
      linksFrom: (from) => ({
        ...now.linksFrom(from),
        ...((slowUplink < 0 || from === slowUplink) && { bitsPerSecond: 1 / secondsPerBit }),
      }),
    })
  let low = { secondsPerBit: 0, seconds: await secondsPerStep(now) }
  let high: typeof low | null = null
  if (low.seconds > (1 - CLOSE) * stepSeconds) return null
  // Once messages take longer than the computing meanwhile, the time of a step grows in proportion
  // to theirs.
  let secondsPerBit = (stepSeconds - low.seconds) / (32 * parametersOf(now.config))
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const tried = { secondsPerBit, seconds: await takes(secondsPerBit) }
    if (Math.abs(tried.seconds - stepSeconds) < CLOSE * stepSeconds) break
    if (tried.seconds < stepSeconds) low = tried
    else high = tried
    const share = high && (stepSeconds - low.seconds) / (high.seconds - low.seconds)
    secondsPerBit = high
      ? low.secondsPerBit + Number(share) * (high.secondsPerBit - low.secondsPerBit)
      : 4 * secondsPerBit
  }
  return 1 / secondsPerBit
}

/** Changes that make messages fewer or shorter. Those that affect training least come first. */
function changesOf({ config, oneBrowser }: RunPace): Change[] {
  const { algorithm, links } = config
  const { partners, compressors = 0 } = findAlgorithm(algorithm) ?? {}
  const changes: Change[] = []
  if (oneBrowser && links === 'webrtc')
    changes.push({
      change: 'With direct links between the tabs',
      input: { links: 'direct' },
      linkSpeedup: DIRECT_SPEEDUP,
    })
  if (partners === 'everybody')
    changes.push({
      change: 'With averages that travel around a ring',
      input: { aggregation: 'ring' },
    })
  changes.push({ change: 'With 16-bit values', input: { float16: true } })
  if (partners === 'neighbors')
    changes.push(
      { change: 'With a ring as the topology', input: { topology: 'ring', graph: '' } },
      {
        change: 'With one partner at a time, by random matching',
        input: { topology: 'random-matching', graph: '' },
      },
    )
  const { beta = 0, localSteps = 1 } = algorithm
  // More local steps would make the model worse.
  if (['d-sum', 'd-psgd', 'd-psgd-m'].includes(algorithm.id) && localSteps === 1) {
    changes.push({
      change: 'With OLDSGD, which sends while it computes',
      input: { algorithm: { id: 'oldsgd', beta, localSteps } },
    })
  }
  if (compressors > 0)
    changes.push({
      change: 'With top-k at 1 %',
      input: { compressor: { id: 'top-k', ratio: 0.01 } },
    })
  if (typeof algorithm.localSteps === 'number') {
    const localSteps = Math.min(10_000, 4 * algorithm.localSteps)
    changes.push({
      change: `With ${localSteps} local steps`,
      input: { algorithm: { ...algorithm, localSteps } },
    })
  }
  return changes
}

/**
 * The last resort, from the largest model to the smallest, because they learn something else. The
 * prediction ignores that they also compute less.
 */
function smallerModels(config: RunConfig): Change[] {
  // A hidden layer without convolutions is of no use for images, and only people know their own
  // layers.
  if (hasGroups(config)) return []
  return modelNames
    .filter(
      (model) =>
        model !== 'mlp' &&
        model !== 'own-layers' &&
        !isPretrained(model) &&
        canModelLearnFrom(model, config),
    )
    .map((model) => ({
      change: `With the smaller model ${model}`,
      input: { model },
      size: parametersOf({ ...config, model }),
    }))
    .filter(({ size }) => size < parametersOf(config))
    .sort((a, b) => b.size - a.size)
}

/**
 * Returns the configuration with other settings; null if they are not possible or change nothing.
 */
function configWith(config: RunConfig, input: Partial<RunConfigInput>): RunConfig | null {
  try {
    const changed = parseRunConfig({ ...config, ...input })
    if (!isChanging(changed.topology)) mixingMatrix(topologyOf(changed), changed.workers)
    return isSameConfig(changed, config) ? null : changed
  } catch (error) {
    if (error instanceof ConfigError || error instanceof LabError) return null
    throw error
  }
}
