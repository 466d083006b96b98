/** The texts of the table and the plots of a sweep or another comparison. */
export const resultTexts = {
  table: 'Table',
  rows: 'Results by row',
  tableHelp:
    'A row for each combination of settings. Accuracies are those of the averaged model on test images: the mean over the seeds ± their standard deviation. The difference from the best row is paired by seed, and has its 95 % confidence interval. RCC, the relative communication cost, compares the bytes sent with those of uncompressed training with the same aggregation, or for gossip with a server. A seed reaches the target at its first evaluation that has it. † marks runs that end in the middle of a round. The charts draw the rows that come first.',
  saveTable: 'Save the table',
  command: {
    title: 'Command',
    copy: (row: string) => `Copy as command: ${row}`,
    copied: 'Command copied',
    unknown:
      'This file does not have the settings. Run the sweep again to add them: finished runs are kept.',
  },
  tools: 'Sort and filter',
  filter: 'Filter the rows',
  target: 'Target in %',
  wrongTarget: (typedText: string) => `Got “${typedText}”; allowed: 0 to 100`,
  noRows: 'No row has all of these words.',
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
