/* The manual's table of GT-DSUM with and without gradient tracking. headlines.mts writes it. */

import { listSweepMethods } from '../../../src/extras/experiments/figures/methods.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'
import { accuracyOf, storedSweep } from './main-models.mts'

export function trackingTable(): string {
  const rows = listSweepMethods(storedSweep('sweeps/tracking-ring-8')).flatMap(
    ({ config, runs }) => {
      if (config?.algorithm.id !== 'gt-dsum') return []
      const tracking = config.algorithm.trackingStrength ? 'yes' : 'no'
      return [[tracking, String(config.learningRate), accuracyOf(runs), accuracyOf(runs, 'mean')]]
    },
  )
  const header = ['tracking', 'learning rate', 'averaged model', 'local models']
  return formatMarkdownTable(header, rows, { isAligned: false })
}
