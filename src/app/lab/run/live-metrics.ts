import { useEffect, useState } from 'react'
import { flushSync } from 'react-dom'
import {
  buildModel,
  hasClients,
  isText,
  nounsOf,
  resolveInputFormat,
} from '../../../engine/index.ts'
import { formatRate } from '../../base/format.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useLab } from '../store.ts'

/**
 * Drawing takes CPU time from the training workers. The browser needs about three times as much
 * again as is measured here.
 */
const LIVE = { shortestPauseMs: 250, longestPauseMs: 2_000, pausePerDrawingMs: 60 }
/**
 * A recording has the CPU to itself, and must follow the slider. Slow devices draw it less often,
 * so that the page still answers.
 */
const REPLAY = { shortestPauseMs: 100, longestPauseMs: 500, pausePerDrawingMs: 5 }
/**
 * The example for first visitors plays while the page is still opening, so it leaves most of the
 * time to that.
 */
const EXAMPLE = { shortestPauseMs: 250, longestPauseMs: 1_000, pausePerDrawingMs: 20 }
/**
 * If drawing takes longer than this, it continues in the next frame, so that the page stays
 * responsive.
 */
const FRAME_MS = 20

interface Snapshot {
  metrics: MetricsStore
  revision: number
}

/** The default revision, which changes with every event. */
const countAllEvents = (metrics: MetricsStore) => metrics.receivedEventCount

/** The metrics of the run for one panel, which is drawn again when its revision has changed. */
export function useLiveMetrics(
  revisionOf: (metrics: MetricsStore) => number = countAllEvents,
): Snapshot {
  const [snapshot, setSnapshot] = useState(() => takeSnapshot(revisionOf))
  useEffect(() => {
    const draw = () => setSnapshot((before) => reuseSnapshot(before, takeSnapshot(revisionOf)))
    const stop = useLab.subscribe((state, before) => {
      if (state.metricsVersion !== before.metricsVersion || state.metrics !== before.metrics)
        drawSoon(draw)
    })
    // Metrics may have arrived between the first drawing and this subscription.
    drawSoon(draw)
    return () => {
      pendingDraws.delete(draw)
      stop()
    }
  }, [revisionOf])
  return snapshot
}

/**
 * Panels that need drawing. They are drawn together, because the browser's own work depends on the
 * number of frames, hardly on what changes in them.
 */
const pendingDraws = new Set<() => void>()
let pause: ReturnType<typeof setTimeout> | null = null
let frameRequested = false
let endedAtMs = Number.NEGATIVE_INFINITY
let tookMs = 0

function drawSoon(draw: () => void): void {
  pendingDraws.add(draw)
  if (pause !== null || frameRequested) return
  const { replay } = useLab.getState()
  const replayPace = replay?.isExample ? EXAMPLE : REPLAY
  const { shortestPauseMs, longestPauseMs, pausePerDrawingMs } = replay ? replayPace : LIVE
  const pauseMs = Math.min(longestPauseMs, Math.max(shortestPauseMs, pausePerDrawingMs * tookMs))
  tookMs = 0
  pause = setTimeout(drawNext, endedAtMs + pauseMs - performance.now())
}

/**
 * Draws all waiting panels in the next frame, so that they match what else changes on the screen
 * now.
 */
export function drawNext(): void {
  if (pause !== null) clearTimeout(pause)
  pause = null
  if (frameRequested) return
  frameRequested = true
  // In a hidden page, this waits until the page becomes visible.
  requestAnimationFrame(drawWaiting)
}

function drawWaiting(): void {
  frameRequested = false
  const startMs = performance.now()
  for (const draw of pendingDraws) {
    pendingDraws.delete(draw)
    flushSync(draw)
    if (performance.now() - startMs > FRAME_MS) break
  }
  endedAtMs = performance.now()
  tookMs += endedAtMs - startMs
  if (pendingDraws.size > 0) drawNext()
}

function takeSnapshot(revisionOf: (metrics: MetricsStore) => number): Snapshot {
  const { metrics } = useLab.getState()
  return { metrics, revision: revisionOf(metrics) }
}

const reuseSnapshot = (before: Snapshot, now: Snapshot) =>
  before.metrics === now.metrics && before.revision === now.revision ? before : now

/**
 * Returns a function that says how fast the run on screen trains. For text, it counts characters,
 * because an image of such a run is a stretch that the model sees at once.
 */
export function useRateText(): (imagesPerSecond: number) => string {
  const config = useLab(({ run }) => run?.config)
  if (!config) return formatRate
  if (!isText(config.dataset))
    return (perSecond) => formatRate(perSecond, nounsOf(config.dataset).examples)
  const { imageShape, classNames } = resolveInputFormat(config)
  const { positions } = buildModel(config.model, { imageShape, classes: classNames.length })
  return (imagesPerSecond) => formatRate(imagesPerSecond * positions, 'tokens')
}

/** A run counts as silent after this time and this many steps without any metric. */
const STALE_MS = 6_000
const STALE_STEPS = 4

/** Whole seconds without a metric during a running run; null while metrics arrive as expected. */
export function useStaleSeconds(): number | null {
  return useLab(({ run, metrics, nowMs, lastNewsMs }) => {
    if (run?.phase !== 'running' || lastNewsMs === 0) return null
    // Nobody knows yet how long a round of its clients takes.
    if (hasClients(run.config) && metrics.isEmpty) return null
    const silentMs = nowMs - lastNewsMs
    return silentMs > STALE_MS + STALE_STEPS * findSlowestStepMs(metrics)
      ? Math.floor(silentMs / 1_000)
      : null
  })
}

/** Milliseconds that the slowest worker needed for its last step. */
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
