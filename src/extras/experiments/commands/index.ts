import type { CommandExtra } from '../../../cli/extras.ts'
import { attacksCommand } from './attacks.ts'
import { exportCommand } from './export.ts'
import { paperCommand } from './paper.ts'
import { recordCommand } from './record.ts'
import { reportCommand } from './report.ts'
import { sweepCommand } from './sweep.ts'

export const experimentCommands: CommandExtra = {
  helpGroup: 'Compare and publish:',
  commands: (extras) => [
    sweepCommand(),
    paperCommand(),
    recordCommand(extras),
    reportCommand(),
    exportCommand(),
    attacksCommand(),
  ],
  examples: [
    [
      'sweep heterogeneity.yaml --dry-run',
      'checks the file, lists the runs and estimates their time',
    ],
    ['sweep show results/heterogeneity', 'shows progress and results in the browser'],
    ['sweep table results/heterogeneity --out table.tex', 'writes the table for a paper'],
    ['sweep figure results/heterogeneity --out accuracy.pdf', 'draws the accuracy for a paper'],
    [
      'sweep work --queue postgres://lab@db.example.org/lab',
      'computes runs of a sweep that another machine has started',
    ],
    [
      'paper gmc-tables --scale minutes',
      'tests the claims of two tables of the GMC paper with a tiny CNN',
    ],
    ['record records/gmc.json', 'repeats an entry of the leaderboard, and says whether it holds'],
    ['report results/paper --out results.md', 'writes a page about all sweeps in a folder'],
    ['export results/RUN/model.safetensors --onnx model.onnx', 'converts a model to ONNX'],
    [
      'attacks --algorithms d-sum',
      'measures Byzantine attacks on D-SUM with each robust aggregation rule',
    ],
  ],
}
