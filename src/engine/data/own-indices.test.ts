// @module-tag long

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { simulate } from '../../cluster/index.ts'
import { prepareUserDataRun, type UserDataSource } from '../../extras/own-data/pipeline/prepare.ts'
import { getTargetBackend } from '../backends/contract/target.fixture.ts'
import { randomStream, shuffle } from '../base/random.ts'
import { listNoteTexts, resolveConfig } from '../settings/resolve.ts'
import { getRunPartition } from '../settings/run-partition.ts'
import { getRunIdentity, toStoredConfig } from '../settings/stored.ts'
import { parseOwnIndices } from './own-indices.ts'
import { shapes10 } from './shapes10.ts'
import { listPartitionRecords, loadEvaluationSet, loadShard, loadTestSplit } from './shard.ts'

const own = (shards: unknown, more: object = {}) => ({
  partition: 'own-indices',
  indices: JSON.stringify(shards),
  ...more,
})
const upTo = (count: number, first = 0) => Array.from({ length: count }, (_, i) => first + i)

it('reads lists and objects alike, and keeps the order in the compact form', async () => {
  const shards = [
    [4, 5, 29],
    [0, 7],
  ]
  for (const text of [
    '{"1": [0, 7], "0": [4, 5, 29]}',
    '{"ben": [4, 5, 29], "ada": [0, 7]}',
    JSON.stringify(shards),
    'ICwB.AO',
    '{0: array([ 4,  5, 29]), 1: [np.int64(0), np.int64(7)]}',
  ])
    expect(parseOwnIndices(text)).toEqual({
      text: 'ICwB.AO',
      shards,
      count: 5,
      end: 30,
      sharedCount: 0,
      leakedCount: 0,
    })
  await fc.assert(
    fc.property(fc.uniqueArray(fc.nat(999_999), { minLength: 2 }), ([first, ...others]) => {
      const { indices } = resolveConfig(
        own([others, [first]], { dataset: 'own', classNames: ['a', 'b'] }),
      ).config
      expect(parseOwnIndices(indices)).toMatchObject({ shards: [others, [first]] })
    }),
  )
})

it('60,000 indices in any order fit into the settings', () => {
  const farApart = upTo(60_000).map((i) => (i % 2) * 30_000 + (i >> 1))
  expect(parseOwnIndices(JSON.stringify([farApart]))).toMatchObject({ count: 60_000 })
  expect(
    parseOwnIndices(JSON.stringify([shuffle(upTo(90_000), randomStream(1, 'partition'))])),
  ).toContain('allowed: 250000. Sorted lists')
})

it.each([
  ['', 'it is empty'],
  ['{}', 'it has no shards'],
  ['[0, 1]', 'shard 0 is 0; allowed: a list of indices for each worker'],
  ['[[0], []]', 'shard 1 is []'],
  ['[[0], [1.5]]', 'shard 1 has 1.5; allowed: whole numbers from 0 to 999999'],
  ['[[-1]]', 'shard 0 has -1'],
  ['[["3"]]', 'shard 0 has "3"'],
  ['[[4], [3, 5, 3]]', 'shard 1 has the index 3 twice'],
  ['[{"train": [1], "test": []}]', 'the test split of shard 0 is []'],
  ['[{"train": [1], "val": [2], "test": [3]}]', 'shard 0 is {'],
  ['[[3', 'it is no JSON'],
  ['clients.json', 'it is no JSON'],
  [`${'g'.repeat(500)}A`, 'shard 0 has null'],
  ['C'.repeat(300_000), 'more indices than the 250000 that are allowed'],
])('invalid text %# is refused', (text, message) => {
  expect(parseOwnIndices(text)).toContain(message)
})

