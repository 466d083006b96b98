/*
 * Partitions a user's examples into the shards of simulated workers, and decides which are test
 * examples. A "position" is an index into the concatenation of all parts of the pool. A "parent" is
 * the trained model from which a run starts; its provenance records its data and its split.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import {
  drawPartition,
  type Examples,
  findDifferentialPrivacy,
  getDataNouns,
  getOwnIndices,
  isOnnxFile,
  LabError,
  MIN_EXAMPLES,
  type Provenance,
  parseProvenance,
  partitionByOwner,
  pickSplitSettings,
  type RunConfig,
  resolveRawDataFormat,
  selectExamples,
  usesPublicSize,
} from '../../../engine/index.ts'
import { findFirstCopies } from './duplicates.ts'
import { computeExamplesFingerprint } from './fingerprint.ts'
import { assignTestExamples, EXAMPLE_USE } from './given-split.ts'
import { chooseHeldOutPositions } from './split.ts'

const MIN_TESTS_PER_WORKER = 1

/** All examples of a data source, in parts such as one for each file or owner. */
export interface ExamplePool {
  parts: Examples[]
  /** whether each part is a worker's shard already; otherwise the run's partition divides them */
  areShards: boolean
  /** the owner of each example of all parts, if that is known */
  owners?: Uint32Array
  /** the index of each example of all parts in the user's files, if that is not its position */
  indices?: Uint32Array
  /**
   * a value of `EXAMPLE_USE` for each example, if the files give a train/test split. Runs keep that
   * split unless `testSplit` says otherwise
   */
  uses?: Uint8Array
}

export interface PartitionedExamples {
  /** the examples of each worker, by rank */
  shards: Examples[]
  notes: string[]
  /** for the model's file: which data this is, and by which settings it was split */
  provenance: Pick<Provenance, 'fingerprint' | 'split'>
  /** Returns the positions of the test examples among those of all parts. */
  getTestPositions(): Set<number>
  /**
   * Returns the partition as the setting `indices` takes it: for each worker, the indices of its
   * examples in the user's files.
   */
  getIndices(): number[][]
}

/**
 * @throws LabError `dataset` if there are too few examples, or `partition` if they should be
 * divided by owners that nobody knows
 */
