/*
 * Builds the summary of a run (summary.json) from its metric events: its accuracy, its traffic, and
 * more. The keys are stored in files and documented, so they must stay.
 */

import {
  type BackendChoice,
  computePrivacyBudget,
  type DatasetCopy,
  describeNetwork,
  type FinishedEvent,
  type MetricEvent,
  type PayloadByKind,
  type PrivacyBudget,
  type RefusedEvent,
  type RunConfig,
  reachesTarget,
  type SelfTest,
  type StepEvent,
  type StoredConfig,
  sum,
  toStoredConfig,
  usesClientSampling,
  type WaitedFor,
} from '../../engine/index.ts'
import { addBytes, addPayload, type ByteCount, zeroPayload } from '../../p2p/index.ts'
import { findTargetResult, type TargetResult } from './curve.ts'
import { type Disagreement, listDisagreements } from './disagreement.ts'
import { computeRunResult, type RunResult, type Scores } from './result.ts'
import { computeUploadPerWorker, countServerBytes } from './traffic.ts'
import {
  describeRosterChanges,
  EARLIER_TRAINER_WARNING,
  identifyRosterChange,
  listEvaluationWarnings,
  listIndexWarnings,
} from './warnings.ts'

/** Bytes sent, by purpose, and the payload also by what its vectors hold. */
interface SummedBytes extends ByteCount {
  byKind: PayloadByKind
}

/**
 * Content of `summary.json` and of the line that `--json` prints; documented in
 * docs/reference/files.md.
 */
export interface RunSummary {
  schema: 'tabswarm/summary/1'
  run: string
  /** `unfinished` was written during the run, which may have been interrupted since. */
  status: 'finished' | 'stopped' | 'failed' | 'unfinished'
  /** True if all workers were in one process; otherwise each was a tab. */
  simulated: boolean
  config: StoredConfig
  /**
   * Notes from resolving the settings and preparing the data, such as settings without an effect.
   * Absent in older files.
   */
  notes?: string[]
  /**
   * Warnings about the order of the data set, broken invariants, and workers that came or left
   * (warnings.ts). Absent in older files.
   */
  warnings?: string[]
  /**
   * Which copy of a published data set was used. Set once the run has finished; absent in older
   * files.
   */
  datasetCopy?: DatasetCopy
  workers: {
    rank: number
    backend: string
    /** Why this backend was chosen. */
    reason: string
    adapter: string | null
    selfTest: SelfTest | null
    steps: number
    accuracy: number | null
    /** The accuracy on the worker's own distribution. */
    personalizedAccuracy?: number
    /** The effective number of classes of its shard, once it has finished. */
    effectiveClasses?: number
    /** The labels that make up most of its shard, as in `FinishedEvent`. */
    mainClasses?: number[]
    /** Only for regression. */
    r2?: number
    /** The mean cross-entropy on the test examples, in nats. Absent in older files. */
    loss?: number | null
    imagesPerSecond: number | null
    sentBytes: SummedBytes
    waitedFor: WaitedFor[] | null
  }[]
  /** Number of gradient steps of the furthest worker. */
  steps: number
  /**
   * Fractions from the last common evaluation; null before the first. `mean` and `worst` leave out
   * workers that attack.
   */
  accuracy: Scores | null
  /**
   * Like `accuracy`, for the mean cross-entropy. Here the worst is the highest. Absent in older
   * files.
   */
  loss?: Scores | null
  /** Each of these is present only for its kind of task, and absent in older files. */
  regression?: RunResult['regression']
  classification?: RunResult['classification']
  personalizedAccuracy?: RunResult['personalizedAccuracy']
  tested?: RunResult['tested']
  consensusDistance: number | null
  /**
   * How far the workers disagree, from the last sketches (small random projections of their
   * vectors). Absent in runs without any.
   */
  disagreement?: Disagreement & { step: number }
  /**
   * The 10th, 50th and 90th percentile of the clients' accuracies on their own examples. Null
   * without clients, absent in older files.
   */
  clientAccuracy?: RunResult['clientAccuracy']
  /**
   * The bytes that all simulated clients would have sent to a server, as float32. The server's
   * answers are as large. Null without clients, and absent in older files.
   */
  clientBytes?: number | null
  /**
   * Messages that workers refused to mix. `count` is the largest that any worker reported for this
   * sender and reason.
   */
  refused: Pick<RefusedEvent, 'sender' | 'reason' | 'count'>[]
  /** Sum over all workers. */
  sentBytes: SummedBytes
  /** Payload and framing, as the mean over the workers that took part. Absent in older files. */
  uploadPerWorker?: number
  /** Only in a run with a target accuracy. */
  target?: TargetResult
  /**
   * Relative communication cost: the payload, divided by that of uncompressed DMSGD on the same
   * network. With a server, it is that of section 5 of the GMC paper: the float values to and from
   * it, divided by (N + 1) D T, for N workers, D parameters and T steps. An index-value pair counts
   * as two values, and a broadcast counts once. Gossip is divided by the same. Null with clients,
   * if nothing is sent, and unless the run has finished.
   */
  relativeCommunicationCost: number | null
  /**
   * The relative cost if a broadcast counts once for each worker, divided by 2 N D T. The paper's
   * text also allows this reading. Absent without a server, if `relativeCommunicationCost` is null, and
   * in older files.
   */
  relativeUnicastCost?: number
  /**
   * The epsilon of differential privacy for one example (engine/protection/accountant.ts). Null
   * without noise. With too little noise it is Infinity, which JSON writes as null too.
   */
  epsilon: number | null
  /**
   * With differential privacy: the budget spent so far, which is also written to the model's file,
   * and whether the noise follows from the public seed.
   */
  privacy?: Pick<PrivacyBudget, 'rho' | 'isPublic'>
  wallSeconds: number
  /** Sum over all workers, without the time for evaluations and for waiting between steps. */
  imagesPerSecond: number | null
  /** Hash of the averaged parameters; null unless the run has finished. */
  parametersSha256: string | null
}