describe('in the settings', () => {
  const shards = [upTo(40, 20_000), upTo(20), upTo(30, 100)]

  it('the indices determine the number of workers, the training set and the length of an epoch', () => {
    const { config } = resolveConfig(own(shards, { epochs: 2, batchSize: 10 }))
    expect(toStoredConfig(config)).toMatchObject({
      workers: 3,
      trainImages: 20_040,
      steps: 6,
    })
    expect(getRunIdentity(resolveConfig({}).config)).not.toHaveProperty('indices')
    expect(
      resolveConfig(
        own(
          upTo(200).map((i) => [i]),
          { clients: 200, algorithm: 'fedavg' },
        ),
      ).config.workers,
    ).toBe(4)
  })

  it.each([
    [
      own(shards, { workers: 2 }),
      'workers: got 2; allowed: 3, one for each shard of the partition',
    ],
    [
      own(shards, { clients: 20, algorithm: 'fedavg' }),
      'clients: got 20; allowed: 3, one for each shard',
    ],
    [own(shards, { topology: 'own-graph', graph: '0 1' }), 'workers: got 2; allowed: 3'],
    [
      own(shards, { trainImages: 500 }),
      'trainImages: got 500; allowed: at least 20040, because the partition has the index 20039',
    ],
    [
      own(upTo(200).map((i) => [i])),
      'these are 200 shards; allowed: 128 for workers. For more, set clients',
    ],
    [own(shards, { dataset: 'own-texts' }), 'Indices are for data sets and own images'],
    [{ partition: 'own-indices' }, 'indices: got ""; allowed with own-indices: a list'],
    [{ indices: '[[0]]' }, 'but they are for partition own-indices'],
  ])('%# is refused', (chosen, message) => {
    expect(() => resolveConfig(chosen)).toThrow(message)
  })
})

describe('of a data set', () => {
  it('indices refer to its original order, although it is stored by class', async () => {
    // Held-out images are read in their original order: here the records 50 to 99.
    const original = await loadEvaluationSet(shapes10, {
      trainImages: 100,
      heldOutImages: 50,
      testImages: 10,
    })
    const { config } = resolveConfig(own([[0], [99, 50, 73, 60]]))
    const { images, labels } = await loadShard(shapes10, await getRunPartition(shapes10, config), 1)
    expect([...labels]).toEqual([49, 0, 23, 10].map((i) => original.labels[i]))
    expect(images.subarray(2 * 3_072, 3 * 3_072)).toEqual(
      original.images.subarray(23 * 3_072, 24 * 3_072),
    )
  })

  it.each(['iid', 'dirichlet', 'dirichlet-uneven', 'classes', 'owners'])(
    'the exported partition %s gives the same shards',
    async (name) => {
      const drawn = await getRunPartition(
        shapes10,
        resolveConfig({ partition: name, trainImages: 2_000, workers: 2 }).config,
      )
      const indices = await listPartitionRecords(shapes10, drawn)
      expect(await getRunPartition(shapes10, resolveConfig(own(indices)).config)).toEqual({
        ...drawn,
        isByOwner: undefined,
        isScattered: true,
      })
    },
  )

  it('held-out images go to no worker, and a note says so', async () => {
    const { config, notes } = resolveConfig(
      own([upTo(50), upTo(50, 50)], { trainImages: 100, heldOutImages: 20 }),
    )
    expect(await listPartitionRecords(shapes10, await getRunPartition(shapes10, config))).toEqual([
      upTo(50),
      upTo(30, 50),
    ])
    expect(listNoteTexts(notes)).toEqual([
      'heldOutImages 20: these are the last of trainImages 100, so the shards lose their 20 indices from 80 on.',
    ])
    await expect(getRunPartition(shapes10, { ...config, heldOutImages: 50 })).rejects.toThrow(
      'all indices of worker 1 are held out',
    )
  })

  it('an index beyond its size is refused', async () => {
    const { length } = await shapes10.trainRecords()
    await expect(getRunPartition(shapes10, resolveConfig(own([[length]])).config)).rejects.toThrow(
      `got the index ${length}; allowed: 0 to ${length - 1}`,
    )
  })

  it('scattered images are fetched with few requests', async () => {
    let requests = 0
    const trainImages: typeof shapes10.trainImages = async (_, count) => {
      requests++
      return new Uint8Array(count * 3_072)
    }
    const counting = { ...shapes10, trainImages }
    await loadShard(
      counting,
      await getRunPartition(counting, resolveConfig(own([upTo(500).map((i) => 7 * i)])).config),
      0,
    )
    expect(requests).toBeLessThanOrEqual(20)
  })
})

