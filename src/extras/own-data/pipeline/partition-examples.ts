/*
 * Partitions a user's examples into the shards of simulated workers, and decides which are test
 * examples. A "position" is an index into the concatenation of all parts of the pool. A "parent" is
 * the trained model from which a run starts; its provenance records its data and its split.
 */

import {
  canSplitAnew,
  drawPartition,
  type Examples,
  findContentSplit,
  findDifferentialPrivacy,
  findParentOnSameData,
  getDataNouns,
  getOwnIndices,
  hasFormerSplit,
  isText,
  keepsGivenTestSet,
  LabError,
  MIN_EXAMPLES,
  type Provenance,
  partitionByOwner,
  pickSplitSettings,
  type RunConfig,
  resolveRawDataFormat,
  selectExamples,
  sum,
} from '../../../engine/index.ts'
import { concatExamples } from './concat-examples.ts'
import { partitionByContent } from './dp-partition.ts'
import { findFirstCopies } from './duplicates.ts'
import { computeExamplesFingerprint } from './fingerprint.ts'
import { gatherDuplicates, ignoredContent } from './former-split.ts'
import { assignTestExamples, EXAMPLE_USE } from './given-split.ts'
import { chooseHeldOutPositions, createUnknownSplitError } from './split.ts'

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
  /** as in `Provenance` */
  decoder?: string
}

export interface PartitionedExamples {
  /** the examples of each worker, by rank */
  shards: Examples[]
  notes: string[]
  /** for the model's file: which data this is, and by which settings it was split */
  provenance: Pick<Provenance, 'fingerprint' | 'split' | 'contentSplit' | 'decoder'>
  /** Returns the positions of the test examples among those of all parts. */
  getTestPositions(): Set<number>
  /**
   * Returns the partition as the setting `indices` takes it: for each worker, the indices of its
   * examples in the user's files.
   */
  getIndices(): number[][]
}

/**
 * @throws LabError `dataset` if there are too few examples, or none that is known to be new to the
 * parent, or `partition` if they should be divided by owners that nobody knows
 */
export function partitionExamples(pool: ExamplePool, config: RunConfig): PartitionedExamples {
  const { parts } = pool
  const { examples: examplesNoun } = getDataNouns(config.dataset)
  const areShards = arePartsShards(pool, config)
  const allExamples = concatExamples(parts)
  const firstCopyPositions = findFirstCopies(allExamples, resolveRawDataFormat(config).layout)
  const parent = findParentOnSameData(config)
  const parentSplit = parent && findParentSplit(pool, allExamples, parent, config)
  const givenUses = keepsGivenSplit(config, parentSplit?.settings) ? pool.uses : undefined
  // With the partition `own-indices`, the user may list the test examples of each worker.
  const listedTestIndices = getOwnIndices(config)?.tests
  const hasGivenTests = Boolean(givenUses || listedTestIndices)
  // A run of an earlier release that continues has been split already.
  const needsKnownSplit = parent && !parentSplit && !hasGivenTests && !hasFormerSplit(config)
  if (needsKnownSplit && parent.dataset && !canSplitAnew(parent, config))
    throw createUnknownSplitError(config)
  // The parent's test examples stay test examples, whichever worker gets them.
  const parentTestPositions =
    needsKnownSplit && !canSplitAnew(parent, config)
      ? findUnrecordedTestPositions(pool, config)
      : parentSplit?.testPositions

  const trainPositions = [...allExamples.labels.keys()].filter(
    (position) => !givenUses || givenUses[position] === EXAMPLE_USE.train,
  )
  const assignedPositionsByRank = areShards
    ? groupByPart(parts, trainPositions)
    : drawShards(pool, allExamples, trainPositions, firstCopyPositions, config)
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
      hasFormerSplit(config) &&
      Number(getOwnIndices(config)?.sharedCount) > 0 &&
      `One worker may be tested on ${examplesNoun} from which another learns. Give each shard a test split.`,
    firstCopyPositions &&
      describeDuplicates(
        firstCopyPositions,
        shardPositionsByRank,
        getTestPositions(),
        examplesNoun,
      ),
    parentSplit &&
      `The model’s test ${examplesNoun} stay the same, and none that it has learned from becomes one.`,
    needsKnownSplit &&
      `It is not certain which of these ${examplesNoun} the model has learned from. If it has seen test ${examplesNoun}, results are too good.`,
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
      split: parentSplit?.settings ?? pickSplitSettings(config),
      contentSplit: hasGivenTests
        ? undefined
        : parentTestPositions
          ? parent?.contentSplit
          : findContentSplit(config),
      decoder: pool.decoder,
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
  keepsGivenTestSet(config.testSplit) && keepsGivenTestSet(parentSplit?.testSplit)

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
  const { partition } = config
  const isRandom = partition !== 'own-indices' && partition !== 'owners'
  if (isRandom && findDifferentialPrivacy(config) && !hasFormerSplit(config)) {
    const examples = selectExamples(allExamples, [...positions])
    const shards = partitionByContent(
      examples,
      config,
      partition,
      resolveRawDataFormat(config).classNames.length,
    )
    requireEnoughExamples(shards, config)
    return shards.map((shard) => shard.map((i) => positions[i]))
  }
  const selectValues = (values?: Uint32Array) =>
    values && Uint32Array.from(positions, (position) => values[position])
  const labels = Uint8Array.from(positions, (position) => allExamples.labels[position])
  const positionsByRank = applyPartition(labels, config, {
    owners: selectValues(pool.owners),
    indices: selectValues(pool.indices),
  }).map((positionList) => positionList.map((i) => positions[i]))
  return firstCopyPositions &&
    isRandom &&
    hasFormerSplit(config) &&
    config.testSplit !== 'ungrouped' &&
    !ignoredContent(config)
    ? gatherDuplicates(positionsByRank, firstCopyPositions)
    : positionsByRank
}

