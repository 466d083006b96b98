/* The manual's table of GT-DSUM with and without gradient tracking. headlines.mts writes it. */

import { methodsOf } from '../../src/extras/experiments/figures/methods.ts'
import { markdownTable } from '../../src/library/index.ts'
import { accuracyOf, rowsOf, storedSweep } from './main-models.mts'

export function trackingTable(): string {
  const methods = [
    ...methodsOf(storedSweep('sweeps/tracking-ring-8')),
    ...rowsOf('resnet20-bn'),
    ...rowsOf('vit'),
  ]
  const rows = methods.flatMap(({ config, runs }) => {
    if (config?.algorithm.id !== 'gt-dsum') return []
    const settings = [
      `\`${config.model}\``,
      config.workers,
      config.algorithm.trackingStrength ? 'yes' : 'no',
      config.learningRate,
    ]
    return [[...settings.map(String), accuracyOf(runs), accuracyOf(runs, 'mean')]]
  })
  return markdownTable(
    ['model', 'workers', 'tracking', 'learning rate', 'averaged model', 'local models'],
    rows,
    { isAligned: false },
  )
}
