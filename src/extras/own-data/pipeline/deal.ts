/* Divides a user's examples among simulated workers. */

import { concatBytes } from '@noble/hashes/utils.js'
import {
  drawPartition,
  type Examples,
  findDifferentialPrivacy,
  getDataNouns,
  getOwnIndices,
  getRunBehavior,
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
} from '../../../engine/index.ts'
import { firstCopies } from './duplicates.ts'
import { fingerprintOf } from './fingerprint.ts'
import { dealtTests, USE } from './given-split.ts'
import { setAside } from './split.ts'

/** All examples of a source. */
export interface Pool {
  parts: Examples[]
  /**
   * whether each part is a worker's shard already; otherwise they are dealt as the partition says
   */
  areShards: boolean
  /** the owner of each example of all parts, if that is known */
  owners?: Uint32Array
  /** the index of each example of all parts in the user's files, if that is not its position */
  indices?: Uint32Array
  /**
   * what each example of all parts is for, if the files give a split; it is kept from
   * `pipelineVersion` 7 on
   */
  uses?: Uint8Array
}

export interface Dealt {
  /** by rank */
  shards: Examples[]
  notes: string[]
  /** for the model's file: which data this is, and by which settings it was split */
  provenance: Pick<Provenance, 'fingerprint' | 'split'>
  /** Returns the positions of the test examples among those of all parts. */
  testPositions(): Set<number>
  /** Returns the partition, in the form that the setting `indices` takes. */
  indices(): number[][]
}

/**
 * @throws LabError `dataset` if there are too few examples, or `partition` if they should be
 * divided by owners that nobody knows
 */
export function deal(pool: Pool, config: RunConfig): Dealt {
  const { parts } = pool
  const { examples } = getDataNouns(config.dataset)
  const areShards = staysDivided(pool, config)
  const all = joined(parts)
  const firsts = firstCopies(all, resolveRawDataFormat(config).layout)
  const parent = parseProvenance(config.parent)
  // A model that goes on with the same data keeps its test examples, whoever gets them now.
  const tests = parent && testsOfModel(pool, all, parent, config)
  const uses = keepsGivenSplit(config, tests ? parent?.split : undefined) ? pool.uses : undefined

  const toDeal = [...all.labels.keys()].filter((position) => !uses || uses[position] === USE.train)
  const dealt = areShards ? byPart(parts, toDeal) : drawn(pool, all, toDeal, firsts, config)
  const listed = getOwnIndices(config)?.tests
  const given = listed
    ? indexedPositions(
        listed,
        toDeal.map((position, i) => pool.indices?.[position] ?? i),
        1,
      ).map((own) => own.map((i) => toDeal[i]))
    : uses && dealtTests(dealt, uses, all.labels, areShards ? ranksOf(parts) : pool.owners)
  const positions = given ? dealt.map((own, rank) => [...own, ...given[rank]]) : dealt
  const shards = positions.map((own, rank): Examples => {
    if (given)
      return {
        ...selectExamples(all, own),
        isTest: new Uint8Array(own.length).fill(1, dealt[rank].length),
      }
    return {
      ...(areShards ? parts[rank] : selectExamples(all, own)),
      ...(tests && { isTest: testsFor(own, tests, rank, examples) }),
    }
  })

  const testPositions = testsAmong(shards, compact(positions), config)
  const rest = toDeal.length - new Set((listed ? positions : dealt).flat()).size
  const notes = [
    rest > 0 && `Left out ${rest} of the ${examples}, which the partition gives to no worker.`,
    listed &&
      uses &&
      'The partition gives each worker a test split, so the test set of the files is not used.',
    !given &&
      Number(getOwnIndices(config)?.shared) > 0 &&
      `One worker may be tested on ${examples} from which another learns. Give each shard a test split.`,
    firsts && aboutCopies(firsts, positions, testPositions(), examples),
    parent && aboutParent(parent, tests !== null, config),
  ].filter((note) => typeof note === 'string')
  const fingerprint = fingerprintFor(all, findDifferentialPrivacy(config) !== null)
  const indices = indicesAt(compact(dealt), pool.indices)
  return {
    shards,
    notes,
    testPositions,
    indices,
    provenance: { fingerprint, split: (tests && parent?.split) ?? pickSplitSettings(config) },
  }
}

/**
 * Whether each part is a worker's shard.
 * @throws LabError `partition` if the run asks for another division then
 */
