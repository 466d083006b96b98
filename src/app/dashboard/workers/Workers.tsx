import { createMixingSchedule } from '../../../cluster/index.ts'
import { findAlgorithm, findPartnerKind, hasClients, stepsPerRound } from '../../../engine/index.ts'
import { formatDuration, formatNumber } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { HeadedTable } from '../../base/widgets/HeadedTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { gradientAnglesChart } from '../../record/charts/angles.ts'
import { consensusChart } from '../../record/charts/consensus.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { ownRank } from '../../record/cluster-view.ts'
import { isExactConsensus } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { listWaitingTimes, type WaitingTimes as WaitsOf } from '../../record/metrics/step-times.ts'
import { LiveChart, useWorkerLines } from '../charts/LiveChart.tsx'
import { predictionTexts } from '../predictions/texts.ts'
import { WorkerName } from '../room/WorkerName.tsx'
import { Results } from './Results.tsx'
import { TimeBars } from './TimeBars.tsx'
import { workerTexts as words } from './texts.ts'
import './workers.css'

/** What the workers have reached, how they spend their time, and how closely they stay together. */
export default function Workers() {
  // Workers that play clients all have the same model.
  const many = useLab(({ run }) => run !== null && hasClients(run.config))
  const lines = useWorkerLines()
  return (
    <div className="view workers-view">
      <Results />
      <TimeBars />
      <Waits />
      {!many && <LiveChart chart={gradientAnglesChart} workers={lines} />}
      {!many && <Invariants />}
    </div>
  )
}

/**
 * Which workers have waited for which others since the start. Left out for simulated workers: they
 * take turns on one CPU, so it would only show their order.
 */
function Waits() {
  const run = useLab((state) => state.run)
  const own = useLab(ownRank)
  const { metrics } = useLiveMetrics()
  const waits = run && !run.simulation ? listWaitingTimes(metrics) : []
  if (!run || waits.length === 0) return null
  const nameOf = (rank: number) => run.workers[rank]?.name ?? pageTexts.worker(rank)
  return (
    <Card title={words.waits} unit={words.waitsUnit} help={words.waitsHelp}>
      <HeadedTable className="small" heads={[words.worker, words.waited, words.keptWaiting]}>
        {waits.map((worker) => (
          <tr key={worker.rank}>
            <th scope="row">
              <WorkerName
                rank={worker.rank}
                name={nameOf(worker.rank)}
                self={worker.rank === own}
              />
            </th>
            <td>
              {formatDuration(worker.waitedMs / 1000)}
              <MostlyFor waits={worker} nameOf={nameOf} />
            </td>
            <td>{formatDuration(worker.delayedOthersMs / 1000)}</td>
          </tr>
        ))}
      </HeadedTable>
    </Card>
  )
}

function MostlyFor({
  waits: { longestWait: mostlyFor, waitedMs },
  nameOf,
}: {
  waits: WaitsOf
  nameOf(rank: number): string
}) {
  return (
    mostlyFor && (
      <span className="dim">
        {words.mostlyFor(Math.round((100 * mostlyFor.ms) / waitedMs), nameOf(mostlyFor.rank))}
      </span>
    )
  )
}

/**
 * The trackers' sum equals the sum of the gradients except for rounding, which stays far below this
 * even in long runs.
 */
const TRACKERS_ROUND = 1e-3
const WEIGHTS_ROUND = 1e-9

const evaluationsOf = (metrics: MetricsStore) => metrics.evaluationCount

/** Equations that should hold between the workers, how closely they do, and what that means. */
function Invariants() {
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics(evaluationsOf)
  // Every worker reports the same two numbers when the averaged model is evaluated.
  const evaluations = metrics
    .listWorkers()
    .find(({ evaluations }) => evaluations.findLastRowWith('consensusDistance') >= 0)?.evaluations
  const last = evaluations?.row(evaluations.findLastRowWith('consensusDistance'))
  const { consensusDistance: distance, trackerError } = last ?? {
    consensusDistance: Number.NaN,
    trackerError: Number.NaN,
  }
  const isDue =
    run?.config.quickEvaluations &&
    findAlgorithm(run.config.algorithm)?.tracksSums &&
    last?.step !== run.config.steps
  return (
    <Card
      title={words.invariants}
      unit={run && last && predictionTexts.after(atStep(run.config, last.step))}
      help={words.invariantsHelp}
      className="invariants"
    >
      {!run || !last ? (
        <p className="empty">{words.invariantsEmpty}</p>
      ) : (
        <dl>
          <Invariant
            name={consensusChart.title}
            value={isExactConsensus(distance) ? chartTexts.exactConsensus : formatNumber(distance)}
            meaning={words.consensusMeans}
            broken={
              findAlgorithm(run.config.algorithm)?.commonModel === true &&
              !isExactConsensus(distance)
            }
          />
          <Invariant
            name={words.trackerError}
            value={
              isDue
                ? words.atTheEnd
                : Number.isNaN(trackerError)
                  ? words.noTrackers
                  : trackerError.toExponential(1)
            }
            meaning={
              Number.isNaN(trackerError) && !isDue ? words.noTrackersMeans : words.trackerMeans
            }
            broken={trackerError > TRACKERS_ROUND}
          />
          <Weights run={run} step={last.step} />
        </dl>
      )}
    </Card>
  )
}

/** `broken`: the equation must hold, but does not. */
function Invariant({
  name,
  value,
  meaning,
  broken,
}: {
  name: string
  value: string
  meaning: string
  broken: boolean
}) {
  return (
    <div data-broken={broken || undefined}>
      <dt>{name}</dt>
      <dd>{broken ? words.broken(value) : value}</dd>
      <dd className="dim small">{meaning}</dd>
    </div>
  )
}

/** The rows and columns of the mixing matrix of the remaining workers must each sum to 1. */
function Weights({ run, step }: { run: ShownRun; step: number }) {
  if (findPartnerKind(run.config) !== 'neighbors') return null
  const present = run.workers.filter(({ lost }) => !lost).length
  const matrix = createMixingSchedule(run.config)(
    present,
    Math.floor(step / stepsPerRound(run.config)),
  )
  const sums = [...matrix, ...matrix.map((_, j) => matrix.map((row) => row[j]))].map((weights) =>
    weights.reduce((a, b) => a + b, 0),
  )
  const error = Math.max(...sums.map((sum) => Math.abs(sum - 1)))
  return (
    <Invariant
      name={words.weights}
      value={error < WEIGHTS_ROUND ? words.weightsHold(present) : error.toExponential(1)}
      meaning={words.weightsMean}
      broken={error >= WEIGHTS_ROUND}
    />
  )
}