/** What a summary contains besides facts from the events. */
export interface SummaryFacts extends Pick<RunSummary, 'run' | 'simulated' | 'notes'> {
  config: RunConfig
  /** True for a run in real tabs that continues a simulation. */
  wasSimulated?: boolean
  /** Backend of each worker, by rank; null where it is unknown. */
  backends: readonly (BackendChoice | null)[]
}

/**
 * Summary of a run under way. It keeps only the last event of each type, worker and sender, one of
 * each change of roster, and the evaluation that reached the target, which is all that a summary
 * needs, so its memory does not grow with the run. Events of one worker must arrive in order.
 */
export class RunningSummary {
  private readonly lastEvents = new Map<string, MetricEvent>()

  private readonly targetEvents = new Map<number, MetricEvent>()

  constructor(readonly facts: SummaryFacts) {}

  add(event: MetricEvent): void {
    // A `view` event reports a change of the roster, the set of workers that train.
    if (event.type === 'view') {
      const key = `view ${identifyRosterChange(event)}`
      const previousEvent = this.lastEvents.get(key)
      if (previousEvent?.type !== 'view' || event.step > previousEvent.step)
        this.lastEvents.set(key, event)
      return
    }
    const { targetAccuracy } = this.facts.config
    const isAtTarget =
      event.type === 'evaluation' &&
      targetAccuracy > 0 &&
      reachesTarget(event.averagedAccuracy, targetAccuracy)
    if (isAtTarget && !this.targetEvents.has(event.rank)) this.targetEvents.set(event.rank, event)
    const keySuffix = event.type === 'refused' ? ` ${event.sender} ${event.reason}` : ''
    this.lastEvents.set(`${event.type} ${event.rank}${keySuffix}`, event)
  }

