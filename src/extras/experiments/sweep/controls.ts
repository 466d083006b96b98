/*
 * Control runs, which a sweep adds as rows of their own. Each takes one thing away from a run: the
 * skew of its shards, its workers, or their messages. It keeps the run's data, and trains on as
 * many examples. A draft is a set of settings as text.
 */

import {
  computeAssignedClassShare,
  countAssignedExamples,
  countRoundsPerEpoch,
  filterValues,
  getEffectiveOptimizer,
  getOwnIndices,
  getWorkerBatchSize,
  hasSecureAggregation,
  lengthSettings,
  MAX_BATCH_SIZE,
  type RunConfig,
  randomStream,
  settingDefinitions,
  shuffle,
  sum,
  usesClientSampling,
} from '../../../engine/index.ts'
import { type Draft, removeDraftFields, toDraft } from '../../../library/index.ts'

type Role = 'skew' | 'workers' | 'clients' | 'exchange' | 'training'

const droppedRoles = {
  iid: ['skew'],
  centralized: ['skew', 'workers', 'clients', 'exchange'],
  'no-communication': ['clients', 'exchange'],
} satisfies Record<string, Role[]>

export type ControlId = keyof typeof droppedRoles
export const controlIds = Object.keys(droppedRoles) as ControlId[]

/** These stand with the communication, but a worker alone has them too. */
const LOCAL_SETTINGS = /^(algorithm|privacy|repeatable|parent)/

/** A setting's role follows from its definition, so a new setting needs no entry here. */
export function getRole(path: string): Role {
  const [name] = path.split('.')
  const { group, skewsShards } = settingDefinitions[name] ?? {}
  if (skewsShards) return 'skew'
  if (name === 'workers' || name.startsWith('batchSizes')) return 'workers'
  if (group === 'Workers') return 'clients'
  return group === 'Communication' && !LOCAL_SETTINGS.test(name) ? 'exchange' : 'training'
}

/**
 * Returns all settings of a control.
 * @param rowDraft what the file says of the run from which it is derived
 * @param row that run
 */
export function deriveControl(id: ControlId, rowDraft: Draft, row: RunConfig): Draft {
  const isDropped = (path: string) => droppedRoles[id].some((role) => role === getRole(path))
  // Defaults are written out, because a recipe would bring the row's value back.
  const resetValues = Object.entries(settingDefinitions).flatMap(([name, { schema }]) => {
    const value = schema.parse(undefined)
    const isSet = typeof value !== 'object' && row[name as keyof RunConfig] !== value
    return isDropped(name) && isSet ? [[name, value]] : []
  })
  const draft = {
    ...filterValues(rowDraft, (path) => !isDropped(path)),
    ...toDraft(Object.fromEntries(resetValues)),
    ...toDraft({ workers: row.workers, trainImages: row.trainImages, ...chooseShards(id, row) }),
  }
  if (id === 'iid') return draft
  const optimizer = getEffectiveOptimizer(row)
  return {
    ...removeDraftFields(draft, ...lengthSettings),
    // These stay as in the row, even if they were defaults of its algorithm or graph.
    ...toDraft({
      algorithm: { id: id === 'centralized' ? id : 'local' },
      schedule: row.schedule,
      ...(row.freezeBatchNorm > 0 && { freezeBatchNorm: row.freezeBatchNorm }),
      ...(optimizer.id !== 'sgd' && { optimizer }),
      ...(hasSecureAggregation(row) && { secureAggregation: false }),
      ...chooseBatchesAndLength(id, row),
    }),
  }
}

/** Divides the examples that the row's workers have together. */
function chooseShards(id: ControlId, row: RunConfig): Partial<RunConfig> {
  const { partition, classesPerWorker, seed } = row
  if (id === 'no-communication') return { partition }
  const shardCount = row.clients || row.workers
  const shards = getOwnIndices(row)?.shards
  if (shards) {
    const examples = shuffle([...new Set(shards.flat())], randomStream(seed, 'partition'))
    const count = id === 'iid' ? shardCount : 1
    const dealt = Object.groupBy(examples, (_, position) => position % count)
    const indices = Object.values(dealt).map((shard = []) => shard.sort((a, b) => a - b))
    return { partition, indices: JSON.stringify(indices) }
  }
  // The same seed gives one worker the very owners or classes that several would get.
  if (id === 'centralized' && partition === 'owners') return { partition }
  if (id === 'centralized' && computeAssignedClassShare(row) < 1)
    return { partition, classesPerWorker: shardCount * classesPerWorker }
  return { partition: 'iid' }
}

/** The examples of one step of all workers together, or of all clients of a round. */
export const countGlobalBatch = (row: RunConfig): number =>
  usesClientSampling(row)
    ? row.clientsPerRound * row.batchSize
    : sum(Array.from({ length: row.workers }, (_, worker) => getWorkerBatchSize(row, worker)))

/** Clients that train alone become workers. With another batch, the steps change in proportion. */
function chooseBatchesAndLength(id: ControlId, row: RunConfig): Partial<RunConfig> {
  const isCentralized = id === 'centralized'
  const workers = isCentralized ? 1 : row.clients || row.workers
  const batchSize = isCentralized ? Math.min(MAX_BATCH_SIZE, countGlobalBatch(row)) : row.batchSize
  const stepsPerRowStep = usesClientSampling(row)
    ? countAssignedExamples(row) / countRoundsPerEpoch(row) / (workers * batchSize)
    : isCentralized
      ? countGlobalBatch(row) / batchSize
      : 1
  const scale = (steps: number) => Math.ceil(steps * stepsPerRowStep)
  const hasEpochs = row.epochs > 0 && row.megabytes === 0 && row.rounds === 0
  return {
    workers,
    batchSize,
    ...(hasEpochs ? { epochs: row.epochs } : { steps: scale(row.steps) }),
    ...(stepsPerRowStep !== 1 && {
      evaluateEvery: scale(row.evaluateEvery),
      warmupSteps: scale(row.warmupSteps),
    }),
  }
}
