import { useEffect, useMemo, useState } from 'react'
import type { WorkerEvent } from '../../cluster/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { isActive } from '../base/state.ts'
import { useActions } from '../lab/actions-context.ts'
import { useInsight } from '../lab/predictions/insight-store.ts'
import { useLiveMetrics } from '../lab/run/live-metrics.ts'
import {
  ALPHAS,
  createRaceConfig,
  findSliderPosition,
  type Moment,
  type Race,
} from '../lab/run/race.ts'
import { useLab } from '../lab/store.ts'
import { PageWorker } from '../lab/threads/page-worker.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { RecordedInsight } from '../record/predictions/recorded-insight.ts'
import recorded from './recorded-races.json'

export interface LiveRace {
  /** null before Start, and once the slider has dealt other pictures */
  race: Race | null
  isActive: boolean
  start(): void
  stop(): void
}

/**
 * A race in this tab. The workers that learn together are an ordinary run, which the dashboard
 * shows and keeps. Those that learn alone have a training worker of their own meanwhile, so that
 * both curves grow at once. That ends when somebody leaves the screen. Whoever comes back sees the
 * recorded curve instead, which has the same numbers.
 */
export function useLiveRace(alpha: number): LiveRace {
  const actions = useActions()
  const run = useLab(({ run, replay }) => (replay ? null : run))
  const { metrics, revision } = useLiveMetrics()
  const insight = useInsight((state) => state.insight)
  const [begun, setBegun] = useState<AbortController | null>(null)
  const [alone, setAlone] = useState<readonly Moment[]>([])
  useEffect(() => () => begun?.abort(), [begun])
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const together = useMemo(() => momentsOf(metrics, insight), [metrics, revision, insight])
  const config = run?.config
  const position = useMemo(() => (config ? findSliderPosition(config) : null), [config])
  const recorded = () =>
    recordedRace(alpha).alone.filter(({ step }) => step <= (together.at(-1)?.step ?? 0))
  return {
    race:
      position !== null && ALPHAS[position] === alpha
        ? { alone: begun ? alone : recorded(), together }
        : null,
    isActive: position !== null && isActive(run),
    start() {
      setAlone([])
      const started = actions.start(createRaceConfig(alpha, true), true)
      // A refusal is already on the screen.
      started.then(() => setBegun(raceAlone(alpha, setAlone)), logIgnored('run', 'starting a run'))
    },
    stop() {
      begun?.abort()
      actions.stop()
    },
  }
}

/**
 * The same workers with the same pictures, but none of them hears from the others. The controller
 * ends them.
 */
function raceAlone(alpha: number, onMoments: (moments: Moment[]) => void): AbortController {
  const ending = new AbortController()
  const metrics = new MetricsStore()
  const config = createRaceConfig(alpha, false)
  let finished = 0
  const onEvent = (event: WorkerEvent) => {
    if (event.type === 'ready') worker.post({ type: 'go' })
    if (event.type === 'failed') ending.abort()
    if (event.type !== 'metrics') return
    const evaluations = event.events.filter(({ type }) => type === 'evaluation')
    for (const evaluation of evaluations) metrics.add(evaluation)
    if (evaluations.length > 0) onMoments(momentsOf(metrics))
    finished += event.events.filter(({ type }) => type === 'finished').length
    if (finished === config.workers) ending.abort()
  }
  // It takes one core, and leaves the others to the run on the dashboard. If it fails, the curve
  // ends where the run has.
  const worker = new PageWorker({ onEvent, onDeath: () => ending.abort() })
  ending.signal.addEventListener('abort', () => worker.close())
  worker.post({ type: 'simulate', run: 'race-alone', config, datasetsUrl: '' })
  return ending
}

/** The evaluations that all workers have finished. */
export function momentsOf(metrics: MetricsStore, insight?: RecordedInsight): Moment[] {
  const tables = metrics.listWorkers().map(({ evaluations }) => evaluations)
  const count = Math.min(...tables.map(({ length }) => length))
  if (!Number.isFinite(count)) return []
  return Array.from({ length: count }, (_, row) => {
    const step = tables[0].at(row, 'step')
    const said = insight?.evaluations.find((evaluation) => evaluation.step === step)?.said
    return {
      step,
      accuracy: tables.reduce((sum, table) => sum + table.at(row, 'accuracy'), 0) / tables.length,
      ...(said && {
        takes: tables.map((_, worker) => said.get(worker)?.own.strip.classes.join('') ?? ''),
      }),
    }
  })
}

/** The whole recording takes less than five seconds, after which nothing moves by itself. */
const MOMENT_MS = 280

const races: readonly ({ alpha: number } & Race)[] = recorded

export const recordedRace = (alpha: number): Race =>
  races.find((race) => race.alpha === alpha) ?? races[0]

const still = window.matchMedia('(prefers-reduced-motion: reduce)')

/** Plays the recorded race with this α from its beginning. Whoever wants no motion sees its end. */
export function useRecording(alpha: number): {
  race: Race
  whole: readonly Moment[]
  isPlaying: boolean
} {
  const whole = recordedRace(alpha)
  const length = whole.together.length
  const [shown, setShown] = useState({ alpha, count: still.matches ? length : 1 })
  const count = shown.alpha === alpha ? shown.count : 1
  useEffect(() => {
    if (count >= length || still.matches) return
    const timer = setTimeout(() => setShown({ alpha, count: count + 1 }), MOMENT_MS)
    return () => clearTimeout(timer)
  }, [alpha, count, length])
  const seen = still.matches ? length : count
  return {
    race: { alone: whole.alone.slice(0, seen), together: whole.together.slice(0, seen) },
    whole: whole.together,
    isPlaying: seen < length,
  }
}
