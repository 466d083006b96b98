/*
 * The terminal's report after a run of the recipe `demo`. That is usually a user's first run, so
 * the report has only a few numbers and the next command to try.
 */

import { existsSync } from 'node:fs'
import path from 'node:path'
import type { RunSummary } from '../../cluster/index.ts'
import { resolveInputFormat } from '../../engine/index.ts'
import { terminalCommand } from '../system/paths.ts'
import { alignColumns } from './result-table.ts'
import { getRunCommandName, SCREENSHOT_FILE } from './results.ts'

const formatPercent = (fraction?: number | null) =>
  typeof fraction === 'number' ? `${(100 * fraction).toFixed(1)} %` : '-'

export function formatDemoReport(summary: RunSummary, resultsFolder: string): string {
  const { classNames } = resolveInputFormat(summary.config)
  const tableLines = alignColumns([
    [summary.simulated ? 'worker' : 'tab', 'accuracy', 'upload'],
    ...summary.workers.map(({ rank, accuracy, sentBytes }) => [
      // As in the screenshot, tabs count from 1.
      String(summary.simulated ? rank : rank + 1),
      formatPercent(accuracy),
      `${((sentBytes.payload + sentBytes.framing) / 1e6).toFixed(1)} MB`,
    ]),
  ])
  const mainClassTexts = summary.workers.map(({ mainClasses = [] }) =>
    mainClasses.map((label) => classNames[label]).join(', '),
  )
  const screenshot = path.resolve(resultsFolder, SCREENSHOT_FILE)
  return [
    '',
    ...['main classes of its shard', ...mainClassTexts].map(
      (text, row) => `${tableLines[row]}  ${text}`,
    ),
    '',
    `Averaged model: ${formatPercent(summary.accuracy?.averaged)}. All accuracies are on test images of all ${classNames.length} classes.`,
    ...(summary.warnings ?? []).map((warning) => `warning: ${warning}`),
    'The demo learns the built-in images (Shapes-10). For CIFAR-10:',
    `  ${terminalCommand} ${getRunCommandName(summary)} --recipe cifar10-resnet20`,
    ...(existsSync(screenshot) ? [`Screenshot: ${screenshot}`] : []),
  ].join('\n')
}
