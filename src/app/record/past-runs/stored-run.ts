/*
 * The record that the browser stores for a run that has ended, and its conversions: from the run on
 * screen, from and to a metrics file, and back into a run for a replay. The keys of `StoredRun` and
 * `RunFigures` are in IndexedDB, and must not change.
 */

import {
  buildAveragedCurve,
  countServerBytes,
  createMetricHeader,
  type Evaluation,
  listRosterChanges,
  type MetricHeader,
  type RunResult,
  type Scores,
  type WorkerOfRun,
  withClientBytes,
} from '../../../cluster/index.ts'
import {
  type AlgorithmConfig,
  type BackendChoice,
  computePrivacyBudget,
  DIVERGED_MESSAGE,
  describePrivacyCaveats,
  findAlgorithm,
  findPartnerKind,
  findUserData,
  getTask,
  type RunConfig,
  scores,
  usesClientSampling,
} from '../../../engine/index.ts'
import { readRuleName } from '../../../library/index.ts'
import { formatBits, formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRoom, ShownRun } from '../../base/state.ts'
import { getShortOptionLabel } from '../../base/texts/labels.ts'
import { chartTexts } from '../charts/texts.ts'
import { findLatestResult, findUploadPerWorker } from '../metrics/latest.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'

/** How a run ended. */
export type RunEnd = 'finished' | 'stopped' | 'failed'

/** Returns how a run ended. One that is still going counts as stopped at its current step. */
export const toRunEnd = (phase: ShownRun['phase']): RunEnd =>
  phase === 'finished' || phase === 'failed' ? phase : 'stopped'