function staysDivided({ parts, areShards }: Pool, config: RunConfig): boolean {
  const { workers, partition } = config
  // A single worker has its rows in the order of their file, like a tab that trains alone.
  const isAlone =
    resolveRawDataFormat(config).layout?.version !== undefined &&
    workers === 1 &&
    parts.length === 1 &&
    partition !== 'classes'
  if (!areShards && !isAlone) return false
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
 * @param ofModel the split of the model whose test examples the run keeps, which may not have been
 * the given one
 */
const keepsGivenSplit = (config: RunConfig, ofModel: Provenance['split']) =>
  getRunBehavior(config).keepsGivenSplit && (!ofModel || getRunBehavior(ofModel).keepsGivenSplit)

/** The number of the part that has each example. */
const ranksOf = (parts: readonly Examples[]) =>
  parts.flatMap(({ labels }, rank) => Array.from(labels, () => rank))

function byPart(parts: readonly Examples[], positions: readonly number[]): number[][] {
  const [ranks, dealt] = [ranksOf(parts), parts.map((): number[] => [])]
  for (const position of positions) dealt[ranks[position]].push(position)
  return dealt
}

/** Divides the examples at these positions as the run's partition says. */
function drawn(
  pool: Pool,
  all: Examples,
  positions: readonly number[],
  firsts: Int32Array | null,
  config: RunConfig,
): number[][] {
  const among = (values?: Uint32Array) =>
    values && Uint32Array.from(positions, (position) => values[position])
  const labels = Uint8Array.from(positions, (position) => all.labels[position])
  const dealt = dealtPositions(labels, config, {
    owners: among(pool.owners),
    indices: among(pool.indices),
  }).map((own) => own.map((i) => positions[i]))
  const isRandom = config.partition !== 'own-indices' && config.partition !== 'owners'
  return firsts && isRandom && getRunBehavior(config).keepsCopiesTogether
    ? withCopiesTogether(dealt, firsts)
    : dealt
}

const compact = (lists: number[][]) => lists.map((own) => Uint32Array.from(own))

/**
 * Says whether the model from which a run begins may have seen its test examples; null if it has
 * learned from other data.
 */
function aboutParent(
  parent: Provenance,
  keepsTests: boolean,
  { dataset }: RunConfig,
): string | null {
  const { examples } = getDataNouns(dataset)
  if (keepsTests)
    return `The model has learned from these ${examples} before, so its test ${examples} stay the same.`
  if ((parent.dataset ?? dataset) !== dataset || isOnnxFile(parent.from?.file)) return null
  const why = parent.fingerprint
    ? `These ${examples}${parent.split?.indicesHash ? ', or their indices,' : ''} differ from those of the model’s own run`
    : 'The model does not record its data'
  return `${why}, so they are split anew. If it has already learned from some of them, test results are too good.`
}

/** The positions of a model's test examples; null unless this is the data of its own run. */
function testsOfModel(
  pool: Pool,
  all: Examples,
  { fingerprint, split, privacy }: Provenance,
  config: RunConfig,
): Set<number> | null {
  if (!split || fingerprint !== fingerprintFor(all, privacy !== undefined)) return null
  if (split.indicesHash && split.indicesHash !== pickSplitSettings(config).indicesHash) return null
  const areShards = pool.areShards && pool.parts.length === split.workers
  return deal({ ...pool, areShards }, { ...config, ...split, parent: '' }).testPositions()
}

/** The examples on which a model may be tested: all, unless it has learned from this data. */
export function testExamplesOf(
  pool: Pool,
  provenance: Provenance,
  config: RunConfig,
): { test: Examples; learned: number } {
  const all = joined(pool.parts)
  const tests = testsOfModel(pool, all, provenance, config)
  return tests
    ? { test: selectExamples(all, [...tests]), learned: all.labels.length - tests.size }
    : { test: all, learned: 0 }
}

/**
 * With differential privacy, a hash of the examples would tell whoever knows all but one of them.
 * Their number of each class is public anyway.
 */
const fingerprintFor = (all: Examples, isPrivate: boolean) =>
  fingerprintOf(isPrivate ? { images: new Uint8Array(), labels: all.labels.toSorted() } : all)

/** @throws LabError `partition` if the worker would have nothing to learn from or to test with */
function testsFor(
  own: readonly number[],
  tests: ReadonlySet<number>,
  rank: number,
  examples: string,
): Uint8Array {
  const isTest = Uint8Array.from(own, (position) => Number(tests.has(position)))
  if (isTest.includes(0) && isTest.includes(1)) return isTest
  throw new LabError(
    'partition',
    `partition: worker ${rank} would get ${isTest[0] ? 'only' : 'none of the'} ${examples} on which the model is tested. Take fewer workers, or the seed and partition of the model’s own run`,
  )
}

/** A function of its own, so that what it returns keeps nothing else of `deal` in memory. */
const testsAmong =
  (shards: readonly Examples[], positions: readonly Uint32Array[], config: RunConfig) => () =>
    new Set(
      shards.flatMap((shard, rank) =>
        [...setAside(shard, config, rank)].map((i) => positions[rank][i]),
      ),
    )

const indicesAt = (positions: readonly Uint32Array[], indices?: Uint32Array) => () =>
  positions.map((own) => Array.from(own, (position) => indices?.[position] ?? position))

function joined(parts: readonly Examples[]): Examples {
  if (parts.length === 1) return parts[0]
  const all = (name: 'images' | 'labels' | 'fingerprints' | 'rows') =>
    concatBytes(...parts.flatMap((part) => part[name] ?? []))
  return {
    images: all('images'),
    labels: all('labels'),
    ...(parts[0].rows && { rows: all('rows') }),
    ...(parts[0].fingerprints && { fingerprints: all('fingerprints') }),
    ...(parts[0].targets && {
      targets: Float32Array.from(parts.flatMap(({ targets = [] }) => [...targets])),
    }),
  }
}

/**
 * Gives all copies of an example to one of the workers that have drawn it, unless that leaves a
 * worker too few.
 */
function withCopiesTogether(drawn: number[][], firsts: Int32Array): number[][] {
  const rankOf = new Int32Array(firsts.length).fill(-1)
  const moved = drawn.map((): number[] => [])
  for (const [rank, own] of drawn.entries())
    for (const position of own) {
      const first = firsts[position]
      // Not always the first worker, which would get nearly everything.
      const turnOf = (worker: number) => (worker + first) % drawn.length
      if (rankOf[first] < 0 || turnOf(rank) < turnOf(rankOf[first])) rankOf[first] = rank
    }
  for (const own of drawn)
    for (const position of own) moved[rankOf[firsts[position]]].push(position)
  return moved.every(({ length }) => length >= MIN_EXAMPLES) ? moved : drawn
}

function aboutCopies(
  firsts: Int32Array,
  positions: readonly number[][],
  test: ReadonlySet<number>,
  examples: string,
): string {
  const isLearned = new Uint8Array(firsts.length)
  for (const own of positions)
    for (const position of own) if (!test.has(position)) isLearned[firsts[position]] = 1
  const leaked = [...test].filter((position) => isLearned[firsts[position]]).length
  const copies = `Duplicates: ${firsts.filter((first, position) => first !== position).length} of the ${firsts.length} ${examples}.`
  return leaked === 0
    ? `${copies} All copies of each are on the same side of the split.`
    : `${copies} ${leaked} of the ${test.size} test ${examples} are also learned from, so test results are too good. If they are copies, remove them.`
}

/** Returns the positions of what the partition gives each worker. */
function dealtPositions(
  labels: Uint8Array,
  config: RunConfig,
  { owners, indices }: Pick<Pool, 'owners' | 'indices'>,
): number[][] {
  const { workers, partition: scheme, seed } = config
  const [classes, things] = [
    resolveRawDataFormat(config).classNames.length,
    getDataNouns(config.dataset).examples,
  ]
  if (scheme === 'owners' && !owners)
    throw new LabError(
      'partition',
      `partition: got owners, but nothing says whose these ${things} are. Name their owners, or choose another partition`,
    )
  const total = labels.length
  if (scheme === 'own-indices')
    return indexedPositions(
      getOwnIndices(config)?.shards ?? [],
      indices ?? labels.keys(),
      MIN_EXAMPLES,
    )
  if (total < MIN_EXAMPLES * workers)
    throw new LabError(
      'dataset',
      `${total} ${things} are too few for ${workers} workers, of which each needs ${MIN_EXAMPLES}. Add ${things}, or take fewer workers`,
    )
  const ofClass = Array.from({ length: classes }, (): number[] => [])
  for (let position = 0; position < total; position++) ofClass[labels[position]].push(position)
  const { pieces, counts } =
    scheme === 'owners'
      ? partitionByOwner(
          ofClass.map((own) => Uint32Array.from(own, (position) => owners?.[position] ?? 0)),
          { workers, seed, records: things },
        )
      : drawPartition({
          ...config,
          classCounts: ofClass.map(({ length }) => length),
          scheme,
          records: things,
        })
  const dealt = pieces.map((own) =>
    own.flatMap((piece) => ofClass[piece.class].slice(piece.start, piece.start + piece.count)),
  )
  // All pictures of a rare class can be in the remainder, so one worker gets them.
  for (const [label, own] of ofClass.entries())
    if (own.length > 0 && counts.every((row) => row[label] === 0))
      dealt[label % workers].push(...own)
  const least = Math.min(...dealt.map(({ length }) => length))
  if (least < MIN_EXAMPLES)
    throw new LabError(
      'dataset',
      `partition: with ${scheme}, a worker would get ${least} of the ${total} ${things}, and each needs ${MIN_EXAMPLES}. Take fewer workers, shards that differ less, or another seed`,
    )
  return dealt
}

/** @param indices of all examples, by position */
function indexedPositions(
  lists: readonly (readonly number[])[],
  indices: Iterable<number>,
  fewest: number,
): number[][] {
  const positionOf = new Map(Array.from(indices, (index, position) => [index, position]))
  return lists.map((shard, rank) => {
    const refuse = (what: string): never => {
      throw new LabError('partition', `partition: shard ${rank} has ${what}`)
    }
    if (shard.length < fewest) refuse(`${shard.length} indices; allowed: at least ${fewest}`)
    return shard.map(
      (index) =>
        positionOf.get(index) ??
        refuse(
          `the index ${index}; allowed: those of the ${positionOf.size} training images that the lab can read, counted from 0`,
        ),
    )
  })
}