  /** Returns all events that it keeps. Another summary that receives them continues from here. */
  events(): MetricEvent[] {
    return [...new Set([...this.targetEvents.values(), ...this.lastEvents.values()])]
  }

  build(status: RunSummary['status']): RunSummary {
    return summarizeRun(this.facts, status, this.events())
  }
}

/**
 * Summarizes all events of a run, or the last of each type and worker. Events of one worker must be
 * in order.
 */
export function summarizeRun(
  { run, simulated, config, backends, notes = [], wasSimulated = false }: SummaryFacts,
  status: RunSummary['status'],
  events: readonly MetricEvent[],
): RunSummary {
  // A worker that has joined later may be known only by its events.
  const workerCount = events.reduce((count, { rank }) => Math.max(count, rank + 1), backends.length)
  const eventsByRank = Array.from({ length: workerCount }, (_, rank) =>
    events.filter((event) => event.rank === rank),
  )
  const workers = eventsByRank.map((_, rank) => {
    const backend = backends[rank]
    const lastStep = eventsByRank[rank].findLast((event) => event.type === 'step')
    const evaluation = eventsByRank[rank].findLast((event) => event.type === 'evaluation')
    const finished = eventsByRank[rank].findLast((event) => event.type === 'finished')
    return {
      rank,
      backend: backend?.name ?? 'unknown',
      reason: backend?.reason ?? 'unknown',
      adapter: backend?.adapter ?? null,
      selfTest: backend?.selfTest ?? null,
      steps: finished?.steps ?? lastStep?.step ?? 0,
      accuracy: evaluation?.accuracy ?? null,
      ...(typeof evaluation?.r2 === 'number' && { r2: evaluation.r2 }),
      ...(typeof evaluation?.personalizedAccuracy === 'number' && {
        personalizedAccuracy: evaluation.personalizedAccuracy,
      }),
      ...(finished?.effectiveClasses !== undefined && {
        effectiveClasses: finished.effectiveClasses,
      }),
      ...(finished?.mainClasses && { mainClasses: finished.mainClasses }),
      loss: evaluation?.loss ?? null,
      imagesPerSecond: finished?.imagesPerSecond ?? null,
      sentBytes: finished?.sentBytes ?? readSentBytes(lastStep),
      waitedFor: finished?.waitedFor ?? null,
    }
  })
  const sentBytes: SummedBytes = { payload: 0, framing: 0, control: 0, byKind: zeroPayload() }
  for (const worker of workers) {
    addBytes(sentBytes, worker.sentBytes)
    addPayload(sentBytes.byKind, worker.sentBytes.byKind)
  }
  const evaluations = events.filter((event) => event.type === 'evaluation')
  const result = computeRunResult(config, evaluations)
  const finishedEvents = eventsByRank.flatMap(
    (workerEvents) => workerEvents.findLast((event) => event.type === 'finished') ?? [],
  )
  const budget = computePrivacyBudget(config, simulated || wasSimulated, events)
  const target = findTargetResult(config, events)
  const disagreement = listDisagreements(
    eventsByRank.flatMap(
      (workerEvents) => workerEvents.findLast(({ type }) => type === 'sketch') ?? [],
    ),
  ).at(-1)
  const furthestStep = Math.max(0, ...workers.map((worker) => worker.steps))
  return {
    schema: 'tabswarm/summary/1',
    run,
    status,
    simulated,
    config: toStoredConfig(config),
    notes,
    warnings: [
      ...(config.earlierTrainer ? [EARLIER_TRAINER_WARNING] : []),
      ...listIndexWarnings(config, events),
      ...listEvaluationWarnings(config, evaluations),
      ...describeRosterChanges(events),
    ],
    ...(finishedEvents[0]?.datasetCopy && { datasetCopy: finishedEvents[0].datasetCopy }),
    workers,
    steps: furthestStep,
    accuracy: result?.accuracy ?? null,
    loss: result?.loss ?? null,
    ...(result?.regression && { regression: result.regression }),
    ...(result?.classification && { classification: result.classification }),
    ...(result?.personalizedAccuracy && { personalizedAccuracy: result.personalizedAccuracy }),
    ...(result?.tested && { tested: result.tested }),
    consensusDistance: result?.consensusDistance ?? null,
    ...(disagreement && { disagreement }),
    ...(usesClientSampling(config) && {
      clientAccuracy: result?.clientAccuracy ?? null,
      clientBytes: countServerBytes(finishedEvents),
    }),
    refused: summarizeRefusals(events),
    sentBytes,
    uploadPerWorker: computeUploadPerWorker(events),
    ...(target && { target }),
    ...computeRelativeCosts(config, finishedEvents, workerCount, sentBytes.payload),
    epsilon: budget?.epsilon ?? null,
    ...(budget && { privacy: { rho: budget.rho, isPublic: budget.isPublic } }),
    wallSeconds: events.reduce(
      (maxSeconds, event) =>
        'seconds' in event ? Math.max(maxSeconds, event.seconds) : maxSeconds,
      0,
    ),
    imagesPerSecond:
      finishedEvents.length > 0 ? sum(finishedEvents.map((event) => event.imagesPerSecond)) : null,
    parametersSha256: finishedEvents[0]?.parametersSha256 ?? null,
  }
}

