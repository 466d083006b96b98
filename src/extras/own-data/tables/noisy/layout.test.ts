import { expect, it } from 'vitest'
import { computeMean, parseRunConfig, randomStream, sum } from '../../../../engine/index.ts'
import { buildTableFromRows } from '../../library/rows.ts'
import { agreeOnLayoutLocally } from '../../pipeline/table-source.ts'
import { matchTables } from '../match-tables.ts'
import { getTableSchema } from '../schema.ts'
import type { Table } from '../table.ts'
import { addRows, buildTestTable, generateFlats } from '../tables.fixture.ts'
import { measureNoisyLayout } from './layout.ts'
import type { Owner } from './questions.ts'

const config = {
  privacy: parseRunConfig({ differentialPrivacy: true }).privacy,
  repeatableNoise: true,
  seed: 1,
}

/** The cost of a Gaussian release is (shift of its mean)² / (2 variance). Both are measured. */
const measureRho = (answers: number[][], otherAnswers: number[][]) =>
  sum(
    answers[0].map((_, i) => {
      const mean = computeMean(answers.map((answer) => answer[i]))
      const shift = computeMean(otherAnswers.map((answer) => answer[i])) - mean
      return shift ** 2 / (2 * computeMean(answers.map((answer) => (answer[i] - mean) ** 2)))
    }),
  )

it('finds the scales of numbers of any sign and magnitude, their gaps, and common categories', () => {
  const { uniform } = randomStream(1, 'cells')
  const draw = <Cell>(cell: (chance: number) => Cell) =>
    Array.from({ length: 5_000 }, () => cell(uniform()))
  const table = buildTestTable('Ada', {
    year: draw((chance) => 1990 + 30 * chance),
    tiny: draw((chance) => (chance - 0.5) / 1e4),
    debt: draw((chance) => (uniform() < 0.2 ? null : -1e9 * chance)),
    flag: draw((chance) => Number(chance < 0.3)),
    color: draw((chance) => (chance < 0.7 ? 'red' : 'blue')),
    y: draw((chance) => Number(chance < 0.5)),
  })
  const exact = agreeOnLayoutLocally([table], { label: 'y' }).layout
  const noisy = agreeOnLayoutLocally([table], { label: 'y' }, config).layout
  expect(noisy.label).toMatchObject({ categories: ['0', '1'] })
  expect(noisy.columns).toEqual(
    exact.columns.map((column) => {
      if (column.kind === 'category')
        return { ...column, shares: column.shares.map((share) => expect.closeTo(share, 1)) }
      const isNear = (target: number) =>
        expect.toSatisfy((value: number) => Math.abs(value - target) < 0.4 * column.deviation)
      return { ...column, mean: isNear(column.mean), deviation: isNear(column.deviation) }
    }),
  )
})

it('says how many rows a class needs if the tables are too small', () => {
  expect(() =>
    agreeOnLayoutLocally([generateFlats('Ada', 12, 1)], { label: 'dear' }, config),
  ).toThrow(
    'a class needs about 14 rows in one table, and fewer than two classes of “dear” have so many',
  )
})

it('names a category as most rows of a program spell it, and not as the first one does', () => {
  const rows = Array.from({ length: 200 }, (_, i) => ({ x: i % 7, y: i % 2 ? 'no' : 'Yes' }))
  const table = buildTableFromRows([{ x: 1, y: 'yES' }, ...rows], String, {})
  expect(agreeOnLayoutLocally([table], { label: 'y' }, config).layout.label).toMatchObject({
    categories: ['no', 'Yes'],
  })
})

it('releases nothing but noisy sums and thresholded names, also where the rounded size changes', () => {
  const rho = 0.2
  const table = generateFlats('Ada', 639, 1)
  const neighbor = addRows(table, { area: 1e15, floor: -1e15, rent: 1e15 })
  const { selection } = matchTables([{ name: 'Ada', outline: getTableSchema(table) }], {
    label: 'dear',
  })
  if (!selection) throw new Error('the flats have nothing to predict')
  const survey = measureNoisyLayout(selection, { rho, isPublic: true }, 1)
  const ask = <Answer>(answer: (owner: Owner) => Answer, one: Table, seed: number) =>
    answer({ table: one, random: randomStream(seed, 'x') })
  let spentRho = 0
  for (let step = survey.next(); !step.done;) {
    const question = step.value
    if (question.type === 'gather') {
      const answer = ask(question.answer, table, 0)
      expect(ask(question.answer, neighbor, 0)).toEqual(answer)
      step = survey.next([answer])
      continue
    }
    const [answers, otherAnswers] = [table, neighbor].map((one) =>
      Array.from({ length: 200 }, (_, seed) => ask(question.answer, one, seed)),
    )
    spentRho += measureRho(answers, otherAnswers)
    step = survey.next(answers[0])
  }
  // Nine tenths of what the two categorical columns get go into the thresholds.
  const thresholdShare = 0.9 * (0.55 + 0.41 / 4)
  expect(spentRho / rho).toBeCloseTo(1 - thresholdShare, 1)
})

it('adds enough noise for the most extreme row, over all columns and steps together', () => {
  const rho = 0.2
  const table = generateFlats('Ada', 200, 1)
  const neighbor = addRows(table, { area: 1e15, floor: -1e15, rent: 1e15 })
  const choice = { label: 'rent', ignored: ['district', 'dear'] }
  const { selection } = matchTables([{ name: 'Ada', outline: getTableSchema(table) }], choice)
  if (!selection) throw new Error('the flats have nothing to predict')
  const survey = measureNoisyLayout(selection, { rho, isPublic: true }, 1)
  const createOwner = (table: Table, seed: number) => ({ table, random: randomStream(seed, 'x') })
  const seeds = [...Array(400).keys()]
  let spentRho = 0
  for (let step = survey.next(); !step.done;) {
    const question = step.value
    if (question.type === 'gather') {
      step = survey.next([question.answer(createOwner(table, 0))])
      continue
    }
    const [answers, otherAnswers] = [table, neighbor].map((one) =>
      seeds.map((seed) => question.answer(createOwner(one, seed))),
    )
    spentRho += measureRho(answers, otherAnswers)
    step = survey.next(answers[0])
  }
  expect(spentRho / rho).toBeCloseTo(1, 1)
})
