/*
 * Draws what accuracy costs in bytes: the leaderboard's entries, beside other runs on its task.
 *
 *     npx tsx scripts/tools/price-figure.mts records/d-muon.json results/RUN > docs/figures/price.svg
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { readRecordFile } from '../../src/cli/runs/records.ts'
import { GOAL, outcomeOf } from '../../src/cluster/records/index.ts'
import { findAlgorithm, isCompressed, partnersOf, readPastConfig } from '../../src/engine/index.ts'
import { drawFigure, type Figure, figureWidths, svgOf } from '../../src/export/index.ts'

async function runIn(place: string) {
  if (place.endsWith('.json')) return readRecordFile(place)
  const summary = JSON.parse(await readFile(path.join(place, 'summary.json'), 'utf8'))
  return { config: readPastConfig(summary.config), result: outcomeOf(summary) }
}

const runs = await Promise.all(process.argv.slice(2).map(runIn))
if (runs.length < 2) throw new Error('name two or more records, or folders of runs')
const lines = runs.map(({ config, result }) => {
  const how = `${isCompressed(config) ? 'compressed' : 'dense'}${partnersOf(config) === 'neighbors' ? ' gossip' : ''}`
  const label = findAlgorithm(config.algorithm)?.title.replace(/ \(.*/, '')
  return { name: `${label}, ${how}, ${config.model}`, points: [{ x: result.bytes / 1e6, y: 100 * result.accuracy, label }] }
})
const megabytes = lines.map(({ points }) => points[0].x)
// A little beyond the others, so that their texts have room.
const goal = [Math.min(...megabytes) / 1.5, 1.5 * Math.max(...megabytes)].map((x) => ({ x, y: 100 * GOAL }))
const figure: Figure = {
  title: 'Accuracy on CIFAR-10 against the bytes that all workers sent',
  x: { label: 'MB sent by all 16 workers together', log: true },
  y: { label: 'Test accuracy on CIFAR-10 (%)' },
  lines: [...lines, { name: 'the goal', points: goal }],
}
process.stdout.write(svgOf(drawFigure(figure, figureWidths.page)))
