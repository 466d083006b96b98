import {
  averagedCurve,
  type Evaluation,
  type MetricHeader,
  metricHeader,
  type RunResult,
  type Scores,
  sentByClients,
  serverBytesOf,
  type WorkerOfRun,
} from '../../../cluster/index.ts'
import {
  type AlgorithmConfig,
  type BackendChoice,
  computePrivacyBudget,
  DIVERGED,
  describePrivacyCaveats,
  findAlgorithm,
  findPartnerKind,
  hasClients,
  meanOf,
  type RunConfig,
  scores,
  taskOf,
  userDataOf,
} from '../../../engine/index.ts'
import { nameOfRule } from '../../../library/index.ts'
import { formatBits, formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRoom, ShownRun } from '../../base/state.ts'
import { shortLabel } from '../../base/texts/labels.ts'
import { chartTexts } from '../charts/texts.ts'
import { findLatestResult } from '../metrics/latest.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'

/** How a run ended. */
export type RunEnd = 'finished' | 'stopped' | 'failed'

/** A run that has not ended yet counts as stopped at its current step. */
export const endOf = (phase: ShownRun['phase']): RunEnd =>
  phase === 'finished' || phase === 'failed' ? phase : 'stopped'

/** Figures of a run that can be shown without reading its metrics. */
export interface RunFigures {
  /** number of gradient steps of the worker that came furthest */
  steps: number
  seconds: number
  /** results of the last evaluation, as fractions; null before the first */
  accuracy: Scores | null
  /**
   * the same for the loss in nats, of which the worst is the highest; absent in runs that earlier
   * versions have stored
   */
  loss?: Scores | null
  /** for regression, whose `accuracy` is its R² but at least 0 */
  regression?: RunResult['regression']
  /** payload and framing that a worker has sent, as the mean over the workers */
  sentBytes: number
  /**
   * what a server would have received from all workers or clients, known once they have finished;
   * absent in runs that earlier versions have stored
   */
  serverBytes?: number
  /** a worker came or left; absent in runs that earlier versions have stored */
  workersChanged?: boolean
}

/** A run that has ended: everything but its metrics. */
export interface KeptRun extends Pick<ShownRun, 'notes'> {
  id: string
  name: string
  end: RunEnd
  /** set if a run of the room was stored with a checkpoint, and not at its end */
  wasUnderWay?: boolean
  /** why it failed */
  message: string
  /**
   * when it ended, in milliseconds since the Unix epoch; for an imported file, when that was
   * written
   */
  endedAtMs: number
  simulated: boolean
  config: RunConfig
  /** name of the file with the trained model from which it began */
  from?: string
  /** the workers, under the name that browsers have stored */
  seats: WorkerOfRun[]
  /** backends by rank; null if unknown */
  backends: (BackendChoice | null)[]
  shards: number[][] | null
  parameters: number | null
  figures: RunFigures
  /**
   * how many events are stored, and the last step of each worker among them; absent in runs
   * that earlier versions have stored
   */
  coverage?: { lastSteps: number[]; eventCount: number }
}

/**
 * The name of a run until somebody renames it: "D-SUM, ring, 4 workers, Shapes-10, α 0.5". The
 * topology is included only if neighbors gossip, and the model if it is not the default.
 */
export function runTitle(config: RunConfig): string {
  const { algorithm, topology, workers, clients, partition, alpha, classesPerWorker, dataset } =
    config
  const shards =
    {
      iid: 'IID',
      classes: `${classesPerWorker} classes each`,
      owners: 'by owner',
      'own-indices': 'own indices',
    }[partition as string] ?? `α ${alpha}`
  const gossip = findPartnerKind({ algorithm }) === 'neighbors' && workers > 1 ? [topology] : []
  const who = hasClients(config)
    ? `${clients} clients`
    : `${workers} ${workers === 1 ? 'worker' : 'workers'}`
  const model = config.model === 'cnn-tiny' || userDataOf(config) ? [] : [shortLabel(config.model)]
  return [
    methodOf(algorithm),
    ...model,
    ...gossip,
    who,
    shortLabel(dataset),
    ...(userDataOf(config)?.staysWithOwners ? [] : [shards]),
  ].join(', ')
}

/** The title of an algorithm, or the name that somebody has given a typed rule. */
export function methodOf(algorithm: string | AlgorithmConfig): string {
  const { id, rule = '' } =
    typeof algorithm === 'string' ? { id: algorithm } : (algorithm as { id: string; rule?: string })
  return nameOfRule(rule).trim() || (findAlgorithm(id)?.title ?? id)
}

export function figuresOf(metrics: MetricsStore): RunFigures {
  const result = findLatestResult(metrics)
  const serverBytes = serverBytesOf(metrics.listWorkers().flatMap(({ finished }) => finished ?? []))
  return {
    steps: metrics.maxStep,
    seconds: metrics.seconds,
    accuracy: result?.accuracy ?? null,
    loss: result?.loss ?? null,
    ...(result?.regression && { regression: result.regression }),
    sentBytes: metrics.isEmpty
      ? 0
      : meanOf(metrics.listWorkers().map(({ sentBytes }) => sentBytes)),
    ...(metrics.workersChanged && { workersChanged: true }),
    ...(serverBytes && { serverBytes }),
  }
}