export function partitionExamples(pool: ExamplePool, config: RunConfig): PartitionedExamples {
  const { parts } = pool
  const { examples: examplesNoun } = getDataNouns(config.dataset)
  const areShards = arePartsShards(pool, config)
  const allExamples = concatExamples(parts)
  const firstCopyPositions = findFirstCopies(allExamples, resolveRawDataFormat(config).layout)
  const parent = parseProvenance(config.parent)
  // If the parent model is trained further on the same data, its test examples stay test examples,
  // whichever worker gets them.
  const parentTestPositions = parent && findModelTestPositions(pool, allExamples, parent, config)
  const givenUses = keepsGivenSplit(config, parentTestPositions ? parent?.split : undefined)
    ? pool.uses
    : undefined

  const trainPositions = [...allExamples.labels.keys()].filter(
    (position) => !givenUses || givenUses[position] === EXAMPLE_USE.train,
  )
  const assignedPositionsByRank = areShards
    ? groupByPart(parts, trainPositions)
    : drawShards(pool, allExamples, trainPositions, firstCopyPositions, config)
  // With the partition `own-indices`, the user may list the test examples of each worker.
  const listedTestIndices = getOwnIndices(config)?.tests
  // The test positions of each worker, if the partition or the files prescribe them.
  let givenTestPositionsByRank: number[][] | undefined
  if (listedTestIndices) {
    const fileIndices = trainPositions.map((position, i) => pool.indices?.[position] ?? i)
    givenTestPositionsByRank = resolveIndexLists(
      listedTestIndices,
      fileIndices,
      MIN_TESTS_PER_WORKER,
    ).map((positionList) => positionList.map((i) => trainPositions[i]))
  } else if (givenUses) {
    givenTestPositionsByRank = assignTestExamples(
      assignedPositionsByRank,
      givenUses,
      allExamples.labels,
      areShards ? listPartIndices(parts) : pool.owners,
    )
  }
  const shardPositionsByRank = givenTestPositionsByRank
    ? assignedPositionsByRank.map((positionList, rank) => [
        ...positionList,
        ...givenTestPositionsByRank[rank],
      ])
    : assignedPositionsByRank
  const shards = shardPositionsByRank.map((positionList, rank): Examples => {
    if (givenTestPositionsByRank)
      return {
        ...selectExamples(allExamples, positionList),
        isTest: new Uint8Array(positionList.length).fill(1, assignedPositionsByRank[rank].length),
      }
    return {
      ...(areShards ? parts[rank] : selectExamples(allExamples, positionList)),
      ...(parentTestPositions && {
        isTest: markTestExamples(positionList, parentTestPositions, rank, examplesNoun),
      }),
    }
  })

  const getTestPositions = createTestPositionGetter(
    shards,
    toTypedArrays(shardPositionsByRank),
    config,
  )
  const isAssigned = new Uint8Array(allExamples.labels.length)
  for (const positionList of listedTestIndices ? shardPositionsByRank : assignedPositionsByRank)
    for (const position of positionList) isAssigned[position] = 1
  const unassignedCount = trainPositions.filter((position) => !isAssigned[position]).length
  const notes = [
    unassignedCount > 0 &&
      `Left out ${unassignedCount} of the ${examplesNoun}, which the partition gives to no worker.`,
    listedTestIndices &&
      givenUses &&
      'The partition gives each worker a test split, so the test set of the files is not used.',
    !givenTestPositionsByRank &&
      Number(getOwnIndices(config)?.sharedCount) > 0 &&
      `One worker may be tested on ${examplesNoun} from which another learns. Give each shard a test split.`,
    firstCopyPositions &&
      describeDuplicates(
        firstCopyPositions,
        shardPositionsByRank,
        getTestPositions(),
        examplesNoun,
      ),
    parent && describeParentSplit(parent, parentTestPositions !== null, config),
  ].filter((note) => typeof note === 'string')
  const fingerprint = computePublicFingerprint(
    allExamples,
    findDifferentialPrivacy(config) !== null,
  )
  const getIndices = createIndicesGetter(toTypedArrays(assignedPositionsByRank), pool.indices)
  return {
    shards,
    notes,
    getTestPositions,
    getIndices,
    provenance: {
      fingerprint,
      split: (parentTestPositions && parent?.split) ?? pickSplitSettings(config),
    },
  }
}

/**
 * Returns whether the parts are used as the shards, unchanged.
 * @throws LabError `partition` if they are, but the run asks for another partition
 */
function arePartsShards({ parts, areShards }: ExamplePool, config: RunConfig): boolean {
  const { workers, partition } = config
  // A single worker keeps a table's rows in the order of the file, like a tab that trains alone.
  // Legacy layouts, which have no version, do not follow this rule.
  const isSingleTableWorker =
    resolveRawDataFormat(config).layout?.version !== undefined &&
    workers === 1 &&
    parts.length === 1 &&
    partition !== 'classes'
  if (!areShards && !isSingleTableWorker) return false
  if (partition === 'own-indices')
    throw new LabError(
      'partition',
      `partition: got own-indices, but these ${getDataNouns(config.dataset).examples} are divided already; allowed: all of them in one part`,
    )
  if (parts.length !== workers)
    throw new LabError(
      'partition',
      `workers: got ${workers}; allowed: ${parts.length}, one for each owner`,
    )
  return true
}

/**
 * Returns whether the run uses the train/test split of the files.
 * @param parentSplit the split of the parent model, if the run keeps its test examples
 */
const keepsGivenSplit = (config: RunConfig, parentSplit: Provenance['split']) =>
  config.testSplit === 'auto' && (parentSplit?.testSplit ?? 'auto') === 'auto'

