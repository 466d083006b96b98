// @module-tag long

import { expect, it } from 'vitest'
import {
  createWorkersFromModel,
  readSafetensors,
  simulate,
  toTrainedModel,
  writeSafetensors,
} from '../../../cluster/index.ts'
import { simulateWithEvents } from '../../../cluster/results/events.fixture.ts'
import {
  buildTableRecipe,
  chooseBackend,
  type Insight,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
  sum,
} from '../../../engine/index.ts'
import { splitExamples } from '../pipeline/split.ts'
import { agreeOnLayoutLocally } from '../pipeline/table-source.ts'
import { compareAloneAndTogether } from '../tables/alone-and-together.ts'
import type { ColumnChoice } from '../tables/column-choice.ts'
import { encodeTable, selectHeldOutRows } from '../tables/encode.ts'
import {
  computeColumnImportance,
  isSignificantDifference,
  scoreBaseline,
  scoreTableModel,
  type TableModel,
} from '../tables/findings.ts'
import { generateFlats } from '../tables/tables.fixture.ts'
import { ownDataSource } from './index.ts'

/** Three towns, with flats of different sizes. */
const towns = [
  generateFlats('Ada', 300, 1),
  generateFlats('Ben', 200, 2, 50),
  generateFlats('Cem', 250, 3, 80),
]

async function train(choice: ColumnChoice, changes: RunConfigInput = {}) {
  const { layout } = agreeOnLayoutLocally(towns, choice)
  const config = parseRunConfig({ ...buildTableRecipe(layout, towns.length), ...changes })
  const insights: Insight[] = []
  const { events } = await simulateWithEvents(simulate, {
    run: 'own-tables',
    config,
    backend: await openBackend(await chooseBackend('simd')),
    dataAccess: { sources: [ownDataSource] },
    userExamples: towns.map((town) => encodeTable(town, layout)),
    onInsight: (insight: Insight) => void insights.push(insight),
  })
  const { averaged } = insights.filter((insight) => insight.type === 'models').at(-1) ?? {
    averaged: new Float32Array(),
  }
  const trained = readSafetensors(writeSafetensors(toTrainedModel(config, averaged))) as TableModel
  const accuracy = events.filter((event) => event.type === 'evaluation').at(-1)?.averagedAccuracy
  return { config, layout, trained, accuracy, insights }
}

const fresh = generateFlats('new', 500, 4)

it.each(['logistic', 'mlp'] as const)(
  '%s learns a class from three tables, and its file knows their columns',
  async (model) => {
    const { layout, trained, accuracy, insights } = await train(
      { label: 'dear', ignored: ['rent'] },
      { model },
    )
    expect(trained).toMatchObject({ kind: 'rows', layout, classNames: ['no', 'yes'] })
    expect(accuracy).toBeGreaterThan(0.92)
    expect((await scoreTableModel(trained, fresh)).value).toBeGreaterThan(0.92)
    expect((await computeColumnImportance(trained, fresh)).map(({ name }) => name)).toEqual([
      'area',
      'district',
      'floor',
    ])
    // What workers show is recorded, and recordings are passed on.
    expect(
      insights.flatMap((one) =>
        one.type === 'pictures' ? [...one.own.images, ...one.strip.images] : [],
      ),
    ).toEqual([])
  },
)

it('compares training alone and together on each owner’s held-out rows', async () => {
  const { config, trained } = await train({ label: 'rent', ignored: ['dear'] })
  const { all, owners, columns } = await compareAloneAndTogether(trained, config, towns)
  expect(owners.map(({ name }) => name)).toEqual(['Ada', 'Ben', 'Cem'])
  expect(all.rows).toBe(sum(owners.map(({ rows }) => rows)))
  expect(all.rows).toBeGreaterThan(140)
  for (const { alone, together, guessing } of owners)
    expect(Math.max(alone ?? guessing, together)).toBeLessThan(guessing / 4)
  expect(all.alone).not.toBe(all.together)
  expect(columns[0].name).toBe('area')
})

it('learns a number as least squares do, and reports the explained variance in place of the accuracy', async () => {
  const { config, layout, trained, accuracy } = await train({ label: 'rent', ignored: ['dear'] })
  const [score, guessing] = [await scoreTableModel(trained, fresh), scoreBaseline(layout, fresh)]
  // The rent is up to 50 more or less by chance, so the best mean error is 25.
  expect(score.value).toBeLessThan(28)
  expect(isSignificantDifference(score, guessing)).toBe(true)
  expect(isSignificantDifference(score, score)).toBe(false)
  expect(accuracy).toBeGreaterThan(0.96)
  const rows = selectHeldOutRows(towns[0], layout, config)
  const { test } = splitExamples(encodeTable(towns[0], layout), config, 2)
  expect([...encodeTable(rows, layout).images].sort()).toEqual([...test.images].sort())

  const other = parseRunConfig(
    buildTableRecipe(
      agreeOnLayoutLocally(towns, { label: 'rent', ignored: ['dear', 'floor'] }).layout,
      3,
    ),
  )
  expect(() => createWorkersFromModel(trained, other)).toThrow(
    'predicts rent from area, district, floor, and this run predicts rent from area, district;',
  )
})
