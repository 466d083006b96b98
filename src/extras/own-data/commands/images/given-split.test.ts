// @module-tag long

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import sharp from 'sharp'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { toStoredConfig } from '../../../../engine/index.ts'
import { assignTestExamples, findGivenSplit } from '../../pipeline/given-split.ts'
import { prepareUserDataRun } from '../../pipeline/prepare.ts'
import { splitExamples } from '../../pipeline/split.ts'
import { prepareRunFromFlags } from '../user-data.fixture.ts'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-split-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Each image has its number as its color. Even ones are cats. */
const numbers = { train: [0, 20], val: [50, 4], test: [100, 6] }
const all = Object.entries(numbers).flatMap(([split, [first, count]]) =>
  Array.from({ length: count }, (_, i) => ({
    split,
    number: first + i,
    label: i % 2,
    name: i % 2 ? 'dog' : 'cat',
  })),
)
const of = (wanted: string) =>
  all.flatMap(({ split, number }) => (split === wanted ? [number] : []))

beforeAll(async () => {
  for (const { split, number, label, name } of all)
    for (const file of [
      `pets/${split}/${name}/${number}.png`,
      `saved/mnist/${split}${number}_${label}.png`,
    ]) {
      mkdirSync(path.dirname(path.join(root, file)), { recursive: true })
      await sharp(Buffer.alloc(12, number), { raw: { width: 2, height: 2, channels: 3 } }).toFile(
        path.join(root, file),
      )
    }
  const names: Record<string, string> = { train: 'TRAIN', val: 'VALIDATION', test: 'TEST' }
  const lines = all.map(
    ({ split, number, label }) => `${names[split]},${split}${number}_${label}.png,${label}\n`,
  )
  writeFileSync(path.join(root, 'saved/mnist.csv'), lines.join(''))
})

const flags = { dataset: `folder:${root}/pets`, workers: '2', partition: 'iid', batchSize: '2' }

/** The numbers of the images that each worker learns from and is tested on. */
function sidesOf({
  shards,
  config,
}: Pick<Awaited<ReturnType<typeof prepareRunFromFlags>>, 'shards' | 'config'>) {
  const sides = shards.map((shard, rank) => splitExamples(shard, config, rank))
  const [learned, tested] = (['shard', 'test'] as const).map((side) =>
    sides.map(({ [side]: { labels, images } }) =>
      Array.from(labels, (_, i) => images[(i * images.length) / labels.length]),
    ),
  )
  const sorted = (lists: number[][]) => lists.flat().sort((a, b) => a - b)
  return { learned, tested, allLearned: sorted(learned), allTested: sorted(tested) }
}

it.each(['pets', 'saved', 'saved/mnist'])(
  'keeps the train/test split of %s',
  { tags: 'long' },
  async (place) => {
    const run = await prepareRunFromFlags({ ...flags, dataset: `folder:${root}/${place}` })
    expect(sidesOf(run)).toMatchObject({ allLearned: of('train'), allTested: of('test') })
    expect(toStoredConfig(run.config)).toMatchObject({
      testSplit: 'auto',
      trainImages: 20,
    })
    expect(run.config.classNames).toEqual(place === 'pets' ? ['cat', 'dog'] : ['0', '1'])
    expect(run.notes.join()).toMatch(
      /20 images of train to train, and 6 images of test to test; 4 images of val(idation)? are not used/i,
    )
  },
)

it('workers are tested on the classes that they have, and validation images come from the training set', async () => {
  const { learned, tested } = sidesOf(
    await prepareRunFromFlags({ ...flags, partition: 'classes', classesPerWorker: '1' }),
  )
  expect(tested.map((own) => own.map((number) => number % 2))).toEqual(
    learned.map(([first]) => new Array(3).fill(first % 2)),
  )
  const tuned = sidesOf(await prepareRunFromFlags({ ...flags, heldOutImages: '4' }))
  expect([...tuned.allLearned, ...tuned.allTested].sort((a, b) => a - b)).toEqual(of('train'))
})

it('ignores the given split in a pooled run, with its stored settings, and in runs from its model', {
  tags: 'long',
}, async () => {
  const old = await prepareRunFromFlags({ ...flags, testSplit: 'pooled' })
  expect(toStoredConfig(old.config)).toMatchObject({
    testSplit: 'pooled',
    trainImages: 24,
  })
  expect(sidesOf(old).allLearned).toHaveLength(25)
  expect(old.notes.join()).toContain('are used together; about a fifth of all is set aside to test')
  const config = path.join(root, 'config.json')
  writeFileSync(config, JSON.stringify(toStoredConfig(old.config)))
  expect(sidesOf(await prepareRunFromFlags({ dataset: flags.dataset, config }))).toEqual(
    sidesOf(old),
  )
  writeFileSync(config, JSON.stringify({ version: 7, workers: 2, partition: 'iid' }))
  const today = await prepareRunFromFlags({ dataset: flags.dataset, config })
  expect(sidesOf(today).allTested).toEqual(of('test'))
  const continued = await prepareUserDataRun(
    today.source,
    { workers: 2, partition: 'iid' },
    {
      detectedValues: {
        parent: JSON.stringify(old.provenance),
        imageStatistics: old.config.imageStatistics,
      },
    },
  )
  expect(sidesOf(continued).allTested).toEqual(sidesOf(old).allTested)
})

it('counts only the training images in the indices of a partition', async () => {
  const indices = '[[0, 1, 2, 10, 11], [9, 15, 16, 18, 19]]'
  const run = await prepareRunFromFlags({
    dataset: flags.dataset,
    partition: 'own-indices',
    indices,
    batchSize: '2',
  })
  // Cats come first, and 10.png before 2.png.
  expect(sidesOf(run)).toMatchObject({
    learned: [[0, 10, 12, 1, 11], expect.anything()],
    allTested: of('test'),
  })
  expect([run.getIndices(), run.config.trainImages]).toEqual([JSON.parse(indices), 10])
})

it('tests each owner on its own test images', { tags: 'long' }, async () => {
  const owners = path.join(root, 'owners.csv')
  const lines = all.map(
    ({ split, name, number }) =>
      `${split}/${name}/${number}.png,${number % 50 < 2 || (number > 15 && number < 50) ? 'ada' : 'ben'}`,
  )
  writeFileSync(owners, `file,owner\n${lines.join('\n')}`)
  for (const partition of ['dirichlet', 'owners']) {
    const { tested } = sidesOf(
      await prepareRunFromFlags({ dataset: flags.dataset, owners, partition }),
    )
    expect(tested.map((own) => own.join()).sort()).toEqual(['100,101', '102,104,103,105'])
  }
})

it('uses the validation set if there is no test set, and requires a test image for each worker', () => {
  expect([...(findGivenSplit(['seg_train', 'val', 'seg_train'])?.uses ?? [])]).toEqual([0, 1, 0])
  expect([['train'], ['val', 'test'], ['train', 'test', null]].map(findGivenSplit)).toEqual([
    null,
    null,
    null,
  ])
  const [uses, labels] = [Uint8Array.of(0, 0, 0, 1, 1), Uint8Array.of(0, 1, 1, 0, 0)]
  expect(assignTestExamples([[0], [1, 2]], uses, labels)).toEqual([[3], [4]])
  expect(() => assignTestExamples([[0], [1], [2]], uses, labels)).toThrow(
    'workers: got 3; allowed: at most 2, so that each has a test example',
  )
})
