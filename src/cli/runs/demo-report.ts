/*
 * What the terminal shows of the recipe `demo`. It is somebody's first run, so it gets a few
 * figures and the next command.
 */

import { existsSync } from 'node:fs'
import path from 'node:path'
import type { RunSummary } from '../../cluster/index.ts'
import { resolveInputFormat } from '../../engine/index.ts'
import { shownCommand } from '../system/paths.ts'
import { aligned } from './result-table.ts'
import { commandFor, SCREENSHOT_FILE } from './results.ts'

const formatPercent = (fraction?: number | null) =>
  typeof fraction === 'number' ? `${(100 * fraction).toFixed(1)} %` : '-'

export function demoReport(summary: RunSummary, resultsFolder: string): string {
  const { classNames } = resolveInputFormat(summary.config)
  const figures = aligned([
    [summary.simulated ? 'worker' : 'tab', 'accuracy', 'upload'],
    ...summary.workers.map(({ rank, accuracy, sentBytes }) => [
      // As in the screenshot, tabs count from 1.
      String(summary.simulated ? rank : rank + 1),
      formatPercent(accuracy),
      `${((sentBytes.payload + sentBytes.framing) / 1e6).toFixed(1)} MB`,
    ]),
  ])
  const classes = summary.workers.map(({ mainClasses = [] }) =>
    mainClasses.map((label) => classNames[label]).join(', '),
  )
  const screenshot = path.resolve(resultsFolder, SCREENSHOT_FILE)
  return [
    '',
    ...['main classes of its shard', ...classes].map((text, row) => `${figures[row]}  ${text}`),
    '',
    `Averaged model: ${formatPercent(summary.accuracy?.averaged)}. All accuracies are on test images of all ${classNames.length} classes.`,
    ...(summary.warnings ?? []).map((warning) => `warning: ${warning}`),
    'The demo learns the built-in images (Shapes-10). For CIFAR-10:',
    `  ${shownCommand} ${commandFor(summary)} --recipe cifar10-resnet20`,
    ...(existsSync(screenshot) ? [`Screenshot: ${screenshot}`] : []),
  ].join('\n')
}
