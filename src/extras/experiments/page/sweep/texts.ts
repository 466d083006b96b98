import type { SweepSummary } from '../../sweep/sweep-summary.ts'

/** All texts of the page. */
export const texts = {
  title: 'Sweep',
  subtitle: 'the results of lab sweep',
  open: 'Open summary.json…',
  drop: 'Open the summary.json of a sweep, or drop it or the folder of the sweep here. It works while the sweep goes on, too: open it again to see what has changed.',
  stays: 'The file stays on this computer.',
  refused: (file: string, why: string) => `${file}: ${why}`,
  noSummary: (folder: string) =>
    `${folder}: this folder has no summary.json; expected the folder of a sweep`,
  notYet: 'There are no results yet.',
  status: {
    finished: 'Finished',
    stopped: 'Stopped: the same command goes on with it',
    unfinished: 'Under way when the file was written',
  } satisfies Record<SweepSummary['status'], string>,
  facts: {
    runs: 'Runs',
    underWay: 'Running',
    end: 'Expected end',
    machines: 'Machines',
    varied: 'Varied',
    written: 'File written',
  },
  done: (done: number, all: number, failed: number) =>
    `${done} of ${all} done${failed > 0 ? `, ${failed} failed` : ''}`,
  unknown: 'not known yet',
  threads: (threads: number, runs: number) => `${threads} threads, ${runs} running`,
  failures: 'Failed runs',
  notebook: 'Notebook (.ipynb)',
} as const
