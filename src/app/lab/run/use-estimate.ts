/*
 * Estimates how long a run will take on this device. A short benchmark of its model gives the
 * device's *pace*, and the durations of similar finished runs correct the result.
 */

import { useWindowEvent } from '@mantine/hooks'
import { useEffect, useState } from 'react'
import {
  type DevicePace,
  estimateStartUpSeconds,
  estimateTrainingSeconds,
  type LocalWorkers,
} from '../../../cluster/index.ts'
import { getSpeedKey, LARGE_MODEL_SIZE, type RunConfig } from '../../../engine/index.ts'
import { getLockManager } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { useStoredRuns } from '../past-runs/stored-runs.ts'
import { useLab } from '../store.ts'
import { runInThread } from '../threads/job-thread.ts'

const MEASURE_DEBOUNCE_MS = 600
/** At most this many of the latest runs with the same model correct an estimate. */
const MAX_CALIBRATION_RUNS = 5

/**
 * Returns this device's pace, and a function that estimates a run's duration from it.
 * @param waitsForInteraction measures only after the user has interacted with the page. The
 * benchmark's code is a fifth of the page's download, which is spared to visitors who only watch.
 */
export function useDurationEstimate(
  config: RunConfig,
  isSimulated: boolean,
  waitsForInteraction = false,
) {
  const cores = useLab((state) => state.cores)
  const localTabCount = useLab(
    ({ room }) =>
      listFreeTabs(room).filter(({ self, browser }) => self || browser === 'this').length,
  )
  const localWorkerCount = isSimulated
    ? config.workers
    : Math.min(config.workers, Math.max(1, localTabCount))
  const localWorkers: LocalWorkers = isSimulated
    ? { kind: 'simulated' }
    : { kind: 'tabs', count: localWorkerCount }
  const storedRuns = useStoredRuns(({ runs }) => runs)
  const predictSeconds = (runConfig: RunConfig, pace: DevicePace) =>
    (localWorkerCount / config.workers) * estimateTrainingSeconds(runConfig, pace)
  // Runs without a recorded backend are left out: they were imported, and may come from any device.
  const similarRuns = (storedRuns ?? [])
    .filter(
      ({ end, simulated, backends, figures: results }) =>
        end === 'finished' && simulated === isSimulated && backends[0] && results.seconds > 1,
    )
    .filter(
      (run) =>
        run.config.workers === config.workers && getSpeedKey(run.config) === getSpeedKey(config),
    )
    .slice(0, MAX_CALIBRATION_RUNS)
  return {
    pace: usePace(config, localWorkers, cores, { waitsForInteraction }),
    hasOtherDevices: localWorkerCount < config.workers,
    /** @param runConfig the hook's configuration, possibly with another number of steps */
    estimateSeconds(runConfig: RunConfig, pace: DevicePace): number {
      const seconds = predictSeconds(runConfig, pace)
      const correctionFactors = similarRuns.map((pastRun) => {
        const predictedSeconds = predictSeconds(pastRun.config, pace)
        // The first steps of a run are slow, so a short past run counts less for a longer run.
        const weight = Math.sqrt(Math.min(1, predictedSeconds / seconds))
        return (pastRun.figures.seconds / predictedSeconds) ** weight
      })
      // The median factor is used, because a past run may have been paused.
      correctionFactors.sort((a, b) => a - b)
      const medianIndex = Math.floor((correctionFactors.length - 1) / 2)
      const trainingSeconds = seconds * (correctionFactors[medianIndex] ?? 1)
      return estimateStartUpSeconds(localWorkerCount, pace) + trainingSeconds
    },
  }
}

export type DurationEstimate = ReturnType<typeof useDurationEstimate>

/** 'unknown' means that the measurement has failed, or must wait. */
type Pace = DevicePace | 'measuring' | 'unknown'

const paceCache = new Map<string, Pace>()

/** Measures the pace in a thread of its own, but not during a run or in a hidden tab. */
function usePace(
  config: RunConfig,
  localWorkers: LocalWorkers,
  cores: number,
  { waitsForInteraction }: { waitsForInteraction: boolean },
): Pace {
  const { algorithm, compressor, aggregation, topology, graph, float16, links, workers } = config
  const compressionSettings = [
    compressor,
    config.compressUpdates,
    config.valueBits,
    config.compressDownlink,
  ]
  const exchangeSettings = [
    algorithm,
    compressionSettings,
    aggregation,
    topology,
    graph,
    float16,
    links,
  ]
  const cacheKey = JSON.stringify([
    getSpeedKey(config),
    cores,
    workers,
    localWorkers,
    // Only real tabs spend time on exchanging vectors.
    localWorkers.kind === 'tabs' && exchangeSettings,
  ])
  const isBusy = useLab(
    ({ run, room, isLaunching }) =>
      isLaunching || isActive(run) || room.tabs.some(({ self, hidden }) => self && hidden),
  )
  const hasInteracted = useHasInteracted()
  // The worker of the last run keeps its memory, and a measurement would need as much again.
  const holdsLargeModel = useLab(
    ({ run, replay }) => !replay && (run?.parameters ?? 0) > LARGE_MODEL_SIZE,
  )
  const mustWait = isBusy || holdsLargeModel || (waitsForInteraction && !hasInteracted)
  // Setting this renders the component again when a measurement has arrived in the cache.
  const [, setMeasuredKey] = useState('')
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key has all of the configuration that matters
  useEffect(() => {
    if (mustWait || paceCache.has(cacheKey)) return
    const abortController = new AbortController()
    const measure = async () => {
      // A failure is not reported here, because Start will explain why a backend does not work.
      const measureInThread = () =>
        runInThread(
          (jobs) => jobs.measurePace(config, localWorkers, cores),
          abortController.signal,
        ).catch(() => 'unknown' as const)
      // An aborted thread may never answer, so the abort itself ends the wait.
      const abortedPace = new Promise<Pace>((resolve) =>
        abortController.signal.addEventListener('abort', () => resolve('unknown')),
      )
      const measureUnlessAborted = () =>
        abortController.signal.aborted
          ? abortedPace
          : Promise.race([measureInThread(), abortedPace])
      // Tabs take turns, because if they measured at the same time, each would find the device
      // slow.
      const locks = await getLockManager()
      const pace = await (locks
        ? locks.request('tabswarm pace', measureUnlessAborted)
        : measureUnlessAborted())
      if (abortController.signal.aborted) return
      paceCache.set(cacheKey, pace)
      setMeasuredKey(cacheKey)
    }
    const timer = setTimeout(measure, MEASURE_DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      abortController.abort()
    }
  }, [cacheKey, mustWait])
  return paceCache.get(cacheKey) ?? (mustWait ? 'unknown' : 'measuring')
}

/** Whether somebody has pointed, clicked or typed on this screen. */
function useHasInteracted(): boolean {
  const [hasInteracted, setHasInteracted] = useState(false)
  useWindowEvent('mousemove', () => setHasInteracted(true))
  useWindowEvent('click', () => setHasInteracted(true))
  useWindowEvent('keydown', () => setHasInteracted(true))
  return hasInteracted
}
