import type { SweepSummary } from '../../../cluster/index.ts'

/** All texts of the page. */
export const texts = {
  title: 'Sweep',
  subtitle: 'the results of lab sweep',
  back: 'To the lab',
  open: 'Open summary.json…',
  drop: 'Open the summary.json of a sweep, or drop it or the folder of the sweep here. It works while the sweep goes on, too: open it again to see what has changed.',
  stays: 'The file stays on this computer.',
  refused: (file: string, why: string) => `${file}: ${why}`,
  noSummary: (folder: string) => `${folder}: this folder has no summary.json; expected the folder of a sweep`,
  notYet: 'There are no results yet.',
  status: {
    finished: 'Finished',
    stopped: 'Stopped: the same command goes on with it',
    unfinished: 'Under way when the file was written',
  } satisfies Record<SweepSummary['status'], string>,
  facts: { runs: 'Runs', underWay: 'Running', end: 'Expected end', machines: 'Machines', written: 'File written' },
  done: (done: number, all: number, failed: number) => `${done} of ${all} done${failed > 0 ? `, ${failed} failed` : ''}`,
  unknown: 'not known yet',
  threads: (threads: number, runs: number) => `${threads} threads, ${runs} running`,
  failures: 'Failed runs',
  table: 'Table',
  tableHelp:
    'A row for each combination of settings. Accuracies are on test images: the mean over the seeds, and its 95 % confidence interval. A click on a heading sorts; the charts draw the rows that come first.',
  columns: {
    row: 'Row',
    tuned: 'Tuned',
    accuracy: 'Averaged model',
    r2: 'R² of the averaged model',
    interval: '95 % interval',
    local: 'Workers’ mean',
    sent: 'MB sent',
    runs: 'Runs',
    command: 'Command',
  },
  command: {
    copy: (row: string) => `Copy as command: ${row}`,
    copied: 'Command copied',
    unknown: 'This file does not have the settings. Run the sweep again to add them: finished runs are kept.',
  },
  notebook: 'Notebook (.ipynb)',
  runs: (finished: number, planned: number, failed: number) => `${finished} of ${planned}${failed > 0 ? `, ${failed} failed` : ''}`,
  firstRows: (drawn: number, all: number) => (drawn < all ? `first ${drawn} of ${all} rows` : ''),
  curves: 'Accuracy of the averaged model',
  curvesHelp: 'The mean over the seeds of each row, and behind it a band from the worst seed to the best.',
  r2Curves: 'R² of the averaged model, drawn as 0 where it is negative',
  bytes: 'Accuracy against bytes',
  r2Bytes: 'R² against bytes',
  bytesHelp:
    'What had been sent in all when they were so accurate; further left is cheaper. The mark is the end of training, with the 95 % confidence interval. The axis is logarithmic.',
  empty: 'No run with results yet',
} as const
