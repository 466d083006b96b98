/*
 * The curves of the start page's toy *race*, in which the same workers train once alone and once
 * together with gossip. The curves come from live training in this tab, or from a recording. α is
 * the Dirichlet parameter of the data's skew, and an *insight* holds a run's sample predictions.
 */

import { useEffect, useMemo, useState } from 'react'
import type { WorkerEvent } from '../../cluster/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { isActive } from '../base/state.ts'
import { useActions } from '../lab/actions-context.ts'
import { useInsight } from '../lab/predictions/insight-store.ts'
import { useLiveMetrics } from '../lab/run/live-metrics.ts'
import {
  createRaceConfig,
  findSliderPosition,
  RACE_ALPHAS,
  type Race,
  type RaceEvaluation,
} from '../lab/run/race.ts'
import { useLab } from '../lab/store.ts'
import { PageWorker } from '../lab/threads/page-worker.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { RecordedInsight } from '../record/predictions/recorded-insight.ts'
import recorded from './recorded-races.json'

export interface LiveRace {
  /** null before Start, and after the slider has moved to another α */
  race: Race | null
  isActive: boolean
  start(): void
  stop(): void
}

/**
 * Runs a race in this tab. The workers that gossip are an ordinary run, which the dashboard shows
 * and stores. Those that train alone get a thread of their own, so that both curves grow at once.
 * That thread ends when the user leaves the screen. A user who comes back sees the recorded curve
 * instead, which has the same numbers.
 */
export function useLiveRace(alpha: number): LiveRace {
  const actions = useActions()
  const run = useLab(({ run, replay }) => (replay ? null : run))
  const { metrics, revision } = useLiveMetrics()
  const insight = useInsight((state) => state.insight)
  const [aloneController, setAloneController] = useState<AbortController | null>(null)
  const [aloneCurve, setAloneCurve] = useState<readonly RaceEvaluation[]>([])
  useEffect(() => () => aloneController?.abort(), [aloneController])
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const togetherCurve = useMemo(
    () => listRaceEvaluations(metrics, insight),
    [metrics, revision, insight],
  )
  const config = run?.config
  const sliderPosition = useMemo(() => (config ? findSliderPosition(config) : null), [config])
  const getRecordedAloneCurve = () =>
    findRecordedRace(alpha).alone.filter(({ step }) => step <= (togetherCurve.at(-1)?.step ?? 0))
  return {
    race:
      sliderPosition !== null && RACE_ALPHAS[sliderPosition] === alpha
        ? { alone: aloneController ? aloneCurve : getRecordedAloneCurve(), together: togetherCurve }
        : null,
    isActive: sliderPosition !== null && isActive(run),
    start() {
      setAloneCurve([])
      const isSimulated = true
      const started = actions.start(createRaceConfig(alpha, 'together'), isSimulated)
      // If the run cannot start, the action has already shown the reason to the user.
      started.then(
        () => setAloneController(startTrainingAlone(alpha, setAloneCurve)),
        logIgnored('run', 'starting a run'),
      )
    },
    stop() {
      aloneController?.abort()
      actions.stop()
    },
  }
}

/**
 * Trains the race's workers without communication, in a new thread. Aborting the returned
 * controller ends it.
 */
function startTrainingAlone(
  alpha: number,
  onEvaluations: (evaluations: RaceEvaluation[]) => void,
): AbortController {
  const abortController = new AbortController()
  const metrics = new MetricsStore()
  const config = createRaceConfig(alpha, 'alone')
  let finishedWorkerCount = 0
  const onEvent = (event: WorkerEvent) => {
    if (event.type === 'ready') thread.post({ type: 'go' })
    if (event.type === 'failed') abortController.abort()
    if (event.type !== 'metrics') return
    const evaluations = event.events.filter(({ type }) => type === 'evaluation')
    for (const evaluation of evaluations) metrics.add(evaluation)
    if (evaluations.length > 0) onEvaluations(listRaceEvaluations(metrics))
    finishedWorkerCount += event.events.filter(({ type }) => type === 'finished').length
    if (finishedWorkerCount === config.workers) abortController.abort()
  }
  // The thread takes one core, and leaves the others to the run on the dashboard. If it fails, its
  // curve just ends.
  const thread = new PageWorker({ onEvent, onDeath: () => abortController.abort() })
  abortController.signal.addEventListener('abort', () => thread.close())
  thread.post({ type: 'simulate', run: 'race-alone', config, datasetsUrl: '' })
  return abortController
}

/** Returns the evaluations that all workers have finished. */
function listRaceEvaluations(metrics: MetricsStore, insight?: RecordedInsight): RaceEvaluation[] {
  const evaluationTables = metrics.listWorkers().map(({ evaluations }) => evaluations)
  const count = Math.min(...evaluationTables.map(({ length }) => length))
  if (!Number.isFinite(count)) return []
  return Array.from({ length: count }, (_, row) => {
    const step = evaluationTables[0].at(row, 'step')
    const predictionsByWorker = insight?.evaluations.find(
      (evaluation) => evaluation.step === step,
    )?.said
    return {
      step,
      accuracy:
        evaluationTables.reduce((sum, table) => sum + table.at(row, 'accuracy'), 0) /
        evaluationTables.length,
      ...(predictionsByWorker && {
        /** For each worker, the classes that its local model predicts for the shown test images. */
        takes: evaluationTables.map(
          (_, worker) => predictionsByWorker.get(worker)?.own.strip.classes.join('') ?? '',
        ),
      }),
    }
  })
}

/** The playback speed of a recorded race. The whole of it takes less than five seconds. */
const MS_PER_EVALUATION = 280

const recordedRaces: readonly ({ alpha: number } & Race)[] = recorded

const findRecordedRace = (alpha: number): Race =>
  recordedRaces.find((race) => race.alpha === alpha) ?? recordedRaces[0]

const reducedMotionQuery = window.matchMedia('(prefers-reduced-motion: reduce)')

/**
 * Plays the recorded race with this α from its beginning. Users who prefer reduced motion see its
 * end.
 */
export function useRecordedRace(alpha: number): {
  race: Race
  allTogetherEvaluations: readonly RaceEvaluation[]
  isPlaying: boolean
} {
  const fullRace = findRecordedRace(alpha)
  const evaluationCount = fullRace.together.length
  const [playback, setPlayback] = useState({
    alpha,
    count: reducedMotionQuery.matches ? evaluationCount : 1,
  })
  const count = playback.alpha === alpha ? playback.count : 1
  useEffect(() => {
    if (count >= evaluationCount || reducedMotionQuery.matches) return
    const timer = setTimeout(() => setPlayback({ alpha, count: count + 1 }), MS_PER_EVALUATION)
    return () => clearTimeout(timer)
  }, [alpha, count, evaluationCount])
  const visibleCount = reducedMotionQuery.matches ? evaluationCount : count
  return {
    race: {
      alone: fullRace.alone.slice(0, visibleCount),
      together: fullRace.together.slice(0, visibleCount),
    },
    allTogetherEvaluations: fullRace.together,
    isPlaying: visibleCount < evaluationCount,
  }
}
