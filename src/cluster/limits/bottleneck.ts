/*
 * Finds a run's bottleneck: computing, the network, or one straggler. It then tries changes of
 * single settings in dry runs on simulated clocks (dry-run.ts), to advise the one that would help
 * most.
 */

import {
  ConfigError,
  canModelLearnFrom,
  findAlgorithm,
  getProgressUnit,
  hasGroups,
  isPretrained,
  isSameConfig,
  isTimeVarying,
  LabError,
  mixingMatrix,
  modelNames,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
  resolveTopology,
  sum,
  type WaitedFor,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { countSharedParameters, type DryRun, predictStepSeconds } from './dry-run.ts'
import { wouldBenefitFromCompression } from './duration.ts'

/** How a worker spends a gradient step, on average. */
export interface WorkerPace {
  rank: number
  /** Time for computing, and for writing and reading messages. */
  busyMs: number
  /** Time for sending messages, and for waiting for those of others. */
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
export interface Bottleneck {
  /** The cause. With `slowest`, the others wait for one worker that computes longer. */
  by: 'computing' | 'links' | 'slowest'
  /** The fraction of the time that it takes. */
  share: number
  /** Rank of the worker that causes it; null if it is not a single one. */
  rank: number | null
  stepSeconds: number
  /** Null if no single setting saves a fifth of the time, and for runs with very many workers. */
  advice: Advice | null
  /**
   * Set if the workers are tabs of one browser that use all cores, and send so much uncompressed
   * data that WebRTC slows their computing down.
   */
  isBusyWithWebRtc?: true
}

interface Advice {
  /**
   * Describes the change as the beginning of a sentence, such as "With 16 local steps". Null if the
   * advice is to train without the slowest worker.
   */
  change: string | null
  /** The run's configuration with this change. */
  config: RunConfig
  /** Predicted time for a step. */
  stepSeconds: number
}

/** A change must save at least this fraction of the time. */
const MIN_SAVING = 0.2
/**
 * To replace the best change so far, another must take less than this fraction of its time. Changes
 * that affect training least come first, and so win if the gain is similar.
 */
const CLEAR_GAIN_RATIO = 0.9
/** With more workers, it would take seconds to try other settings. */
const MAX_WORKERS_FOR_ADVICE = 40
/** Relative error allowed when the speed of the links is estimated. */
const SPEED_TOLERANCE = 0.03
const MAX_SEARCH_STEPS = 8
/** The factor by which the search slows the links down until it has an upper bound. */
const SEARCH_GROWTH = 4
/** A worker is always late if each of its partners spends more than this share of its waits on it. */
const MIN_LATE_SHARE = 0.8
/** The advice multiplies the local steps by this factor, up to the limit. */
const LOCAL_STEPS_FACTOR = 4
const MAX_LOCAL_STEPS = 10_000
/**
 * The assumed one-way latency, as between two homes. A browser's own delays on one machine are
 * about as long (scripts/bench/wire.mts).
 */
const LATENCY_MS = 10
/** How much faster messages between workers within one browser are (scripts/bench/wire.mts). */
const DIRECT_SPEEDUP = 10

/** Finds the bottleneck of a run. Null if no worker has done a step yet. */
export async function findBottleneck(pace: RunPace): Promise<Bottleneck | null> {
  const { config } = pace
  // Messages within a browser take almost no time. A worker that waits there is waiting for the
  // CPU.
  const waitsOnlyForCpu = pace.oneBrowser && config.links === 'direct'
  const workers = waitsOnlyForCpu
    ? pace.workers.map((worker) => ({
        ...worker,
        busyMs: worker.busyMs + worker.exchangeMs,
        exchangeMs: 0,
      }))
    : pace.workers
  if (workers.length === 0) return null
  const stepMs = sum(workers.map(({ busyMs, exchangeMs }) => busyMs + exchangeMs)) / workers.length
  const [slowest, secondSlowest = slowest] = workers.toSorted((a, b) => b.busyMs - a.busyMs)
  // A step consists of the computing that all do, the extra time of the slowest, and the rest.
  const causes = [
    { by: 'computing', ms: secondSlowest.busyMs, rank: null },
    { by: 'slowest', ms: slowest.busyMs - secondSlowest.busyMs, rank: slowest.rank },
    { by: 'links', ms: stepMs - slowest.busyMs, rank: findAlwaysLateWorker(workers) },
  ] as const
  const { by: cause, ms, rank } = causes.reduce((a, b) => (b.ms > a.ms ? b : a))
  const bottleneck = {
    by: cause,
    share: Math.min(1, ms / stepMs),
    rank,
    stepSeconds: stepMs / 1000,
  }
  const canSettingsHelp =
    workers.length > 1 &&
    workers.length <= MAX_WORKERS_FOR_ADVICE &&
    secondSlowest.busyMs <= (1 - MIN_SAVING) * stepMs
  return {
    ...bottleneck,
    advice: canSettingsHelp ? await findAdvice(pace, bottleneck) : null,
    ...(isBusyWithWebRtc(pace) && { isBusyWithWebRtc: true }),
  }
}

const isBusyWithWebRtc = ({ config, oneBrowser }: RunPace): boolean =>
  Boolean(oneBrowser && config.workers >= oneBrowser.cores) && wouldBenefitFromCompression(config)

/** Describes the bottleneck in one or two sentences for users. */
export function describeBottleneck(
  { by: cause, share, rank, stepSeconds, advice, isBusyWithWebRtc }: Bottleneck,
  getWorkerName: (rank: number) => string,
): string {
  const percent = `${Math.round(100 * share)} %`
  const worker = rank === null ? '' : getWorkerName(rank)
  const diagnosis = {
    computing: `Computing takes ${percent} of the time.`,
    slowest: `The others wait for ${worker} to finish computing, ${percent} of the time.`,
    links: `Sending takes ${percent} of the time${worker && `, mostly because the connection of ${worker} is slow`}.`,
  }[cause]
  // This remedy is only for `isBusyWithWebRtc`.
  const remedy =
    'WebRTC needs the same cores. Compressed updates with 2 bits per value would free most of that.'
  if (!advice) return isBusyWithWebRtc ? `${diagnosis} ${remedy}` : diagnosis
  return `${diagnosis} ${advice.change ?? `Without ${worker}`}, each ${getProgressUnit(advice.config)} would take about ${formatStepTime(advice.stepSeconds)} instead of ${formatStepTime(stepSeconds)}.`
}

/** Formats with two digits: 21 ms, 0.21 s, 2.1 s, 210 s. */
const formatStepTime = (seconds: number) =>
  seconds < 0.1
    ? `${Number((1_000 * seconds).toPrecision(2))} ms`
    : `${Number(seconds.toPrecision(2))} s`

/**
 * Returns the one worker that nearly always keeps all its partners waiting; null if there is none
 * or more than one.
 */
function findAlwaysLateWorker(workers: readonly WorkerPace[]): number | null {
  const waitSharesByRank = new Map<number, number[]>()
  for (const { waitedFor } of workers) {
    const waitedMs = sum(waitedFor.map(({ ms }) => ms))
    for (const { rank, ms } of waitedFor)
      waitSharesByRank.set(rank, [...(waitSharesByRank.get(rank) ?? []), ms / waitedMs])
  }
  const lateRanks = [...waitSharesByRank]
    .filter(([, waitShares]) => waitShares.length > 1 && Math.min(...waitShares) > MIN_LATE_SHARE)
    .map(([rank]) => rank)
  return lateRanks.length === 1 ? lateRanks[0] : null
}

/** A candidate for the advice: its description, and the settings that it overrides. */
interface SettingChange extends Pick<Advice, 'change'> {
  settings: Partial<RunConfigInput>
  linkSpeedup?: number
}

async function findAdvice(
  pace: RunPace,
  { by: cause, rank, stepSeconds }: Omit<Bottleneck, 'advice'>,
): Promise<Advice | null> {
  const { config, workers } = pace
  const baseline: DryRun = {
    config,
    gradientSeconds: workers.map(({ busyMs }) => busyMs / 1000),
    linksFrom: () => pace.links ?? { latencyMs: LATENCY_MS },
  }
  const slowUplinkIndex =
    cause === 'links' ? workers.findIndex((worker) => worker.rank === rank) : -1
  const bitsPerSecond = pace.links
    ? null
    : await estimateUplinkSpeed(baseline, stepSeconds, slowUplinkIndex)
  const createLinkLookup =
    (speedup = 1) =>
    (senderIndex: number): LinkModel => {
      if (bitsPerSecond === null || (slowUplinkIndex >= 0 && senderIndex !== slowUplinkIndex))
        return baseline.linksFrom(senderIndex)
      return { latencyMs: LATENCY_MS, bitsPerSecond: speedup * bitsPerSecond }
    }
  // The dry run leaves out evaluations and the like. Their time is assumed to stay the same.
  const overheadSeconds =
    stepSeconds - (await predictStepSeconds({ ...baseline, linksFrom: createLinkLookup() }))

  const findBestChange = async (changes: readonly SettingChange[]): Promise<Advice | null> => {
    let bestSoFar: Advice | null = null
    for (const { change, settings, linkSpeedup } of changes) {
      const changedConfig = tryChangeConfig(config, settings)
      if (!changedConfig) continue
      // A null `change` stands for leaving out the slowest worker.
      const gradientSeconds = baseline.gradientSeconds.filter(
        (_, i) => change !== null || workers[i].rank !== rank,
      )
      const predictedSeconds =
        overheadSeconds +
        (await predictStepSeconds({
          config: changedConfig,
          gradientSeconds,
          linksFrom: createLinkLookup(linkSpeedup),
        }))
      // Tabs of one browser share its cores, which the dry run does not know.
      const seconds = Math.max(
        predictedSeconds,
        pace.oneBrowser ? sum(gradientSeconds) / pace.oneBrowser.cores : 0,
      )
      if (
        seconds <= (1 - MIN_SAVING) * stepSeconds &&
        seconds < CLEAR_GAIN_RATIO * (bestSoFar?.stepSeconds ?? Number.POSITIVE_INFINITY)
      )
        bestSoFar = { change, config: changedConfig, stepSeconds: seconds }
    }
    return bestSoFar
  }
  const withoutSlowest =
    cause === 'slowest' && workers.length > 2
      ? [{ change: null, settings: { workers: workers.length - 1 } }]
      : []
  let advice = await findBestChange([...listTrafficChanges(pace), ...withoutSlowest])
  for (const smallerModelChange of listSmallerModels(config))
    advice ??= await findBestChange([smallerModelChange])
  return advice
}

/**
 * Estimates the bits per second of all uplinks, or of the one slow uplink, by searching for the
 * speed at which a dry run takes the measured time per step. Returns null if steps do not wait for
 * the uplinks.
 * @param slowUplinkIndex the index of the worker with the slow uplink; -1 if all are alike
 */
async function estimateUplinkSpeed(
  baseline: DryRun,
  stepSeconds: number,
  slowUplinkIndex: number,
): Promise<number | null> {
  const predictSeconds = (secondsPerBit: number) =>
    predictStepSeconds({
      ...baseline,
      linksFrom: (from) => ({
        ...baseline.linksFrom(from),
        ...((slowUplinkIndex < 0 || from === slowUplinkIndex) && {
          bitsPerSecond: 1 / secondsPerBit,
        }),
      }),
    })
  let lowerBound = { secondsPerBit: 0, seconds: await predictStepSeconds(baseline) }
  let upperBound: typeof lowerBound | null = null
  if (lowerBound.seconds > (1 - SPEED_TOLERANCE) * stepSeconds) return null
  // Once messages take longer than the computing meanwhile, the time of a step grows linearly with
  // theirs. The first guess assumes one float32 model per step.
  let secondsPerBit =
    (stepSeconds - lowerBound.seconds) / (32 * countSharedParameters(baseline.config))
  for (let tries = 0; tries < MAX_SEARCH_STEPS; tries++) {
    const probe = { secondsPerBit, seconds: await predictSeconds(secondsPerBit) }
    if (Math.abs(probe.seconds - stepSeconds) < SPEED_TOLERANCE * stepSeconds) break
    if (probe.seconds < stepSeconds) lowerBound = probe
    else upperBound = probe
    if (upperBound) {
      // Regula falsi: interpolates between the bounds.
      const share = (stepSeconds - lowerBound.seconds) / (upperBound.seconds - lowerBound.seconds)
      secondsPerBit =
        lowerBound.secondsPerBit + share * (upperBound.secondsPerBit - lowerBound.secondsPerBit)
    } else secondsPerBit *= SEARCH_GROWTH
  }
  return 1 / secondsPerBit
}

/**
 * Lists changes that make messages fewer or shorter. Those that affect training least come first.
 */
function listTrafficChanges({ config, oneBrowser }: RunPace): SettingChange[] {
  const { algorithm, links } = config
  const { partners, compressorCount = 0 } = findAlgorithm(algorithm) ?? {}
  const changes: SettingChange[] = []
  if (oneBrowser && links === 'webrtc')
    changes.push({
      change: 'With direct links between the tabs',
      settings: { links: 'direct' },
      linkSpeedup: DIRECT_SPEEDUP,
    })
  if (partners === 'everybody')
    changes.push({
      change: 'With averages that travel around a ring',
      settings: { aggregation: 'ring' },
    })
  changes.push({ change: 'With 16-bit values', settings: { float16: true } })
  if (partners === 'neighbors')
    changes.push(
      { change: 'With a ring as the topology', settings: { topology: 'ring', graph: '' } },
      {
        change: 'With one partner at a time, by random matching',
        settings: { topology: 'random-matching', graph: '' },
      },
    )
  const { beta = 0, localSteps = 1 } = algorithm
  // With more than one local step, OLDSGD would make the model worse.
  if (['d-sum', 'd-psgd', 'd-psgd-m'].includes(algorithm.id) && localSteps === 1) {
    changes.push({
      change: 'With OLDSGD, which sends while it computes',
      settings: { algorithm: { id: 'oldsgd', beta, localSteps } },
    })
  }
  if (compressorCount > 0)
    changes.push({
      change: 'With top-k at 1 %',
      settings: { compressor: { id: 'top-k', ratio: 0.01 } },
    })
  if (typeof algorithm.localSteps === 'number') {
    const localSteps = Math.min(MAX_LOCAL_STEPS, LOCAL_STEPS_FACTOR * algorithm.localSteps)
    changes.push({
      change: `With ${localSteps} local steps`,
      settings: { algorithm: { ...algorithm, localSteps } },
    })
  }
  return changes
}

/**
 * Lists the smaller models, the largest first. They are the last resort, because they change what
 * is learned. The prediction ignores that they also compute less.
 */
function listSmallerModels(config: RunConfig): SettingChange[] {
  if (hasGroups(config)) return []
  // An MLP is of no use for images, and `own-layers` needs layers from the user.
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
      settings: { model },
      size: countSharedParameters({ ...config, model }),
    }))
    .filter(({ size }) => size < countSharedParameters(config))
    .sort((a, b) => b.size - a.size)
}

/**
 * Returns the configuration with other settings; null if they are not possible or change nothing.
 */
function tryChangeConfig(config: RunConfig, settings: Partial<RunConfigInput>): RunConfig | null {
  try {
    const changedConfig = parseRunConfig({ ...config, ...settings })
    // Building the matrix throws if the topology is impossible for this number of workers.
    if (!isTimeVarying(changedConfig.topology))
      mixingMatrix(resolveTopology(changedConfig), changedConfig.workers)
    return isSameConfig(changedConfig, config) ? null : changedConfig
  } catch (error) {
    if (error instanceof ConfigError || error instanceof LabError) return null
    throw error
  }
}
