import { capitalize } from '../../../../app/api/base.ts'
import { chartTexts } from '../../../../app/api/charts.ts'
import type { Nouns } from '../../../../engine/index.ts'
/** The report of a run. */
export const reportTexts = {
  subtitle: (method: string, end: string, date: string) =>
    `${method}, ${end} ${date} UTC. A run of Tabswarm, a federated training lab in browser tabs.`,
  result: 'Result',
  changed: 'Changed settings',
  nothingChanged: 'None: all settings have their default values.',
  charts: 'Charts',
  settings: 'All settings',
  settingColumns: ['Setting', 'Value', 'Default'],
  metrics: 'Metrics',
  download: (size: string) => `Download all metrics (JSON Lines, ${size})`,
  facts: {
    consensus: 'Consensus distance',
    sent: 'Upload per worker',
    sentByAll: 'Upload of all workers',
    rcc: 'Relative communication cost',
    epsilon: chartTexts.epsilon,
    steps: 'Steps per worker',
    rounds: 'Rounds',
    seconds: 'Wall time',
    rate: ({ examples }: Nouns) => `${capitalize(examples)}/s of all workers`,
    workers: 'Workers',
    backend: 'Backend',
    parameters: 'Model parameters',
    gap: 'Spectral gap',
    meanGap: 'Spectral gap, mean of the rounds',
    sha256: 'sha256 of the averaged parameters',
    run: 'Run',
  },
} as const
