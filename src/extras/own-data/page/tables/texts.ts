/*
 * The texts of the screen "Learn from a table".
 */

import { formatCount, formatNumber, isolateBidi } from '../../../../app/api/base.ts'
import { MAX_COLUMNS } from '../../../../engine/index.ts'
import type { Comparison } from '../../tables/alone-and-together.ts'
import { MIN_ROWS_PER_CATEGORY } from '../../tables/outline.ts'
import { MAX_TABLE_CELLS, MAX_TABLE_ROWS } from '../../tables/table.ts'
import { entryTexts } from '../entry-texts.ts'

const formatWholePercent = (share: number) => `${Math.round(100 * share)} %`
const formatRows = (count: number) => `${formatCount(count)} ${count === 1 ? 'row' : 'rows'}`
const quoteName = (name: string) => `“${isolateBidi(name)}”`

export const tableTexts = {
  ...entryTexts.table,
  switchFromImages: 'I have a spreadsheet instead',
  private:
    'Your rows never leave this tab. Others see the names of your columns, and without differential privacy also your categories. Without any protection, they see the sizes of your classes too.',
  otherTabAddedTable: (name: string) =>
    `${isolateBidi(name)} has brought a table. Add yours to learn together.`,
  noTable: 'This run needs a table with something to predict. Choose “Bring your own table” first.',
  controls: {
    missing: '“Also counts as missing”',
    notMissing: '“Never counts as missing”',
    types: '“Type of a column”',
  },

  file: {
    title: 'Your table',
    choose: 'Choose a CSV or Excel file',
    chooseOther: 'Choose another file',
    drop: 'or drop it here, or paste cells from a spreadsheet',
    limits: `One row for each case, with a header. Up to ${formatCount(MAX_TABLE_ROWS)} rows, ${formatCount(MAX_COLUMNS)} columns and ${formatCount(MAX_TABLE_CELLS)} cells.`,
    pasted: 'Pasted cells',
    reading: 'Reading the table',
    tooMany: (count: number, max: number) =>
      `These are ${count} files; allowed: ${max}, one for each simulated owner.`,
    whileTraining:
      'Wait until the run is over: a table cannot be changed while a model learns from it.',
    size: (count: number, columns: number) =>
      `${formatRows(count)}, ${formatCount(columns)} columns`,
    remove: 'Remove',
    removed: 'Your table was removed from this tab.',
    tooLargeToStore: 'It is too large for the browser to keep, so choose it again after a reload.',
    examples: 'Or try an example',
    save: 'Save this file',
    readOptions: 'Missing values, column types and sheets',
    missing: 'Also counts as missing',
    missingHelp:
      'Empty cells, n/a and the like already do. Separate others with semicolons: -999; unknown',
    notMissing: 'Never counts as missing',
    notMissingHelp: 'For example NA, if that is a region, or 999, if that is a price',
    columnToType: 'Type of a column',
    columnType: 'It holds',
    types: { '': 'what it looks like', number: 'numbers', category: 'categories', date: 'dates' },
    sheet: 'Sheet of the Excel file',
    readAgain: 'Read again',
    owners: 'Divide the rows',
    undivided: 'Not at all',
    roundRobin: 'Into three parts, in turns',
    byColumn: (name: string) => `By ${name}`,
    part: (number: number) => `Part ${number}`,
    ownShareLabel: 'This tab has',
    all: 'All of them',
  },

  columns: {
    title: 'Columns',
    help: 'The same choice holds for every tab. Columns are matched by name, in any order and letter case.',
    label: 'Predict',
    targetKindLabel: 'What is predicted',
    kinds: { class: 'a class', number: 'a number' },
    featuresHeading: 'From',
    numbers: (min: number, max: number) => `${formatNumber(min)} to ${formatNumber(max)}`,
    dates: (first: string, last: string) => `${first} to ${last}`,
    categories: (names: readonly string[]) =>
      names.slice(0, 4).map(isolateBidi).join(', ') +
      (names.length > 4 ? ` and ${names.length - 4} more` : ''),
    kindNames: { number: 'numbers', date: 'dates', category: 'categories' },
    missingCount: (count: number) => `${formatCount(count)} missing`,
    audit: 'Worth a look',
    mismatchedColumns: 'These do not fit, and are left out:',
    showAll: (count: number) => `Show all ${formatCount(count)} columns`,
    nothing: `Nothing here can be predicted: that takes a column of numbers, or of classes with at least ${MIN_ROWS_PER_CATEGORY} rows each.`,
  },

  train: {
    title: 'Training',
    alone: 'Train',
    together: 'Train together',
    trainAgain: 'Train again',
    agreeing: 'Agreeing on columns and scales…',
    training: (workers: number, fraction: number) =>
      `${workers === 1 ? 'Training' : `${workers} tables train together`}: ${formatWholePercent(fraction)}`,
    model: 'Model',
    models: { '': 'Automatic', logistic: 'Linear', 'mlp-ple': 'MLP' },
    modelHelp:
      'An MLP (a small neural network) can learn curves and how columns work together, but needs more rows.',
    simulated: 'All of these are simulated in this tab.',
    aloneHint:
      'Invite others with tables like yours, or divide your rows to see what learning together gives.',
    watching: 'Without a table, this tab still gets the model at the end.',
    owners: 'Who has a table',
    /** Other tabs publish only a number that is rounded down. */
    rows: (count: number, isExact: boolean) => `${isExact ? '' : 'at least '}${formatRows(count)}`,
  },

  findings: {
    title: 'Alone and together',
    titleAlone: 'How good it is',
    empty: 'Train a model to see how good it is, and to try it on a new row.',
    comparing: 'Training alone, to compare…',
    failed: (reason: string) => `The comparison with training alone has failed: ${reason}`,
    verdict: (
      { alone, together }: Comparison,
      label: string,
      isRegression: boolean,
      isSingleTable: boolean,
    ) => {
      const [aloneScore, togetherScore] = [alone ?? 0, together].map(
        isRegression ? formatNumber : formatWholePercent,
      )
      if (alone === null)
        return isRegression
          ? `The model is off by ${togetherScore} on ${quoteName(label)}, on average.`
          : `The model gets ${quoteName(label)} right for ${togetherScore} of new rows.`
      const subject = isSingleTable ? 'Your table alone' : 'Each table alone'
      return isRegression
        ? `${subject} is off by ${aloneScore} on ${quoteName(label)}, on average; together by ${togetherScore}.`
        : `${subject} gets ${quoteName(label)} right for ${aloneScore} of new rows; together for ${togetherScore}.`
    },
    testDetails: (
      { rows: count, guessing: baselineScore, alone, isSignificant }: Comparison,
      isRegression: boolean,
    ) =>
      [
        `Tested on ${formatRows(count)} that were set aside.`,
        isRegression
          ? `Always saying the mean is off by ${formatNumber(baselineScore)}.`
          : `Always saying the commonest class is right for ${formatWholePercent(baselineScore)}.`,
        ...(alone === null || isSignificant ? [] : ['A difference like this one can be chance.']),
      ].join(' '),
    pooledMetrics: 'On the test rows of all tables',
    ownMetrics: 'On the test rows of your table only',
    recall: (name: string) => `Recall of ${quoteName(name)}`,
    epsilon: 'Privacy loss per row (ε)',
    columnHeaders: { owner: 'Table', rows: 'Tested rows', alone: 'Alone', together: 'Together' },
    score: (value: number, isRegression: boolean) =>
      (isRegression ? formatNumber : formatWholePercent)(value),
    columns: 'Which columns matter most',
    columnsHelp:
      'How much the answers change when a column is shuffled among your rows. This is what the model relies on, and not what causes what.',
    share: formatWholePercent,
    toDashboard: 'See what it cost in bytes, or try another method, on the dashboard',
  },

  /** where a model comes from */
  origin: {
    tables: (names: string) => `trained on ${names}`,
    room: 'trained on the tables of this room’s last run',
    run: (name: string) => `from the run ${quoteName(name)}`,
    file: (name: string) => `from ${isolateBidi(name)}`,
  },
  tryRow: {
    title: 'Try a new row',
    help: 'An empty field counts as missing.',
    unknown: 'unknown',
    meanPlaceholder: (mean: number) => `mean ${formatNumber(mean)}`,
    answer: (label: string) => `Predicted ${isolateBidi(label)}`,
    pageHint: 'A single file with this form, which works offline and without the lab',
  },
}
