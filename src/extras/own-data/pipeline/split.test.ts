import { expect, it } from 'vitest'
import { simulate } from '../../../cluster/index.ts'
import {
  chooseBackend,
  type Examples,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  randomStream,
  readPastConfig,
  selectExamples,
} from '../../../engine/index.ts'
import { ownDataSource } from '../loader/index.ts'
import { encodeTable } from '../tables/encode.ts'
import { readTable } from '../tables/read/index.ts'
import { chooseHeldOutPositions } from './split.ts'
import { agreeOnLayoutLocally } from './table-source.ts'

const random = randomStream(1, 'split')
const range = (length: number) => [...Array(length).keys()]
const images: Examples = {
  images: Uint8Array.from({ length: 100 * 3_072 }, () => random.integer(256)),
  labels: Uint8Array.from(range(100), (i) => i % 2),
}
const ownImages: RunConfigInput = { dataset: 'own', classNames: ['a', 'b'], model: 'logistic' }
const withDp: RunConfigInput = { ...ownImages, privacy: { id: 'dp' } }

/** Returns which of these images are test images, if a worker has only them. */
function listTests(positions: number[], settings: RunConfigInput, rank = 0) {
  const tests = chooseHeldOutPositions(
    selectExamples(images, positions),
    parseRunConfig(settings),
    rank,
  )
  return positions.filter((_, i) => tests.has(i))
}

it('with differential privacy, the side of an image depends on no other image', () => {
  const tests = listTests(range(100), withDp)
  expect(tests.length).toBeGreaterThan(10)
  expect(tests.length).toBeLessThan(30)
  expect(range(100).flatMap((position) => listTests([position], withDp, 1))).toEqual(tests)
  expect(listTests(range(100), { ...withDp, seed: 1 })).not.toEqual(tests)
})

it('an added image never makes a training image a test image, and there is always one', () => {
  for (let count = 5; count < 40; count++) {
    const before = listTests(range(count), ownImages)
    const after = listTests([count, ...range(count)], ownImages)
    expect(before).not.toEqual([])
    expect([...before, count]).toEqual(expect.arrayContaining(after))
  }
})

it('a run that release 0.6.0 has begun keeps its test images', () => {
  const listFormerTests = (settings: RunConfigInput) => {
    const config = readPastConfig({ ...parseRunConfig(settings), version: 11, trainer: 10 })
    return [...chooseHeldOutPositions(selectExamples(images, range(20)), config, 1)]
  }
  expect([listFormerTests(ownImages), listFormerTests(withDp)]).toEqual([
    [18, 1, 14, 5],
    [18, 1, 14, 12],
  ])
})

async function listTestRows(lines: string[]) {
  const table = await readTable(new Blob([['x,z,y', ...lines].join('\n')]), 'rows.csv')
  const { layout } = agreeOnLayoutLocally([table], { label: 'y' })
  const config = parseRunConfig({ dataset: 'own-table', table: JSON.stringify(layout) })
  const tests = chooseHeldOutPositions(encodeTable(table, layout), config, 0)
  return lines.filter((_, row) => tests.has(row))
}

it('the side of a row depends neither on the order of rows nor on the scales of columns', async () => {
  const lines = range(100).map((i) => `${random.uniform()},${'pq'[i % 2]},${random.uniform()}`)
  const added = '4.0001,p,3.5'
  const after = await listTestRows([added, ...lines.toReversed()])
  expect(after.filter((line) => line !== added).toReversed()).toEqual(await listTestRows(lines))
})

it('rows that are equal by chance are on both sides', async () => {
  const tests = await listTestRows(
    range(400).map((i) => `${i % 2},${'pq'[(i >> 1) % 2]},${'ab'[i % 2]}`),
  )
  expect(new Set(tests).size).toBe(4)
  expect(tests.length).toBeLessThan(110)
})

it('with differential privacy, a run without test images ends without an accuracy', async () => {
  const tests = listTests(range(100), withDp)
  const trainingImages = range(100).filter((position) => !tests.includes(position))
  const { summary } = await simulate({
    run: 'untested',
    config: parseRunConfig({ ...withDp, workers: 2, steps: 1, batchSize: 2, trainImages: 16 }),
    backend: await openBackend(await chooseBackend('simd')),
    dataAccess: { sources: [ownDataSource] },
    userExamples: [0, 10].map((first) =>
      selectExamples(images, trainingImages.slice(first, first + 10)),
    ),
  })
  expect(summary).toMatchObject({ status: 'finished', accuracy: { averaged: null } })
})