/** Returns for each example the index of its part. */
const listPartIndices = (parts: readonly Examples[]) =>
  parts.flatMap(({ labels }, rank) => Array.from(labels, () => rank))

function groupByPart(parts: readonly Examples[], positions: readonly number[]): number[][] {
  const ranks = listPartIndices(parts)
  const positionsByRank = parts.map((): number[] => [])
  for (const position of positions) positionsByRank[ranks[position]].push(position)
  return positionsByRank
}

/** Divides the examples at these positions as the run's partition says. */
function drawShards(
  pool: ExamplePool,
  allExamples: Examples,
  positions: readonly number[],
  firstCopyPositions: Int32Array | null,
  config: RunConfig,
): number[][] {
  const selectValues = (values?: Uint32Array) =>
    values && Uint32Array.from(positions, (position) => values[position])
  const labels = Uint8Array.from(positions, (position) => allExamples.labels[position])
  const positionsByRank = applyPartition(labels, config, {
    owners: selectValues(pool.owners),
    indices: selectValues(pool.indices),
  }).map((positionList) => positionList.map((i) => positions[i]))
  const isRandom = config.partition !== 'own-indices' && config.partition !== 'owners'
  return firstCopyPositions &&
    isRandom &&
    config.testSplit !== 'ungrouped' &&
    !usesPublicSize(config)
    ? gatherDuplicates(positionsByRank, firstCopyPositions)
    : positionsByRank
}

const toTypedArrays = (lists: number[][]) =>
  lists.map((positionList) => Uint32Array.from(positionList))

/**
 * Returns a note on whether the parent model may have trained on this run's test examples, or null
 * if it was trained on another data set.
 */
function describeParentSplit(
  parent: Provenance,
  keepsTests: boolean,
  { dataset }: RunConfig,
): string | null {
  const { examples: examplesNoun } = getDataNouns(dataset)
  if (keepsTests)
    return `The model has learned from these ${examplesNoun} before, so its test ${examplesNoun} stay the same.`
  if ((parent.dataset ?? dataset) !== dataset || isOnnxFile(parent.from?.file)) return null
  const reason = parent.fingerprint
    ? `These ${examplesNoun}${parent.split?.indicesHash ? ', or their indices,' : ''} differ from those of the model’s own run`
    : 'The model does not record its data'
  return `${reason}, so they are split anew. If it has already learned from some of them, test results are too good.`
}

/** Returns the positions of a model's test examples, or null unless it was trained on this data. */
function findModelTestPositions(
  pool: ExamplePool,
  allExamples: Examples,
  { fingerprint, split, privacy }: Provenance,
  config: RunConfig,
): Set<number> | null {
  if (!split || fingerprint !== computePublicFingerprint(allExamples, privacy !== undefined))
    return null
  if (split.indicesHash && split.indicesHash !== pickSplitSettings(config).indicesHash) return null
  const areShards = pool.areShards && pool.parts.length === split.workers
  return partitionExamples(
    { ...pool, areShards },
    // Models that record their data were all split by class.
    { ...config, ...split, parent: '', privacy: { id: 'none' } },
  ).getTestPositions()
}

/**
 * Returns the examples on which a model may be tested. If it was trained on this data, those are
 * its held-out examples, and `trainedCount` counts the others. Otherwise they are all examples.
 */
export function selectTestExamples(
  pool: ExamplePool,
  provenance: Provenance,
  config: RunConfig,
): { test: Examples; trainedCount: number } {
  const allExamples = concatExamples(pool.parts)
  const testPositions = findModelTestPositions(pool, allExamples, provenance, config)
  return testPositions
    ? {
        test: selectExamples(allExamples, [...testPositions]),
        trainedCount: allExamples.labels.length - testPositions.size,
      }
    : { test: allExamples, trainedCount: 0 }
}

/**
 * Returns the fingerprint that a model's file records. With differential privacy, a file gets none,
 * but earlier releases recorded one of the class counts.
 */
