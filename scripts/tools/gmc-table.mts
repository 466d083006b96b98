/* The manual's tables of `lab paper gmc-resnet20 --scale full`. headlines.mts writes them. */

import { methodsOf } from '../../src/export/index.ts'
import { markdownTable } from '../../src/sweep/index.ts'
import { megabytes, percent, storedSweep } from './main-models.mts'

const summary = storedSweep('gmc-resnet20-full')

/** Table 2 of the paper: CIFAR-10 and ResNet20 with GroupNorm. */
const published: Record<string, { name: string; accuracy: number; rcc: number }> = {
  gmc: { name: 'GMC', accuracy: 0.8651, rcc: 0.0064 },
  dgc: { name: 'DGC without masking', accuracy: 0.8193, rcc: 0.0065 },
}

const percentAsPublished = (fraction?: number | null) => `${(100 * Number(fraction)).toFixed(2)} %`

export const gmcRows = methodsOf(summary).flatMap(({ config, runs }) =>
  runs.map((run) => ({ config, run, paper: published[String(run.settings.algorithm)] })),
)

export function gmcTable(): string {
  const rows = gmcRows.map(({ config, run, paper }) => [
    paper.name,
    String(config?.learningRate),
    ...[run.accuracy?.averaged, paper.accuracy, run.relativeCommunicationCost, paper.rcc].map(percentAsPublished),
    megabytes([Number(run.sentBytes?.payload)]),
  ])
  return markdownTable(['algorithm', 'rate', 'accuracy', 'published', 'RCC', 'published', 'sent by all'], rows, { isAligned: false })
}

export function gmcTrials(): string {
  const trials = summary.runs.filter(({ purpose }) => purpose === 'trial')
  const rates = [...new Set(trials.map(({ settings }) => Number(settings.learningRate)))].sort((a, b) => a - b)
  const rows = Object.entries(published).map(([algorithm, { name }]) => {
    const cells = rates.map((rate) => {
      const trial = trials.find(({ settings }) => settings.algorithm === algorithm && settings.learningRate === rate)
      if (!trial) return ''
      return trial.diverged ? 'diverged' : percent([Number(trial.accuracy?.averaged)])
    })
    return [name, ...cells]
  })
  return markdownTable(['learning rate', ...rates.map(String)], rows, { isAligned: false })
}
