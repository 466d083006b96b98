/*
 * Handles `--dataset table:PATH`: reads the tables, derives the run's layout (its columns with
 * their scales and categories), and describes the trained model at the end.
 */

import type { RunStart } from '../../../../cli/extras.ts'
import { readGivenSettings } from '../../../../cli/flags/config-flags.ts'
import { createProgressLine } from '../../../../cli/system/progress.ts'
import {
  ConfigError,
  hasFormerSplit,
  isRegressionLayout,
  parseTableLayout,
  quoteValue,
  sum,
} from '../../../../engine/index.ts'
import {
  computeColumnImportance,
  scoreBaseline,
  scoreTableModel,
  type TableModel,
  type TableScore,
} from '../../tables/findings.ts'
import { dropNotation } from '../../tables/notation.ts'
import { selectLabeledRows } from '../../tables/sums.ts'
import { selectTableRows, type Table } from '../../tables/table.ts'
import { type TableFlagValues, tableFlagNames } from '../../tables/table-flags.ts'
import type { UserFiles } from '../images/folder-dataset.ts'
import { layoutToFlagValues, refuseTableFlags, TABLE_PREFIX } from './choice.ts'
import { TABLE_LOCATION_HELP } from './files.ts'
import { readTableSource } from './read-table-source.ts'

/**
 * The error for `--dataset own-table` without a path. In tabs people add their own tables, but
 * simulated workers need files.
 */
const missingTableError = new ConfigError([
  { field: '--dataset', message: `expected table:PATH, ${TABLE_LOCATION_HELP}` },
])

export interface TableRunStart extends RunStart {
  /** Set for a sweep whose stored runs have read their tables by the rules of layout 1. */
  hasTableLayout1?: boolean
}

/**
 * Reads the tables that `--dataset table:PATH` names. Returns null for other data sets. The columns
 * default to those of the checkpoint, model or --config file from which the run starts.
 * @throws LabError `dataset`, ConfigError
 */
export async function openTableDataset(
  flags: Record<string, unknown>,
  { resumedRun, parentModel, hasTableLayout1 = false }: TableRunStart = {},
): Promise<UserFiles | null> {
  const { dataset } = flags
  if (dataset === 'own-table' || dataset === TABLE_PREFIX) throw missingTableError
  if (typeof dataset !== 'string' || !dataset.startsWith(TABLE_PREFIX)) {
    refuseTableFlags(flags)
    return null
  }
  const savedConfig = resumedRun?.checkpoint.config
  const { given: givenSettings, readNumber } = await readGivenSettings(flags, savedConfig)
  const explicitFlags: TableFlagValues = Object.fromEntries(
    tableFlagNames.flatMap((flagName) =>
      flags[flagName] === undefined ? [] : [[flagName, flags[flagName]]],
    ),
  )
  // A layout from a trained model or from --table is used exactly, unless the user chooses another
  // label, in which case `inheritedFlags` has none. A layout from earlier settings only provides
  // defaults for the flags. A noisy layout cannot be measured again, so a resumed run keeps it.
  const savedLayout = parseTableLayout(savedConfig?.table)
  const fixedLayout =
    (savedLayout?.noise && savedLayout) ??
    parentModel?.layout ??
    (flags.table === undefined ? null : parseTableLayout(String(flags.table)))
  const earlierLayout = fixedLayout ?? parseTableLayout(String(givenSettings.table ?? ''))
  const inheritedFlags = earlierLayout ? layoutToFlagValues(earlierLayout, explicitFlags) : {}
  const layout = fixedLayout && inheritedFlags.label !== undefined ? fixedLayout : undefined
  // A checkpoint without notations may be from a release that read all numbers as they are written,
  // which its layout repeats. A noisy layout withholds its notations, so they are inferred again.
  const lacksNotation = savedConfig && dropNotation(savedConfig.table) === savedConfig.table
  const notationLayout = (lacksNotation && savedLayout) || layout
  const progress = createProgressLine('run')
  const source = await readTableSource(
    dataset.slice(TABLE_PREFIX.length),
    { ...inheritedFlags, ...explicitFlags },
    {
      layout,
      notationLayout: notationLayout?.noise ? undefined : notationLayout,
      isLegacy: earlierLayout ? !earlierLayout.version : hasTableLayout1,
      // The rows of an earlier release's run must be read as they were, or they are other rows.
      keepsSuspectCells: savedConfig
        ? hasFormerSplit(savedConfig)
        : parentModel?.layout && !parentModel.provenance?.contentSplit,
      onProgress: (fraction) => progress.update('reading tables', fraction),
    },
  )
  const layoutJson = JSON.stringify(source.layout)
  if (
    savedConfig &&
    (dropNotation(savedConfig.table) !== dropNotation(layoutJson) ||
      (savedConfig.partition === 'owners' && source.ownerCount === 0))
  )
    throw new ConfigError([
      {
        field: '--dataset',
        message: `got ${quoteValue(dataset)}, but the run began with other rows, columns or owners. Name the same files, with the same --owners, --missing, --types and --sheet`,
      },
    ])
  const workers = readNumber('workers')
  if (
    givenSettings.workers !== undefined &&
    (givenSettings.partition ?? 'owners') === 'owners' &&
    source.ownerCount > 0 &&
    workers > source.ownerCount
  ) {
    const message = `got ${workers}; allowed: at most ${source.ownerCount}, for so many own the rows. To deal all rows anew, add --partition iid`
    throw new ConfigError([{ field: '--workers', message }])
  }
  return {
    derivedSettings: { table: layoutJson },
    source,
    async describeModel(model, { config, getTestPositions }) {
      if (config.heldOutImages > 0) return []
      const tableModel = model as TableModel
      const tables = source.tables.map((table) => selectLabeledRows(table, tableModel.layout.label))
      return describeTableModel(tableModel, selectRowsAcrossTables(tables, getTestPositions()))
    },
  }
}