const computePublicFingerprint = (allExamples: Examples, isPrivate: boolean) =>
  computeExamplesFingerprint(
    isPrivate ? { images: new Uint8Array(), labels: allExamples.labels.toSorted() } : allExamples,
  )

/**
 * Returns a 1 for each test example of a shard, and a 0 for the others.
 * @throws LabError `partition` if the worker would have no training or no test examples
 */
function markTestExamples(
  positionList: readonly number[],
  testPositions: ReadonlySet<number>,
  rank: number,
  examplesNoun: string,
): Uint8Array {
  const isTest = Uint8Array.from(positionList, (position) => Number(testPositions.has(position)))
  if (isTest.includes(0) && isTest.includes(1)) return isTest
  throw new LabError(
    'partition',
    `partition: worker ${rank} would get ${isTest[0] ? 'only' : 'none of the'} ${examplesNoun} on which the model is tested. Take fewer workers, or the seed and partition of the model’s own run`,
  )
}

/**
 * Returns a getter of the test positions. It is created outside of `partitionExamples`, so that the
 * closure keeps none of that function's locals in memory.
 */
const createTestPositionGetter =
  (shards: readonly Examples[], positions: readonly Uint32Array[], config: RunConfig) => () =>
    new Set(
      shards.flatMap((shard, rank) =>
        [...chooseHeldOutPositions(shard, config, rank)].map((i) => positions[rank][i]),
      ),
    )

const createIndicesGetter = (positions: readonly Uint32Array[], indices?: Uint32Array) => () =>
  positions.map((positionList) =>
    Array.from(positionList, (position) => indices?.[position] ?? position),
  )

function concatExamples(parts: readonly Examples[]): Examples {
  if (parts.length === 1) return parts[0]
  const concatField = (name: 'images' | 'labels' | 'fingerprints' | 'embeddings') =>
    concatBytes(...parts.flatMap((part) => part[name] ?? []))
  return {
    images: concatField('images'),
    labels: concatField('labels'),
    ...(parts[0].embeddings && { embeddings: concatField('embeddings') }),
    ...(parts[0].fingerprints && { fingerprints: concatField('fingerprints') }),
    ...(parts[0].targets && {
      targets: Float32Array.from(parts.flatMap(({ targets = [] }) => [...targets])),
    }),
  }
}

/**
 * Moves all duplicates of an example to one of the workers that have one, unless that leaves some
 * worker with too few examples.
 */
function gatherDuplicates(shardPositions: number[][], firstCopyPositions: Int32Array): number[][] {
  const rankByFirstCopy = new Int32Array(firstCopyPositions.length).fill(-1)
  const gatheredPositions = shardPositions.map((): number[] => [])
  for (const [rank, positionList] of shardPositions.entries())
    for (const position of positionList) {
      const firstCopy = firstCopyPositions[position]
      // The priority rotates with the example, because otherwise the first worker would get nearly
      // all duplicates.
      const getPriority = (worker: number) => (worker + firstCopy) % shardPositions.length
      if (
        rankByFirstCopy[firstCopy] < 0 ||
        getPriority(rank) < getPriority(rankByFirstCopy[firstCopy])
      )
        rankByFirstCopy[firstCopy] = rank
    }
  for (const positionList of shardPositions)
    for (const position of positionList)
      gatheredPositions[rankByFirstCopy[firstCopyPositions[position]]].push(position)
  return gatheredPositions.every(({ length }) => length >= MIN_EXAMPLES)
    ? gatheredPositions
    : shardPositions
}