const toTypedArrays = (lists: number[][]) =>
  lists.map((positionList) => Uint32Array.from(positionList))

/** How a trained model has split the examples of a pool. */
interface ParentSplit {
  settings: Provenance['split']
  /** absent if the content of each example tells its side */
  testPositions?: Set<number>
}

/** Returns null if it is unknown which of the examples the model has learned from. */
function findParentSplit(
  pool: ExamplePool,
  allExamples: Examples,
  parent: Provenance,
  config: RunConfig,
): ParentSplit | null {
  const { dataset, fingerprint, split, contentSplit, decoder, privacy } = parent
  // The share of a text's test passages depends on the shards, so its run has to be repeated.
  const hasSameHashes =
    contentSplit && contentSplit.form === findContentSplit(config)?.form && decoder === pool.decoder
  if (hasSameHashes && !isText(config)) return { settings: split }
  if (!split || fingerprint !== computePublicFingerprint(allExamples, privacy !== undefined))
    return null
  if (split.indicesHash && split.indicesHash !== pickSplitSettings(config).indicesHash) return null
  const areShards = pool.areShards && pool.parts.length === split.workers
  const { getTestPositions } = partitionExamples(
    { ...pool, areShards },
    {
      ...config,
      ...split,
      parent: contentSplit
        ? JSON.stringify({ dataset, contentSplit, decoder: pool.decoder } satisfies Provenance)
        : '',
      // Models that record their data, but no seed, were split by class or by their files.
      earlierTrainer: contentSplit ? undefined : true,
      privacy: { id: 'none' },
    },
  )
  return { settings: split, testPositions: getTestPositions() }
}

/** Models up to release 0.2.0 record nothing. The same settings find their test examples again. */
const findUnrecordedTestPositions = (pool: ExamplePool, config: RunConfig) =>
  partitionExamples(pool, { ...config, parent: '', earlierTrainer: true }).getTestPositions()

/**
 * Returns the examples on which a model may be tested: its own test examples, the test set that the
 * files give, or all if it has learned from another data set. Null if none is known to be new to it.
 * @param isGivenTestSet whether the user says that all are test examples
 */
export function selectTestExamples(
  pool: ExamplePool,
  provenance: Provenance,
  baseConfig: RunConfig,
  isGivenTestSet: boolean,
): Examples | null {
  const allExamples = concatExamples(pool.parts)
  const config = { ...baseConfig, parent: JSON.stringify(provenance) }
  // The folder of the model's own run is no test set, whatever its name.
  const isNew = isGivenTestSet && provenance.fingerprint !== computeExamplesFingerprint(allExamples)
  if (isNew || !findParentOnSameData(config)) return allExamples
  const split = findParentSplit(pool, allExamples, provenance, config)
  const { uses } = pool
  const testPositions =
    uses && keepsGivenSplit(config, split?.settings)
      ? [...uses.keys()].filter((position) => uses[position] === EXAMPLE_USE.test)
      : split && [...(split.testPositions ?? chooseHeldOutPositions(allExamples, config, 0))]
  return testPositions?.length ? selectExamples(allExamples, testPositions) : null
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
  requireEnoughExamples(positionsByRank, config)
  return positionsByRank
}

/** @throws LabError `dataset` if a worker has too few examples */
function requireEnoughExamples(
  shards: readonly number[][],
  { partition, dataset }: RunConfig,
): void {
  const sizes = shards.map(({ length }) => length)
  if (Math.min(...sizes) < MIN_EXAMPLES)
    throw new LabError(
      'dataset',
      `partition: with ${partition}, a worker would get ${Math.min(...sizes)} of the ${sum(sizes)} ${getDataNouns(dataset).examples}, and each needs ${MIN_EXAMPLES}. Take fewer workers, shards that differ less, or another seed`,
    )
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