/** The evaluations of the averaged model. */
export function averagedCurveOf(metrics: MetricsStore, config: RunConfig): Evaluation[] {
  const curve = averagedCurve(metrics.evaluationEvents(), meanOf)
  return hasClients(config)
    ? sentByClients(curve, figuresOf(metrics).serverBytes ?? 0, config.steps)
    : curve
}

/**
 * How good a run's models are: an accuracy, R², or for text the bits that they need for a
 * character.
 */
export function resultText(
  { dataset }: Pick<RunConfig, 'dataset'>,
  figures: Pick<RunFigures, 'accuracy' | 'loss' | 'regression'>,
  which: 'averaged' | 'mean' | 'worst' = 'averaged',
): string | null {
  const { field, factor, unit } = scores[taskOf({ dataset })]
  const reached = (figures.regression?.r2 ?? figures[field])?.[which]
  if (reached == null) return null
  return unit ? formatPercent(reached) : chartTexts.languageModel.bits(formatBits(factor * reached))
}

/** The record that would be stored for the run on screen now. */
export function keptRunOf(
  run: ShownRun,
  metrics: MetricsStore,
  room: Pick<ShownRoom, 'tabs'>,
  nowMs: number,
): KeptRun {
  const { id, phase, message, config, workers, shards, parameters, simulation } = run
  const backendOf = ({ id }: WorkerOfRun) => room.tabs.find((tab) => tab.id === id)?.backend ?? null
  return {
    id,
    name: runTitle(config),
    end: endOf(phase),
    message: phase === 'failed' ? message : '',
    endedAtMs: nowMs,
    simulated: simulation !== null,
    config,
    ...(run.notes && { notes: run.notes }),
    seats: workers,
    backends: workers.map((worker) => (simulation ? simulation.backend : backendOf(worker))),
    shards,
    parameters,
    figures: figuresOf(metrics),
  }
}

/** The record for a metrics file, as far as the file has the information. */
export function importedRun(
  { run, simulated, config, from, facts }: MetricHeader,
  metrics: MetricsStore,
  writtenAtMs: number,
): KeptRun {
  // Workers may have joined during the run.
  const workerCount = Math.max(
    config.workers,
    facts?.names.length ?? 0,
    ...metrics.listWorkers().map(({ rank }) => rank + 1),
  )
  const workers = Array.from({ length: workerCount }, (_, rank) => metrics.workers.get(rank))
  const finished = workers.filter((worker) => worker?.finished)
  return {
    id: run,
    name: runTitle(config),
    end: finished.length >= config.workers ? 'finished' : 'stopped',
    message: '',
    endedAtMs: writtenAtMs,
    simulated,
    config,
    from,
    seats: workers.map((_, rank) => ({
      id: `worker-${rank}`,
      name: facts?.names[rank] ?? `Worker ${rank}`,
      lost: false,
    })),
    backends: workers.map(() => null),
    shards: facts?.shards ?? null,
    parameters: facts?.parameters ?? finished[0]?.finished?.parameters ?? null,
    figures: figuresOf(metrics),
  }
}

/** The header of the run's metrics file. */
export function headerOf({
  id,
  simulated,
  config,
  from,
  seats,
  shards,
  parameters,
}: KeptRun): MetricHeader {
  return {
    ...metricHeader(
      { run: id, simulated, config },
      { names: seats.map(({ name }) => name), shards, parameters },
    ),
    ...(from && { from }),
  }
}

/** The run to show during a replay. */
export function replayedRun({
  id,
  simulated,
  config,
  seats,
  backends,
  shards,
  parameters,
}: KeptRun): ShownRun {
  return {
    id,
    config,
    phase: 'replay',
    workers: seats,
    shards,
    parameters,
    message: '',
    simulation: simulated ? { backend: backends[0] ?? null, preparing: null } : null,
  }
}

/** A run's epsilon with what must stand beside it; null without noise. */
export function epsilonText(
  config: RunConfig,
  simulated: boolean,
  metrics: MetricsStore,
): string | null {
  const budget = computePrivacyBudget(config, simulated, metrics.lastEvents())
  return (
    budget && `${formatNumber(budget.epsilon)}${describePrivacyCaveats(config, budget.isPublic)}`
  )
}

/** The metrics of the averaged model beside its score, by name. */
export function moreMetrics({
  regression,
  classification,
}: Partial<Pick<RunResult, 'regression' | 'classification'>>): [string, string][] {
  if (classification) return [['Balanced accuracy', formatPercent(classification.balancedAccuracy)]]
  const errors = regression ? Object.entries({ RMSE: regression.rmse, MAE: regression.mae }) : []
  return errors.flatMap(([name, { averaged }]): [string, string][] =>
    averaged === null ? [] : [[name, formatNumber(averaged)]],
  )
}

/**
 * Whether the run has diverged. With the same settings, it always will, so that is its result.
 * Browsers keep only the reason of a failure, which says so.
 */
export const hasDiverged = ({ end, message }: Pick<KeptRun, 'end' | 'message'>): boolean =>
  end === 'failed' && message.includes(DIVERGED)