/** The key numbers of a run, which can be shown without reading its metrics. */
export interface RunFigures {
  /** number of gradient steps of the worker that came furthest */
  steps: number
  seconds: number
  /** the accuracies of the last evaluation, as fractions; null before the first evaluation */
  accuracy: Scores | null
  /**
   * the loss of the last evaluation in nats, whose `worst` is the highest; absent in runs that
   * earlier versions have stored
   */
  loss?: Scores | null
  /** the results of a regression. Its `accuracy` is then R², which releases up to 0.5.0 clamped to at least 0. */
  regression?: RunResult['regression']
  /**
   * the bytes of vectors and message headers that a worker has sent, as the mean over the workers
   */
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
export interface StoredRun extends Pick<ShownRun, 'notes'> {
  id: string
  name: string
  end: RunEnd
  /** set if a run of several tabs was stored together with a checkpoint, before its end */
  wasUnderWay?: boolean
  /** set if it was stopped, as opposed to interrupted by the end of its page */
  wasStopped?: boolean
  /** why the run failed; empty if it did not */
  message: string
  /**
   * when it ended, in milliseconds since the Unix epoch; for an imported file, when that was
   * written
   */
  endedAtMs: number
  simulated: boolean
  config: RunConfig
  /** the name of the model file from which training started */
  from?: string
  /** the workers, by rank. The key is `seats` because stored runs have it. */
  seats: WorkerOfRun[]
  /** it came from a file, or from a tab of another browser */
  isImported?: true
  /** backends by rank; null if unknown */
  backends: (BackendChoice | null)[]
  /** the number of examples as `[rank][class]`; null if unknown */
  shards: number[][] | null
  /** the number of the model's parameters; null if unknown */
  parameters: number | null
  figures: RunFigures
  /**
   * how many events are stored, and the last step of each worker among them; absent in runs
   * that earlier versions have stored
   */
  coverage?: { lastSteps: number[]; eventCount: number }
}

/**
 * Returns the name of a run until the user renames it: "D-SUM, ring, 4 workers, Shapes-10, α 0.5".
 * The topology is included only for gossip, and the model only if it is not the default.
 */
export function formatRunTitle(config: RunConfig): string {
  const { algorithm, topology, workers, clients, partition, alpha, classesPerWorker, dataset } =
    config
  const partitionLabels: Record<string, string> = {
    iid: 'IID',
    classes: `${classesPerWorker} classes each`,
    owners: 'by owner',
    'own-indices': 'own indices',
  }
  const partitionLabel = partitionLabels[partition] ?? `α ${alpha}`
  const topologyLabels =
    findPartnerKind({ algorithm }) === 'neighbors' && workers > 1 ? [topology] : []
  const participantsLabel = usesClientSampling(config)
    ? `${clients} clients`
    : `${workers} ${workers === 1 ? 'worker' : 'workers'}`
  const modelLabels =
    config.model === 'cnn-tiny' || findUserData(config) ? [] : [getShortOptionLabel(config.model)]
  return [
    getAlgorithmTitle(algorithm),
    ...modelLabels,
    ...topologyLabels,
    participantsLabel,
    getShortOptionLabel(dataset),
    ...(findUserData(config)?.staysWithOwners ? [] : [partitionLabel]),
  ].join(', ')
}

/** Returns the title of an algorithm, or the name that the user has given a typed update rule. */
export function getAlgorithmTitle(algorithm: string | AlgorithmConfig): string {
  const { id, rule = '' } =
    typeof algorithm === 'string' ? { id: algorithm } : (algorithm as { id: string; rule?: string })
  return readRuleName(rule).trim() || (findAlgorithm(id)?.title ?? id)
}

export function computeRunFigures(metrics: MetricsStore, config: RunConfig): RunFigures {
  const result = findLatestResult(metrics, config)
  const serverBytes = countServerBytes(
    metrics.listWorkers().flatMap(({ finished }) => finished ?? []),
  )
  return {
    steps: metrics.maxStep,
    seconds: metrics.seconds,
    accuracy: result?.accuracy ?? null,
    loss: result?.loss ?? null,
    ...(result?.regression && { regression: result.regression }),
    sentBytes: findUploadPerWorker(metrics),
    ...(metrics.workersChanged && { workersChanged: true }),
    ...(serverBytes && { serverBytes }),
  }
}

/**
 * Lists the evaluations of the averaged model. In a cross-device run, their bytes are those that
 * the clients would have sent.
 */
export function listAveragedEvaluations(metrics: MetricsStore, config: RunConfig): Evaluation[] {
  const curve = buildAveragedCurve(metrics.evaluationEvents(), metrics.lastSteps())
  return usesClientSampling(config)
    ? withClientBytes(curve, computeRunFigures(metrics, config).serverBytes ?? 0, config.steps)
    : curve
}

/** Formats the score of a run: its accuracy, its R², or for text its bits per character. */
export function formatRunScore(
  { dataset }: Pick<RunConfig, 'dataset'>,
  figures: Pick<RunFigures, 'accuracy' | 'loss' | 'regression'>,
  statistic: 'averaged' | 'mean' | 'worst' = 'averaged',
): string | null {
  const { field, factor, unit } = scores[getTask({ dataset })]
  const score = (figures.regression?.r2 ?? figures[field])?.[statistic]
  if (score == null || Number.isNaN(score)) return null
  // Accuracy and R² have the unit percent, and the score of a language model has none.
  return unit ? formatPercent(score) : chartTexts.languageModel.bits(formatBits(factor * score))
}

/** Builds the record for the run on screen, as it is now. */
export function toStoredRun(
  run: ShownRun,
  metrics: MetricsStore,
  room: Pick<ShownRoom, 'tabs'>,
  nowMs: number,
): StoredRun {
  const { id, phase, message, config, workers, shards, parameters, simulation } = run
  const findBackend = ({ id }: WorkerOfRun) =>
    room.tabs.find((tab) => tab.id === id)?.backend ?? null
  return {
    id,
    name: formatRunTitle(config),
    end: toRunEnd(phase),
    ...(phase === 'stopped' && { wasStopped: true }),
    message: phase === 'failed' ? message : '',
    endedAtMs: nowMs,
    simulated: simulation !== null,
    config,
    ...(run.notes && { notes: run.notes }),
    seats: workers,
    backends: workers.map((worker) => (simulation ? simulation.backend : findBackend(worker))),
    shards,
    parameters,
    figures: computeRunFigures(metrics, config),
  }
}

/**
 * Builds the record for an imported metrics file. The header's optional `facts` hold the workers'
 * names, their shards and the model's size.
 */
export function toImportedRun(
  { run, simulated, config, from, facts, backends, notes }: MetricHeader,
  metrics: MetricsStore,
  writtenAtMs: number,
): StoredRun {
  // Workers may have joined during the run.
  const workerCount = Math.max(
    config.workers,
    facts?.names.length ?? 0,
    ...metrics.listWorkers().map(({ rank }) => rank + 1),
  )
  const workers = Array.from({ length: workerCount }, (_, rank) => metrics.workers.get(rank))
  const finishedWorkers = workers.filter((worker) => worker?.finished)
  const lastWorkerCount = listRosterChanges(metrics.notes).at(-1)?.members ?? config.workers
  return {
    id: run,
    name: formatRunTitle(config),
    end: finishedWorkers.length >= lastWorkerCount ? 'finished' : 'stopped',
    message: '',
    endedAtMs: writtenAtMs,
    isImported: true,
    simulated,
    config,
    from,
    seats: workers.map((_, rank) => ({
      id: `worker-${rank}`,
      name: facts?.names[rank] ?? `Worker ${rank}`,
      lost: false,
    })),
    ...(notes && { notes }),
    backends: workers.map((_, rank) => backends?.[rank] ?? null),
    shards: facts?.shards ?? null,
    parameters: facts?.parameters ?? finishedWorkers[0]?.finished?.parameters ?? null,
    figures: computeRunFigures(metrics, config),
  }
}

export function toMetricHeader({
  id,
  simulated,
  config,
  from,
  seats,
  shards,
  parameters,
  backends,
  notes,
}: StoredRun): MetricHeader {
  return {
    ...createMetricHeader(
      { run: id, simulated, config, backends, notes },
      { names: seats.map(({ name }) => name), shards, parameters },
    ),
    ...(from && { from }),
  }
}

export function toReplayedRun({
  id,
  simulated,
  config,
  seats,
  backends,
  shards,
  parameters,
}: StoredRun): ShownRun {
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

/** Formats a run's privacy budget ε with its caveats. Returns null without differential privacy. */
export function formatRunEpsilon(
  config: RunConfig,
  simulated: boolean,
  metrics: MetricsStore,
): string | null {
  const budget = computePrivacyBudget(config, simulated, metrics.lastEvents())
  return (
    budget && `${formatNumber(budget.epsilon)}${describePrivacyCaveats(config, budget.isPublic)}`
  )
}

/** Lists further metrics of the averaged model, as pairs of label and formatted value. */
export function listSecondaryMetrics({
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
 * Returns whether training has diverged. The record has no flag for that, so this searches the
 * failure message.
 */
export const hasDiverged = ({ end, message }: Pick<StoredRun, 'end' | 'message'>): boolean =>
  end === 'failed' && message.includes(DIVERGED_MESSAGE)
