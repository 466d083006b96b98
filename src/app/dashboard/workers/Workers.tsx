/*
 * The view that compares the individual workers: their results, where their time goes, who waits
 * for whom, and whether the invariants of the algorithm hold.
 */

import { createMixingSchedule } from '../../../cluster/index.ts'
import {
  findAlgorithm,
  findPartnerKind,
  stepsPerRound,
  usesClientSampling,
} from '../../../engine/index.ts'
import { formatDuration } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { HeadedTable } from '../../base/widgets/HeadedTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { gradientAnglesChart } from '../../record/charts/angles.ts'
import { consensusChart, formatConsensusDistance } from '../../record/charts/consensus.ts'
import { findOwnRank } from '../../record/cluster-view.ts'
import { isExactConsensus } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { listWaitingTimes, type WaitingTimes } from '../../record/metrics/step-times.ts'
import { LiveChart, useWorkerLines } from '../charts/LiveChart.tsx'
import { predictionTexts } from '../predictions/texts.ts'
import { WorkerName } from '../room/WorkerName.tsx'
import { Results } from './Results.tsx'
import { TimeBars } from './TimeBars.tsx'
import { workerTexts as texts } from './texts.ts'
import './workers.css'

export default function Workers() {
  // Workers that simulate clients all have the same model, so they are not compared.
  const isCrossDevice = useLab(({ run }) => run !== null && usesClientSampling(run.config))
  const workerLines = useWorkerLines()
  return (
    <div className="view workers-view">
      <Results />
      <TimeBars />
      <WaitingTable />
      {!isCrossDevice && <LiveChart chart={gradientAnglesChart} workerLines={workerLines} />}
      {!isCrossDevice && <Invariants />}
    </div>
  )
}

/**
 * Shows how long each worker has waited, and has kept others waiting. The table is left out for
 * simulated workers: they take turns on one CPU, so their waiting times reflect only that order.
 */
function WaitingTable() {
  const run = useLab((state) => state.run)
  const ownRank = useLab(findOwnRank)
  const { metrics } = useLiveMetrics()
  const waits = run && !run.simulation ? listWaitingTimes(metrics) : []
  if (!run || waits.length === 0) return null
  const getWorkerName = (rank: number) => run.workers[rank]?.name ?? pageTexts.worker(rank)
  return (
    <Card title={texts.waits} unit={texts.waitsUnit} help={texts.waitsHelp}>
      <HeadedTable className="small" heads={[texts.worker, texts.waited, texts.keptWaiting]}>
        {waits.map((worker) => (
          <tr key={worker.rank}>
            <th scope="row">
              <WorkerName
                rank={worker.rank}
                name={getWorkerName(worker.rank)}
                isSelf={worker.rank === ownRank}
              />
            </th>
            <td>
              {formatDuration(worker.waitedMs / 1000)}
              <LongestWait waits={worker} getWorkerName={getWorkerName} />
            </td>
            <td>{formatDuration(worker.delayedOthersMs / 1000)}</td>
          </tr>
        ))}
      </HeadedTable>
    </Card>
  )
}

function LongestWait({
  waits: { longestWait, waitedMs },
  getWorkerName,
}: {
  waits: WaitingTimes
  getWorkerName(rank: number): string
}) {
  return (
    longestWait && (
      <span className="dim">
        {texts.longestWait(
          Math.round((100 * longestWait.ms) / waitedMs),
          getWorkerName(longestWait.rank),
        )}
      </span>
    )
  )
}

/**
 * In gradient tracking, the sum of the trackers equals the sum of the gradients, except for
 * rounding errors that stay far below this even in long runs.
 */
const TRACKER_TOLERANCE = 1e-3
const MIXING_WEIGHT_TOLERANCE = 1e-9

const countEvaluations = (metrics: MetricsStore) => metrics.evaluationCount

/** Shows how closely the invariants of the algorithm hold, and what they mean. */
function Invariants() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics(countEvaluations)
  // All workers report the same consensus distance and tracker error, but one that has left has
  // only old ones.
  const evaluations = metrics
    .listWorkers()
    .sort((a, b) => b.step - a.step)
    .find(({ evaluations }) => evaluations.findLastRowWith('consensusDistance') >= 0)?.evaluations
  const lastEvaluation = evaluations?.row(evaluations.findLastRowWith('consensusDistance'))
  const consensusDistance = lastEvaluation?.consensusDistance ?? Number.NaN
  const trackerError = lastEvaluation?.trackerError ?? Number.NaN
  // With quick evaluations, the tracker error is measured only at the end of the run.
  const isTrackerErrorPending =
    run?.config.quickEvaluations &&
    findAlgorithm(run.config.algorithm)?.reliesOnConservedSum &&
    lastEvaluation?.step !== run.config.steps
  return (
    <Card
      title={texts.invariants}
      unit={
        run && lastEvaluation && predictionTexts.after(formatStep(run.config, lastEvaluation.step))
      }
      help={texts.invariantsHelp}
      className="invariants"
    >
      {!run || !lastEvaluation ? (
        <p className="empty">{texts.invariantsEmpty}</p>
      ) : (
        <dl>
          <Invariant
            name={consensusChart.title}
            value={formatConsensusDistance(consensusDistance)}
            meaning={texts.consensusMeaning}
            isViolated={
              findAlgorithm(run.config.algorithm)?.commonModel === true &&
              !isExactConsensus(consensusDistance)
            }
          />
          <Invariant
            name={texts.trackerError}
            value={isTrackerErrorPending ? texts.atTheEnd : formatTrackerError(trackerError)}
            meaning={
              Number.isNaN(trackerError) && !isTrackerErrorPending
                ? texts.noTrackersMeaning
                : texts.trackerMeaning
            }
            isViolated={trackerError > TRACKER_TOLERANCE}
          />
          <MixingWeights run={run} step={lastEvaluation.step} />
        </dl>
      )}
    </Card>
  )
}

const formatTrackerError = (trackerError: number) =>
  Number.isNaN(trackerError) ? texts.noTrackers : trackerError.toExponential(1)

function Invariant({
  name,
  value,
  meaning,
  isViolated,
}: {
  name: string
  value: string
  meaning: string
  isViolated: boolean
}) {
  return (
    <div data-broken={isViolated || undefined}>
      <dt>{name}</dt>
      <dd>{isViolated ? texts.violated(value) : value}</dd>
      <dd className="dim small">{meaning}</dd>
    </div>
  )
}

/** Checks that the mixing matrix of the remaining workers is doubly stochastic. */
function MixingWeights({ run, step }: { run: ShownRun; step: number }) {
  if (findPartnerKind(run.config) !== 'neighbors') return null
  const remainingWorkerCount = run.workers.filter(({ lost }) => !lost).length
  const matrix = createMixingSchedule(run.config)(
    remainingWorkerCount,
    Math.floor(step / stepsPerRound(run.config)),
  )
  const columns = matrix.map((_, j) => matrix.map((row) => row[j]))
  const rowAndColumnSums = [...matrix, ...columns].map((weights) =>
    weights.reduce((a, b) => a + b, 0),
  )
  const error = Math.max(...rowAndColumnSums.map((sum) => Math.abs(sum - 1)))
  return (
    <Invariant
      name={texts.weights}
      value={
        error < MIXING_WEIGHT_TOLERANCE
          ? texts.weightsHold(remainingWorkerCount)
          : error.toExponential(1)
      }
      meaning={texts.weightsMeaning}
      isViolated={error >= MIXING_WEIGHT_TOLERANCE}
    />
  )
}