/** Selects rows from each table, by their positions in the concatenation of all tables. */
function selectRowsAcrossTables(tables: readonly Table[], positions: ReadonlySet<number>): Table[] {
  let nextPosition = 0
  return tables.map((table) =>
    selectTableRows(
      table,
      [...Array(table.rows).keys()].filter(() => positions.has(nextPosition++)),
    ),
  )
}

/** This many of the most important columns are listed. */
const MAX_LISTED_COLUMNS = 8

async function describeTableModel(
  trainedModel: TableModel,
  heldOutTables: readonly Table[],
): Promise<string[]> {
  const { layout } = trainedModel
  const rowCount = sum(heldOutTables.map((table) => table.rows))
  const nonEmptyTables = heldOutTables.filter((table) => table.rows > 0)
  const poolScores = (scores: readonly TableScore[]) =>
    sum(scores.map(({ byRow }) => sum(byRow))) / rowCount
  const scores: TableScore[] = []
  for (const table of nonEmptyTables) scores.push(await scoreTableModel(trainedModel, table))
  const modelScore = poolScores(scores)
  const baselineScore = poolScores(nonEmptyTables.map((table) => scoreBaseline(layout, table)))
  const formatPercent = (share: number, digits = 1) => `${(100 * share).toFixed(digits)} %`
  const formatError = (value: number) =>
    Number(value.toPrecision(3)).toLocaleString('en-US', { maximumSignificantDigits: 3 })
  const rowsPhrase = `the ${rowCount.toLocaleString('en-US')} rows that were set aside`

  // The importances are averaged over the owners' tables, weighted by their numbers of rows.
  const importanceByColumn = new Map<string, number>()
  for (const table of nonEmptyTables)
    for (const { name, share } of await computeColumnImportance(trainedModel, table))
      importanceByColumn.set(
        name,
        (importanceByColumn.get(name) ?? 0) + (share * table.rows) / rowCount,
      )
  const topColumns = [...importanceByColumn]
    .sort(([, a], [, b]) => b - a)
    .slice(0, MAX_LISTED_COLUMNS)
  return [
    isRegressionLayout(layout)
      ? `On ${rowsPhrase}, ${layout.label.name} is off by ${formatError(modelScore)} on average; always guessing the mean: by ${formatError(baselineScore)}.`
      : `Of ${rowsPhrase}, ${formatPercent(modelScore)} are right; always guessing the commonest class: ${formatPercent(baselineScore)}.`,
    `The model relies most on: ${topColumns.map(([name, share]) => `${name} ${formatPercent(share, 0)}`).join(', ')}. This does not say what causes what.`,
  ]
}
