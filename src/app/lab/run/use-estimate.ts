/*
 * How long a run will take on this device, from a short measurement of its model and from the runs
 * that it has finished.
 */

import { useWindowEvent } from '@mantine/hooks'
import { useEffect, useState } from 'react'
import { estimateComputeSeconds, type LocalWorkers } from '../../../cluster/index.ts'
import { getSpeedKey, LARGE_MODEL_SIZE, type RunConfig } from '../../../engine/index.ts'
import { usableLocks } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { useKeptRuns } from '../past-runs/kept-runs.ts'
import { useLab } from '../store.ts'
import { inThread } from '../threads/job-thread.ts'
import type { DevicePace } from '../threads/jobs.ts'

/** Whoever is still typing or clicking does not start a measurement with every change. */
const MEASURE_AFTER_MS = 600
/** So many of the latest runs with the same model correct an estimate. */
const LEARNED_FROM = 5

/**
 * @param waitsForUse The thread's code is a fifth of the page. With this, a class that only opens
 * the address does not load it.
 */
export function useEstimate(config: RunConfig, isSimulated: boolean, waitsForUse = false) {
  const cores = useLab((state) => state.cores)
  const inThisBrowser = useLab(
    ({ room }) =>
      listFreeTabs(room).filter(({ self, browser }) => self || browser === 'this').length,
  )
  const here = isSimulated ? config.workers : Math.min(config.workers, Math.max(1, inThisBrowser))
  const workers: LocalWorkers = isSimulated ? { kind: 'simulated' } : { kind: 'tabs', count: here }
  const kept = useKeptRuns(({ runs }) => runs)
  const computed = (run: RunConfig, { speed, threads, exchangeSecondsPerStep }: DevicePace) =>
    (here / config.workers) *
    (estimateComputeSeconds(run, speed) / threads + run.steps * exchangeSecondsPerStep)
  // An imported run has no backends, and may come from any device.
  const alike = (kept ?? [])
    .filter(
      ({ end, simulated, backends, figures }) =>
        end === 'finished' && simulated === isSimulated && backends[0] && figures.seconds > 1,
    )
    .filter(
      (run) =>
        run.config.workers === config.workers && getSpeedKey(run.config) === getSpeedKey(config),
    )
    .slice(0, LEARNED_FROM)
  return {
    pace: usePace(config, workers, cores, { waitsForUse }),
    hasOtherDevices: here < config.workers,
    /** Whether all tabs are in this browser, and would exchange for longer than they compute. */
    isPacedByWebRtc: ({ speed, threads, exchangeSecondsPerStep }: DevicePace): boolean =>
      here === config.workers &&
      config.steps * exchangeSecondsPerStep > estimateComputeSeconds(config, speed) / threads,
    /** @param run the same with any length */
    secondsOf(run: RunConfig, pace: DevicePace): number {
      const seconds = computed(run, pace)
      const errors = alike.map((past) => {
        const expected = computed(past.config, pace)
        // Much of a short run's error comes from its start, so it says less about a longer run.
        return (past.figures.seconds / expected) ** Math.sqrt(Math.min(1, expected / seconds))
      })
      // The median, because a run may have been paused.
      return seconds * (errors.sort((a, b) => a - b)[(errors.length - 1) >> 1] ?? 1)
    },
  }
}

export type Estimate = ReturnType<typeof useEstimate>

/** `unknown`: it cannot be measured, or not now. */
type Pace = DevicePace | 'measuring' | 'unknown'

const paces = new Map<string, Pace>()

/** Measures in a thread of its own, but not beside a run or in a hidden tab. */
function usePace(
  config: RunConfig,
  localWorkers: LocalWorkers,
  cores: number,
  { waitsForUse }: { waitsForUse: boolean },
): Pace {
  const { algorithm, compressor, aggregation, topology, graph, float16, links, workers } = config
  const compression = [
    compressor,
    config.compressUpdates,
    config.valueBits,
    config.compressDownlink,
  ]
  const key = JSON.stringify([
    getSpeedKey(config),
    cores,
    workers,
    localWorkers,
    localWorkers.kind === 'tabs' && [
      algorithm,
      compression,
      aggregation,
      topology,
      graph,
      float16,
      links,
    ],
  ])
  const isBusy = useLab(
    ({ run, room }) => isActive(run) || room.tabs.some(({ self, hidden }) => self && hidden),
  )
  const isUsed = useIsUsed()
  // The worker of the last run keeps its memory, and a measurement would need as much again.
  const isFull = useLab(({ run, replay }) => !replay && (run?.parameters ?? 0) > LARGE_MODEL_SIZE)
  const waits = isBusy || isFull || (waitsForUse && !isUsed)
  const [, setMeasured] = useState('')
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key has all of the configuration that matters
  useEffect(() => {
    if (waits || paces.has(key)) return
    const ending = new AbortController()
    const measure = async () => {
      // Start will say why a backend does not work.
      const alone = () =>
        inThread((jobs) => jobs.measurePace(config, localWorkers, cores), ending.signal).catch(
          () => 'unknown' as const,
        )
      // Tabs that measured at the same time would each find the device slow. An aborted thread may
      // never answer.
      const aborted = new Promise<Pace>((resolve) =>
        ending.signal.addEventListener('abort', () => resolve('unknown')),
      )
      const inTurn = () => (ending.signal.aborted ? aborted : Promise.race([alone(), aborted]))
      const locks = await usableLocks()
      const pace = await (locks ? locks.request('tabswarm pace', inTurn) : inTurn())
      if (ending.signal.aborted) return
      paces.set(key, pace)
      setMeasured(key)
    }
    const timer = setTimeout(measure, MEASURE_AFTER_MS)
    return () => {
      clearTimeout(timer)
      ending.abort()
    }
  }, [key, waits])
  return paces.get(key) ?? (waits ? 'unknown' : 'measuring')
}

/** Whether somebody has pointed, clicked or typed on this screen. */
function useIsUsed(): boolean {
  const [isUsed, setIsUsed] = useState(false)
  useWindowEvent('mousemove', () => setIsUsed(true))
  useWindowEvent('click', () => setIsUsed(true))
  useWindowEvent('keydown', () => setIsUsed(true))
  return isUsed
}
