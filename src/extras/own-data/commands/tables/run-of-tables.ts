/*
 * What follows from `--dataset table:FILE` for a run: its settings, the rows of its workers, and
 * what is said about its model at the end.
 */

import type { RunStart } from '../../../../cli/extras.ts'
import { readGivenSettings } from '../../../../cli/flags/config-flags.ts'
import { createProgressLine } from '../../../../cli/system/progress.ts'
import {
  ConfigError,
  isRegressionLayout,
  parseTableLayout,
  quoteValue,
  sum,
  usesLegacyPipeline,
} from '../../../../engine/index.ts'
import {
  computeColumnImportance,
  scoreBaseline,
  scoreTableModel,
  type TableModel,
  type TableScore,
} from '../../tables/findings.ts'
import { selectTableRows, type Table } from '../../tables/table.ts'
import { type TableFlagValues, tableFlagNames } from '../../tables/table-flags.ts'
import type { UserFiles } from '../images/run-of-folder.ts'
import { agreeOn } from './agreed.ts'
import { refuseTableFlags, TABLE, wordsOfLayout } from './choice.ts'
import { WHERE } from './files.ts'

/**
 * The error for `--dataset own-table` without a place. In tabs people add their own tables, but
 * simulated workers need files.
 */
const withoutTables = new ConfigError([
  { field: '--dataset', message: `expected table:PATH, ${WHERE}` },
])

/**
 * Reads the tables that `--dataset table:PATH` names; null for other data sets.
 * @param earlier what the run continues. Like the file of --config, it says which columns to use
 * @throws LabError `dataset`, ConfigError
 */
export async function runOfTables(
  flags: Record<string, unknown>,
  { run, trained }: RunStart = {},
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (dataset === 'own-table' || dataset === TABLE) throw withoutTables
  if (typeof dataset !== 'string' || !dataset.startsWith(TABLE)) {
    refuseTableFlags(flags)
    return null
  }
  const saved = run?.saved.config
  const { given, readNumber: numberOf } = await readGivenSettings(flags, saved)
  const typed: TableFlagValues = Object.fromEntries(
    tableFlagNames.flatMap((word) => (flags[word] === undefined ? [] : [[word, flags[word]]])),
  )
  const fixed =
    trained?.layout ?? (flags.table === undefined ? null : parseTableLayout(String(flags.table)))
  const before = fixed ?? parseTableLayout(String(given.table ?? ''))
  const chosen = before ? wordsOfLayout(before, typed) : {}
  const layout = fixed && chosen.label !== undefined ? fixed : undefined
  const progress = createProgressLine('run')
  const agreed = await agreeOn(
    dataset.slice(TABLE.length),
    { ...chosen, ...typed },
    {
      layout,
      isLegacy: layout ? !layout.version : usesLegacyPipeline(given, flags.defaults),
      onProgress: (fraction) => progress.update('reading tables', fraction),
    },
  )
  const table = JSON.stringify(agreed.layout)
  if (saved && (saved.table !== table || (saved.partition === 'owners' && agreed.ownerCount === 0)))
    throw new ConfigError([
      {
        field: '--dataset',
        message: `got ${quoteValue(dataset)}, but the run began with other rows, columns or owners. Name the same files, with the same --owners, --missing, --types and --sheet`,
      },
    ])
  const workers = numberOf('workers')
  if (
    given.workers !== undefined &&
    (given.partition ?? 'owners') === 'owners' &&
    agreed.ownerCount > 0 &&
    workers > agreed.ownerCount
  ) {
    const message = `got ${workers}; allowed: at most ${agreed.ownerCount}, for so many own the rows. To deal all rows anew, add --partition iid`
    throw new ConfigError([{ field: '--workers', message }])
  }
  return {
    found: { table },
    source: agreed,
    findings: async (model, { config, testPositions }) =>
      config.heldOutImages > 0
        ? []
        : findingLines(model as TableModel, rowsAmong(agreed.tables, testPositions())),
  }
}

/** The rows of each table that are at these positions among those of all. */
function rowsAmong(tables: readonly Table[], positions: ReadonlySet<number>): Table[] {
  let next = 0
  return tables.map((table) =>
    selectTableRows(
      table,
      [...Array(table.rows).keys()].filter(() => positions.has(next++)),
    ),
  )
}

/** So many columns are named as the most important ones. */
const MAX_NAMED = 8

async function findingLines(trained: TableModel, aside: readonly Table[]): Promise<string[]> {
  const { layout } = trained
  const rows = sum(aside.map((table) => table.rows))
  const some = aside.filter((table) => table.rows > 0)
  const mean = (scores: readonly TableScore[]) => sum(scores.map(({ byRow }) => sum(byRow))) / rows
  const scores: TableScore[] = []
  for (const table of some) scores.push(await scoreTableModel(trained, table))
  const [own, guessing] = [mean(scores), mean(some.map((table) => scoreBaseline(layout, table)))]
  const percent = (share: number, digits = 1) => `${(100 * share).toFixed(digits)} %`
  const rounded = (value: number) =>
    Number(value.toPrecision(3)).toLocaleString('en-US', { maximumSignificantDigits: 3 })
  const ofRows = `the ${rows.toLocaleString('en-US')} rows that were set aside`

  // Owners may differ, so each counts with its rows.
  const shares = new Map<string, number>()
  for (const table of some)
    for (const { name, share } of await computeColumnImportance(trained, table))
      shares.set(name, (shares.get(name) ?? 0) + (share * table.rows) / rows)
  const important = [...shares].sort(([, a], [, b]) => b - a).slice(0, MAX_NAMED)
  return [
    isRegressionLayout(layout)
      ? `On ${ofRows}, ${layout.label.name} is off by ${rounded(own)} on average; always guessing the mean: by ${rounded(guessing)}.`
      : `Of ${ofRows}, ${percent(own)} are right; always guessing the commonest class: ${percent(guessing)}.`,
    `The model relies most on: ${important.map(([name, share]) => `${name} ${percent(share, 0)}`).join(', ')}. This does not say what causes what.`,
  ]
}
