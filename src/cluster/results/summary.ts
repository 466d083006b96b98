/* The result of a run in one small object, such as its accuracy and the bytes that it has sent. */

import {
  type BackendChoice,
  computePrivacyBudget,
  type DatasetCopy,
  type FinishedEvent,
  findPartnerKind,
  hasClients,
  isAttacker,
  type MetricEvent,
  type PayloadByKind,
  type Provenance,
  type RefusedEvent,
  type RunConfig,
  type SelfTest,
  type StepEvent,
  type StoredConfig,
  sum,
  toStoredConfig,
  type WaitedFor,
} from '../../engine/index.ts'
import { addBytes, addPayload, type ByteCount, zeroPayload } from '../../p2p/index.ts'
import { type Disagreement, disagreementsIn } from './disagreement.ts'
import { type RunResult, runResult, type Scores, serverBytesOf } from './result.ts'
import {
  describeRosterChanges,
  identifyRosterChange,
  listIndexWarnings,
  warningsOf,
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
   * what the resolver and the data pipeline had to say, such as settings without an effect; absent
   * in older files
   */
  notes?: string[]
  /**
   * indices into a copy in another order, invariants that the last evaluation found broken, and
   * workers that came or left (warnings.ts); absent in older files
   */
  warnings?: string[]
  /** of a published data set, once the run has finished; absent in older files */
  datasetCopy?: DatasetCopy
  workers: {
    rank: number
    backend: string
    reason: string
    adapter: string | null
    selfTest: SelfTest | null
    steps: number
    accuracy: number | null
    /** on its own distribution */
    personalizedAccuracy?: number
    /** of its shard, once it has finished */
    effectiveClasses?: number
    /** as in FinishedEvent */
    mainClasses?: number[]
    /** for regression */
    r2?: number
    /** mean cross-entropy on the test images, in nats; absent in older files */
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
   * The same for the mean cross-entropy, of which the worst is the highest; absent in older files.
   */
  loss?: Scores | null
  /** Each is there for its task only, and absent in older files. */
  regression?: RunResult['regression']
  classification?: RunResult['classification']
  personalizedAccuracy?: RunResult['personalizedAccuracy']
  tested?: RunResult['tested']
  consensusDistance: number | null
  /** From the last sketches; absent in runs without any. */
  disagreement?: Disagreement & { step: number }
  /**
   * Accuracy on their own images that a tenth, half and nine tenths of the clients do not exceed.
   * Null without clients, absent in older files.
   */
  clientAccuracy?: RunResult['clientAccuracy']
  /**
   * Bytes that all clients together would have sent to a server, as float32, and as much came back;
   * null without clients, absent in older files.
   */
  clientBytes?: number | null
  /**
   * Messages that workers refused to mix. `count` is the largest that any worker reported for this
   * sender and reason.
   */
  refused: Pick<RefusedEvent, 'sender' | 'reason' | 'count'>[]
  /** Sum over all workers. */
  sentBytes: SummedBytes
  /**
   * Relative communication cost as defined in section 5 of the GMC paper: the float values to and
   * from a parameter server, divided by the (N + 1) D T of uncompressed DMSGD. An index-value pair
   * counts as two values, and a broadcast counts once. Null for gossip, with clients, and unless
   * the run has finished.
   */
  relativeCommunicationCost: number | null
  /**
   * The paper's prose also allows counting a broadcast once for each worker, against 2 N D T.
   * Absent where the above is null, and in older files.
   */
  relativeUnicastCost?: number
  /**
   * Differential privacy: the most that the run can have revealed about one image
   * (engine/protection/accountant.ts). Null without noise. With too little noise it is Infinity,
   * which JSON writes as null too.
   */
  epsilon: number | null
  /**
   * With noise: the budget as a model's file carries it on, and whether the noise follows from the
   * seed.
   */
  privacy?: Provenance['privacy']
  wallSeconds: number
  /** Sum over all workers, without the time for evaluations and for waiting between steps. */
  imagesPerSecond: number | null
  /** Hash of the averaged parameters; null unless the run has finished. */
  parametersSha256: string | null
}

/** What a summary contains besides facts from the events. */
export interface SummaryFacts extends Pick<RunSummary, 'run' | 'simulated' | 'notes'> {
  config: RunConfig
  /** whether a simulation has done some of the steps of this run in real tabs */
  wasSimulated?: boolean
  /** Backend of each worker, by rank; null where it is unknown. */
  backends: readonly (BackendChoice | null)[]
}

/**
 * Summary of a run under way. It keeps only the last event of each type, worker and sender, and one
 * of each change of roster, which is all that a summary needs, so its memory does not grow with the
 * run. Events of one worker must arrive in order.
 */
export class RunningSummary {
  private readonly last = new Map<string, MetricEvent>()

  constructor(readonly facts: SummaryFacts) {}

  add(event: MetricEvent): void {
    if (event.type === 'view') {
      const key = `view ${identifyRosterChange(event)}`
      const known = this.last.get(key)
      if (known?.type !== 'view' || event.step > known.step) this.last.set(key, event)
      return
    }
    const about = event.type === 'refused' ? ` ${event.sender} ${event.reason}` : ''
    this.last.set(`${event.type} ${event.rank}${about}`, event)
  }

  /** Returns all events that it keeps. Another summary that receives them continues from here. */
  events(): MetricEvent[] {
    return [...this.last.values()]
  }

  now(status: RunSummary['status']): RunSummary {
    return summarize(this.facts, status, this.events())
  }
}

/**
 * Summarizes all events of a run, or the last of each type and worker. Events of one worker must be
 * in order.
 */
export function summarize(
  { run, simulated, config, backends, notes = [], wasSimulated = false }: SummaryFacts,
  status: RunSummary['status'],
  events: readonly MetricEvent[],
): RunSummary {
  // A worker that has joined later may be known only by its events.
  const workerCount = events.reduce((count, { rank }) => Math.max(count, rank + 1), backends.length)
  const ofRank = Array.from({ length: workerCount }, (_, rank) =>
    events.filter((event) => event.rank === rank),
  )
  const workers = ofRank.map((_, rank) => {
    const backend = backends[rank]
    const last = ofRank[rank].findLast((event) => event.type === 'step')
    const evaluation = ofRank[rank].findLast((event) => event.type === 'evaluation')
    const finished = ofRank[rank].findLast((event) => event.type === 'finished')
    return {
      rank,
      backend: backend?.name ?? 'unknown',
      reason: backend?.reason ?? 'unknown',
      adapter: backend?.adapter ?? null,
      selfTest: backend?.selfTest ?? null,
      steps: finished?.steps ?? last?.step ?? 0,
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
      sentBytes: finished?.sentBytes ?? sentUpTo(last),
      waitedFor: finished?.waitedFor ?? null,
    }
  })
  const sentBytes: SummedBytes = { payload: 0, framing: 0, control: 0, byKind: zeroPayload() }
  for (const { sentBytes: own } of workers) {
    addBytes(sentBytes, own)
    addPayload(sentBytes.byKind, own.byKind)
  }
  const evaluations = events.filter((event) => event.type === 'evaluation')
  const result = runResult(evaluations.filter(({ rank }) => !isAttacker(config, rank)))
  const finished = ofRank.flatMap((own) => own.findLast((event) => event.type === 'finished') ?? [])
  const budget = computePrivacyBudget(config, simulated || wasSimulated, events)
  const isGossipOnly =
    findPartnerKind(config) === 'neighbors' && events.some(({ type }) => type === 'view')
  const disagreement = disagreementsIn(
    ofRank.flatMap((own) => own.findLast(({ type }) => type === 'sketch') ?? []),
  ).at(-1)
  const furthest = Math.max(0, ...workers.map((worker) => worker.steps))
  return {
    schema: 'tabswarm/summary/1',
    run,
    status,
    simulated,
    config: toStoredConfig(config),
    notes,
    warnings: [
      ...listIndexWarnings(config, events),
      ...warningsOf(config, evaluations),
      ...describeRosterChanges(events),
    ],
    ...(finished[0]?.datasetCopy && { datasetCopy: finished[0].datasetCopy }),
    workers,
    steps: furthest,
    accuracy: result?.accuracy ?? null,
    loss: result?.loss ?? null,
    ...(result?.regression && { regression: result.regression }),
    ...(result?.classification && { classification: result.classification }),
    ...(result?.personalizedAccuracy && { personalizedAccuracy: result.personalizedAccuracy }),
    ...(result?.tested && { tested: result.tested }),
    consensusDistance: result?.consensusDistance ?? null,
    ...(disagreement && { disagreement }),
    ...(hasClients(config) && {
      clientAccuracy: result?.clientAccuracy ?? null,
      clientBytes: serverBytesOf(finished),
    }),
    refused: refusals(events),
    sentBytes,
    // Gossip takes a global average when workers come or go, which does not give it a server.
    ...relativeCosts(hasClients(config) || isGossipOnly ? [] : finished, workerCount),
    epsilon: budget?.epsilon ?? null,
    ...(budget && { privacy: { rho: budget.rho, isPublic: budget.isPublic } }),
    wallSeconds: events.reduce(
      (most, event) => ('seconds' in event ? Math.max(most, event.seconds) : most),
      0,
    ),
    imagesPerSecond:
      finished.length > 0 ? sum(finished.map((event) => event.imagesPerSecond)) : null,
    parametersSha256: finished[0]?.parametersSha256 ?? null,
  }
}

function refusals(events: readonly MetricEvent[]): RunSummary['refused'] {
  const refused = new Map<string, RunSummary['refused'][number]>()
  for (const event of events) {
    if (event.type !== 'refused') continue
    const { sender, reason, count } = event
    const key = `${sender} ${reason}`
    refused.set(key, { sender, reason, count: Math.max(count, refused.get(key)?.count ?? 0) })
  }
  return [...refused.values()].sort((a, b) => a.sender - b.sender)
}

/**
 * Bytes sent by a worker that has not finished. Its control bytes are unknown, because they are
 * counted only at the end.
 */
function sentUpTo(step: StepEvent | undefined): SummedBytes {
  return {
    payload: step?.payloadBytes ?? 0,
    framing: step?.framingBytes ?? 0,
    control: 0,
    byKind: step?.payloadByKind ?? zeroPayload(),
  }
}

function relativeCosts(
  finished: FinishedEvent[],
  workers: number,
): Pick<RunSummary, 'relativeCommunicationCost' | 'relativeUnicastCost'> {
  const [first] = finished
  if (!first || first.serverScalars.down === 0) return { relativeCommunicationCost: null }
  const up = sum(finished.map((event) => event.serverScalars.up))
  const costWith = (copies: number) =>
    (up + copies * first.serverScalars.down) / ((workers + copies) * first.parameters * first.steps)
  return { relativeCommunicationCost: costWith(1), relativeUnicastCost: costWith(workers) }
}