it('shards may overlap, and a test split gives the personalized accuracy', {
  tags: 'long',
}, async () => {
  const splits = [
    { train: upTo(20), test: upTo(7, 100) },
    { train: upTo(20, 15), test: [0, 200, 201] },
  ]
  const { config, notes } = resolveConfig(
    own(splits, { algorithm: 'local', steps: 60, batchSize: 4, testImages: 50 }),
  )
  expect(listNoteTexts(notes).join()).toContain(
    '5 indices are in several of them; 1 test indices are also learned from',
  )
  const asShard = await loadShard(
    shapes10,
    await getRunPartition(shapes10, resolveConfig(own([[200, 201]])).config),
    0,
  )
  expect(await loadTestSplit(shapes10, config, 1)).toEqual(asShard)
  const right: number[] = []
  await simulate({
    run: 'r',
    config,
    backend: await getTargetBackend('simd'),
    onEvent(event) {
      if ('personalizedAccuracy' in event)
        right.push(Number(event.personalizedAccuracy) * [7, 2][event.rank])
    },
  })
  expect(right.some(Boolean)).toBe(true)
  expect(right).toEqual(right.map((count) => expect.closeTo(Math.round(count))))
})

describe('of own images', () => {
  /** Each has its index as the value of its pixels. That with the index 3 is missing. */
  const indices = Uint32Array.from(upTo(21).filter((index) => index !== 3))
  const images = Uint8Array.from({ length: 20 * 3_072 }, (_, i) => indices[Math.floor(i / 3_072)])
  const load = () => ({
    parts: [{ images, labels: Uint8Array.from(indices, (index) => index % 2) }],
    areShards: false,
    indices,
  })
  const source: UserDataSource = {
    modality: 'images',
    classNames: ['a', 'b'],
    count: 20,
    ownerCount: 0,
    notes: [],
    load,
  }

  it('the exported partition gives the same shards and test images', async () => {
    const drawn = await prepareUserDataRun(source, { workers: 2, partition: 'iid' })
    expect(drawn.getIndices()[1]).toEqual(upTo(10).map((i) => drawn.shards[1].images[i * 3_072]))
    const again = await prepareUserDataRun(source, own(drawn.getIndices()))
    expect([again.shards, again.getTestPositions()]).toEqual([
      drawn.shards,
      drawn.getTestPositions(),
    ])
  })

  it('a model keeps its test images, also with other indices', async () => {
    const { provenance, getTestPositions } = await prepareUserDataRun(
      source,
      own([upTo(8, 4), upTo(8, 12)]),
    )
    const next = await prepareUserDataRun(
      source,
      { workers: 2, partition: 'iid', seed: 7 },
      { detectedValues: { parent: JSON.stringify(provenance) } },
    )
    const sharedTests = [...next.getTestPositions()].filter((position) => position >= 4)
    expect(sharedTests).not.toEqual([])
    expect([...getTestPositions()]).toEqual(expect.arrayContaining(sharedTests))
  })

  it('each worker is tested on its own test split', async () => {
    const { shards } = await prepareUserDataRun(
      source,
      own([
        { train: upTo(6, 4), test: [0, 20] },
        { train: upTo(6, 8), test: [1] },
      ]),
    )
    const tested = shards.map(({ isTest = [], images }) =>
      [...isTest].flatMap((is, i) => (is ? [images[i * 3_072]] : [])),
    )
    expect(tested).toEqual([[0, 20], [1]])
  })

  it('missing images and tiny shards are refused', async () => {
    await expect(prepareUserDataRun(source, own([upTo(6)]))).rejects.toThrow(
      'shard 0 has the index 3; allowed: those of the 20 training images',
    )
    await expect(prepareUserDataRun(source, own([upTo(6, 4), [20]]))).rejects.toThrow(
      'shard 1 has 1 indices; allowed: at least 5',
    )
  })
})
