/* Gives components the metrics of the run on screen, at the pace of redraws.ts. */

import { useEffect, useState } from 'react'
import {
  buildModel,
  getDataNouns,
  isText,
  resolveInputFormat,
  usesClientSampling,
} from '../../../engine/index.ts'
import { formatRate } from '../../base/format.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useLab } from '../store.ts'
import { cancelDraw, scheduleDraw } from './redraws.ts'

interface Snapshot {
  metrics: MetricsStore
  revision: number
}

/**
 * A *revision* is a number that changes whenever a component must be redrawn. This default one
 * changes with every event.
 */
const countAllEvents = (metrics: MetricsStore) => metrics.receivedEventCount

/**
 * Returns the metrics of the run on screen, and renders the component again when their revision has
 * changed.
 */
export function useLiveMetrics(
  getRevision: (metrics: MetricsStore) => number = countAllEvents,
): Snapshot {
  const [snapshot, setSnapshot] = useState(() => takeSnapshot(getRevision))
  useEffect(() => {
    const draw = () => setSnapshot((previous) => reuseSnapshot(previous, takeSnapshot(getRevision)))
    const unsubscribe = useLab.subscribe((state, previous) => {
      if (state.metricsVersion !== previous.metricsVersion || state.metrics !== previous.metrics)
        scheduleDraw(draw)
    })
    // Metrics may have arrived between the first drawing and this subscription.
    scheduleDraw(draw)
    return () => {
      cancelDraw(draw)
      unsubscribe()
    }
  }, [getRevision])
  return snapshot
}

function takeSnapshot(getRevision: (metrics: MetricsStore) => number): Snapshot {
  const { metrics } = useLab.getState()
  return { metrics, revision: getRevision(metrics) }
}

const reuseSnapshot = (previous: Snapshot, current: Snapshot) =>
  previous.metrics === current.metrics && previous.revision === current.revision
    ? previous
    : current

/**
 * Returns a function that formats the throughput of the run on screen. For text, it counts tokens,
 * because an example of such a run is a whole context window.
 */
export function useThroughputFormatter(): (examplesPerSecond: number) => string {
  const config = useLab(({ run }) => run?.config)
  if (!config) return formatRate
  if (!isText(config.dataset))
    return (perSecond) => formatRate(perSecond, getDataNouns(config.dataset).examples)
  const { imageShape, classNames } = resolveInputFormat(config)
  const { positions: tokensPerExample } = buildModel(config.model, {
    imageShape,
    classes: classNames.length,
  })
  return (examplesPerSecond) => formatRate(examplesPerSecond * tokensPerExample, 'tokens')
}

/** A run is stale if no metric has arrived for this time plus the duration of this many steps. */
const STALE_MS = 6_000
const STALE_STEPS = 4

/**
 * Returns the whole seconds since the last metric of a stale run, or null while metrics arrive as
 * expected.
 */
export function useStaleSeconds(): number | null {
  return useLab(({ run, metrics, nowMs, lastActivityAtMs }) => {
    if (run?.phase !== 'running' || lastActivityAtMs === 0) return null
    // In a cross-device run, the duration of a round is unknown until the first metric arrives.
    if (usesClientSampling(run.config) && metrics.isEmpty) return null
    const silentMs = nowMs - lastActivityAtMs
    return silentMs > STALE_MS + STALE_STEPS * findSlowestStepMs(metrics)
      ? Math.floor(silentMs / 1_000)
      : null
  })
}

/** Returns how long the slowest worker took for its last step. */
function findSlowestStepMs(metrics: MetricsStore): number {
  return Math.max(
    0,
    ...metrics
      .listWorkers()
      .map(({ steps }) =>
        steps.length > 0 ? steps.last('computeMs') + steps.last('exchangeMs') : 0,
      ),
  )
}