function summarizeRefusals(events: readonly MetricEvent[]): RunSummary['refused'] {
  const refusalsByKey = new Map<string, RunSummary['refused'][number]>()
  for (const event of events) {
    if (event.type !== 'refused') continue
    const { sender, reason, count } = event
    const key = `${sender} ${reason}`
    refusalsByKey.set(key, {
      sender,
      reason,
      count: Math.max(count, refusalsByKey.get(key)?.count ?? 0),
    })
  }
  return [...refusalsByKey.values()].sort((a, b) => a.sender - b.sender)
}

/**
 * Returns the bytes sent by a worker that has not finished. Its control bytes are unknown, because
 * they are counted only at the end.
 */
function readSentBytes(lastStepEvent: StepEvent | undefined): SummedBytes {
  return {
    payload: lastStepEvent?.payloadBytes ?? 0,
    framing: lastStepEvent?.framingBytes ?? 0,
    control: 0,
    byKind: lastStepEvent?.payloadByKind ?? zeroPayload(),
  }
}

function computeRelativeCosts(
  config: RunConfig,
  finishedEvents: FinishedEvent[],
  workerCount: number,
  payloadBytes: number,
): Pick<RunSummary, 'relativeCommunicationCost' | 'relativeUnicastCost'> {
  const [firstEvent] = finishedEvents
  if (!firstEvent || usesClientSampling(config)) return { relativeCommunicationCost: null }
  const denseScalars = firstEvent.parameters * firstEvent.steps
  const network = describeNetwork(config)
  if (network === null || payloadBytes === 0) return { relativeCommunicationCost: null }
  if (network !== 'server') {
    // The vectors that uncompressed DMSGD sends in a step. For gossip, it has a server.
    const denseVectors = {
      gossip: workerCount + 1,
      'all-gather': workerCount * (workerCount - 1),
      'ring all-reduce': 2 * (workerCount - 1),
      'masked all-reduce': 2 * (workerCount - 1),
    }[network]
    return { relativeCommunicationCost: payloadBytes / 4 / (denseVectors * denseScalars) }
  }
  const uploadedScalars = sum(finishedEvents.map((event) => event.serverScalars.up))
  const computeCost = (broadcastCopies: number) =>
    (uploadedScalars + broadcastCopies * firstEvent.serverScalars.down) /
    ((workerCount + broadcastCopies) * denseScalars)
  return {
    relativeCommunicationCost: computeCost(1),
    relativeUnicastCost: computeCost(workerCount),
  }
}
