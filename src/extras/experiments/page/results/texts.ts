/** The texts of the table and the plots of a sweep or another comparison. */
export const resultTexts = {
  table: 'Table',
  rows: 'Results by row',
  tableHelp:
    'A row for each combination of settings. Accuracies are on test images: the mean over the seeds, and its 95 % confidence interval. The target counts as reached at the first evaluation at which the mean has it. The charts draw the rows that come first.',
  columns: {
    row: 'What differs',
    time: 'Time',
    bits: 'Bits a character',
    bytesTo: (target: number) => `MB to ${target} %`,
    timeTo: (target: number) => `Time to ${target} %`,
    tuned: 'Tuned',
    accuracy: 'Averaged model',
    r2: 'R² of the averaged model',
    interval: '95 % interval',
    local: 'Workers’ mean',
    runs: 'Runs',
    command: 'Command',
  },
  command: {
    copy: (row: string) => `Copy as command: ${row}`,
    copied: 'Command copied',
    unknown:
      'This file does not have the settings. Run the sweep again to add them: finished runs are kept.',
  },
  tools: 'Sort and filter',
  filter: 'Filter the rows',
  target: 'Target in %',
  wrongTarget: (typedText: string) => `Got “${typedText}”; allowed: 0 to 100`,
  notReached: 'not reached',
  noRows: 'No row has all of these words.',
  runs: (finished: number, planned: number, failed: number) =>
    `${finished} of ${planned}${failed > 0 ? `, ${failed} failed` : ''}`,
  firstRows: (drawnCount: number, totalCount: number) =>
    drawnCount < totalCount ? `first ${drawnCount} of ${totalCount} rows` : '',
  curves: 'Accuracy of the averaged model',
  curvesHelp:
    'The mean over the seeds of each row, and behind it a band from the worst seed to the best.',
  r2Curves: 'R² of the averaged model',
  bytes: 'Accuracy against bytes',
  r2Bytes: 'R² against bytes',
  bytesHelp:
    'What had been sent when they were so accurate; further left is cheaper. The axis is logarithmic.',
  empty: 'No run with results yet',
} as const
