// Ranks ten seeds by the label skew of the main job's shards, the most skewed first. It trains nothing.
//   npx tsx scripts/tools/rank-seeds.mts --workers 7 [--from 201]

import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import {
  computeEffectiveClasses,
  computeMean,
  getRunPartition,
  parseRunConfig,
} from '../../src/engine/index.ts'
import { beginTable, readFlags } from '../support/harness.mts'

const SEED_COUNT = 10
const [{ workers, from }] = readFlags({ workers: 4, from: 201 })
const dataset = await ensureDataset('cifar10')

const ranking: { seed: number; classes: number }[] = []
for (let seed = from; seed < from + SEED_COUNT; seed++) {
  const config = parseRunConfig({ recipe: 'cifar10-resnet20', workers, seed })
  const { counts } = await getRunPartition(dataset, config)
  ranking.push({ seed, classes: computeMean(counts.map(computeEffectiveClasses)) })
}
ranking.sort((a, b) => a.classes - b.classes)

const printRow = beginTable('seed', 'effective classes')
for (const { seed, classes } of ranking) printRow(seed, classes.toFixed(2))
