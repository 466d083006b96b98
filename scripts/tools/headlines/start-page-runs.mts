/*
 * The measured runs of what the start page offers: the figures that it announces, and their
 * tables in the README and the manual. headlines.mts writes them. In the raw data, a run's name is
 * its recipe, algorithm, length and data set.
 */

import { computeMean } from '../../../src/engine/index.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'
import { readRuns } from '../workers.mts'
import { megabytes, percent, percentWithSeeds } from './main-models.mts'

const RECIPE = 'cifar10-resnet20'
const DEFAULT_WORKERS = '4'
/** The start page's algorithms, and a variant of GT-DSUM. */
const titles = {
  'gt-muon': 'GT-Muon',
  'd-sum': 'D-SUM',
  'gt-dsum': 'GT-DSUM',
  'gt-dsum-each-step': 'GT-DSUM with gossiped momentum',
  'pr-sgd-m': 'PR-SGD-Momentum',
  gmc: 'GMC',
  'gmc-plus': 'GMC+',
}

const modelsByRecipe = { [RECIPE]: 'ResNet20', 'cifar10-vit': 'ViT', 'cifar10-lora': 'LoRA' }

const runs = readRuns().flatMap((run): (typeof run)[] => {
  if (run.group === 'seeds') return [{ ...run, name: `${RECIPE} gt-muon full cifar10` }]
  return ['start page', 'start page variant'].includes(run.group) ? [run] : []
})

/** The run with four workers and the default seed. */
const findRun = (algorithm: string, length: 'short' | 'full', dataset = 'cifar10') =>
  runs.find(
    ({ name, workers, seed }) =>
      name === `${RECIPE} ${algorithm} ${length} ${dataset}` &&
      workers === DEFAULT_WORKERS &&
      seed === '42',
  )
const formatAccuracy = (fraction?: string) => (fraction ? percent([Number(fraction)]) : '-')
const formatUpload = (bytes?: string) => (bytes ? megabytes([Number(bytes)]) : '-')
const formatTable = (header: string[], rows: string[][]) =>
  formatMarkdownTable(header, rows, { isAligned: false })

/** Means over the seeds, as JSON for the page. */
export function measuredRuns(): string {
  const offered = runs.filter(({ group }) => group !== 'start page variant')
  const distinct = new Map(offered.map((run) => [`${run.name} ${run.workers}`, run]))
  const means = [...distinct.values()].map(({ name, workers }) => {
    const seeds = offered.filter((run) => run.name === name && run.workers === workers)
    const accuracy = computeMean(seeds.map((run) => Number(run.accuracy)))
    const uploadBytes = Math.round(computeMean(seeds.map((run) => Number(run.mostBytes))))
    return { name, workers: Number(workers), accuracy: Number(accuracy.toFixed(4)), uploadBytes }
  })
  return `${JSON.stringify(means, null, 2)}\n`
}

/** GT-Muon with each model that was measured on a data set, and every seed. */
export function modelsTable(dataset: 'cifar10' | 'cifar100'): string {
  const rows = Object.entries(modelsByRecipe).flatMap(([recipe, model]) => {
    const findRuns = (length: 'short' | 'full') =>
      runs.filter(
        ({ name, workers }) =>
          name === `${recipe} gt-muon ${length} ${dataset}` && workers === DEFAULT_WORKERS,
      )
    const [short, full] = [findRuns('short'), findRuns('full')]
    if (short.length === 0) return []
    const shortCells = [model, percentWithSeeds(short.map(({ accuracy }) => Number(accuracy)))]
    if (full.length === 0) return [[...shortCells, '-', '-']]
    return [
      [
        ...shortCells,
        percentWithSeeds(full.map(({ accuracy }) => Number(accuracy))),
        megabytes(full.map(({ mostBytes }) => Number(mostBytes))),
      ],
    ]
  })
  return formatTable(['model', 'short run', 'full run', 'upload per worker, full run'], rows)
}

export function startPageTable(): string {
  const rows = Object.entries(titles).map(([id, name]) => [
    name,
    formatAccuracy(findRun(id, 'short', 'shapes10')?.accuracy),
    formatAccuracy(findRun(id, 'short')?.accuracy),
    formatAccuracy(findRun(id, 'full')?.accuracy),
    formatUpload(findRun(id, 'full')?.mostBytes),
  ])
  return formatTable(
    ['algorithm', 'demo', 'short run', 'full run', 'upload per worker, full run'],
    rows,
  )
}