function describeDuplicates(
  firstCopyPositions: Int32Array,
  positions: readonly number[][],
  testPositions: ReadonlySet<number>,
  examplesNoun: string,
): string {
  const isTrainedOn = new Uint8Array(firstCopyPositions.length)
  for (const positionList of positions)
    for (const position of positionList)
      if (!testPositions.has(position)) isTrainedOn[firstCopyPositions[position]] = 1
  const leakedCount = [...testPositions].filter(
    (position) => isTrainedOn[firstCopyPositions[position]],
  ).length
  const countSentence = `Duplicates: ${firstCopyPositions.filter((firstCopy, position) => firstCopy !== position).length} of the ${firstCopyPositions.length} ${examplesNoun}.`
  return leakedCount === 0
    ? `${countSentence} All copies of each are on the same side of the split.`
    : `${countSentence} ${leakedCount} of the ${testPositions.size} test ${examplesNoun} are also learned from, so test results are too good. If they are copies, remove them.`
}

/** Returns for each worker the indices into `labels` that the run's partition gives it. */
function applyPartition(
  labels: Uint8Array,
  config: RunConfig,
  { owners, indices }: Pick<ExamplePool, 'owners' | 'indices'>,
): number[][] {
  const { workers, partition: scheme, seed } = config
  const classCount = resolveRawDataFormat(config).classNames.length
  const examplesNoun = getDataNouns(config.dataset).examples
  if (scheme === 'owners' && !owners)
    throw new LabError(
      'partition',
      `partition: got owners, but nothing says whose these ${examplesNoun} are. Name their owners, or choose another partition`,
    )
  const total = labels.length
  if (scheme === 'own-indices')
    return resolveIndexLists(
      getOwnIndices(config)?.shards ?? [],
      indices ?? labels.keys(),
      MIN_EXAMPLES,
    )
  if (total < MIN_EXAMPLES * workers)
    throw new LabError(
      'dataset',
      `${total} ${examplesNoun} are too few for ${workers} workers, of which each needs ${MIN_EXAMPLES}. Add ${examplesNoun}, or take fewer workers`,
    )
  const positionsByClass = Array.from({ length: classCount }, (): number[] => [])
  for (let position = 0; position < total; position++)
    positionsByClass[labels[position]].push(position)
  const { pieces, counts } =
    scheme === 'owners'
      ? partitionByOwner(
          positionsByClass.map((positionList) =>
            Uint32Array.from(positionList, (position) => owners?.[position] ?? 0),
          ),
          { workers, seed, exampleNoun: examplesNoun },
        )
      : drawPartition({
          ...config,
          classCounts: positionsByClass.map(({ length }) => length),
          scheme,
          exampleNoun: examplesNoun,
        })
  const positionsByRank = pieces.map((workerPieces) =>
    workerPieces.flatMap((piece) =>
      positionsByClass[piece.class].slice(piece.start, piece.start + piece.count),
    ),
  )
  // Rounding can leave out all examples of a rare class. Then one worker gets them.
  for (const [label, positionList] of positionsByClass.entries())
    if (positionList.length > 0 && counts.every((row) => row[label] === 0))
      positionsByRank[label % workers].push(...positionList)
  const minShardSize = Math.min(...positionsByRank.map(({ length }) => length))
  if (minShardSize < MIN_EXAMPLES)
    throw new LabError(
      'dataset',
      `partition: with ${scheme}, a worker would get ${minShardSize} of the ${total} ${examplesNoun}, and each needs ${MIN_EXAMPLES}. Take fewer workers, shards that differ less, or another seed`,
    )
  return positionsByRank
}

/**
 * Translates lists of indices in the user's files into positions.
 * @param indices the index of each example, by position
 */
function resolveIndexLists(
  lists: readonly (readonly number[])[],
  indices: Iterable<number>,
  minLength: number,
): number[][] {
  const positionByIndex = new Map(Array.from(indices, (index, position) => [index, position]))
  return lists.map((shard, rank) => {
    const refuse = (problem: string): never => {
      throw new LabError('partition', `partition: shard ${rank} has ${problem}`)
    }
    if (shard.length < minLength) refuse(`${shard.length} indices; allowed: at least ${minLength}`)
    return shard.map(
      (index) =>
        positionByIndex.get(index) ??
        refuse(
          `the index ${index}; allowed: those of the ${positionByIndex.size} training images that the lab can read, counted from 0`,
        ),
    )
  })
}
