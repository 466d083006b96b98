/*
 * Draws the accuracy of a run on CIFAR-10 over its time:
 *
 *     npx tsx scripts/tools/curves.mts RUN > figure.svg     a folder of `lab run` or `lab simulate`, with one worker
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { drawFigure, figureWidths, svgOf } from '../../src/export/index.ts'

/** accuracy on all test images, as a fraction, at each evaluation */
export type Curve = { seconds: number; accuracy: number; label?: string }[]

export async function curveIn(folder: string): Promise<Curve> {
  const lines = (await readFile(path.join(folder, 'metrics.jsonl'), 'utf8')).trim().split('\n')
  return lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'evaluation')
}

export function drawCurves(title: string, curves: Record<string, Curve>): string {
  const lines = Object.entries(curves).map(([name, curve]) => ({
    name,
    points: curve.map(({ seconds, accuracy, label }) => ({ x: seconds / 60, y: 100 * accuracy, label })),
  }))
  return svgOf(drawFigure({ title, x: { label: 'Minutes' }, y: { label: 'Accuracy on CIFAR-10 (%)' }, lines }, figureWidths.page))
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [folder] = process.argv.slice(2)
  if (!folder) throw new Error('name the folder of a run')
  const curve = (await curveIn(folder)).map((point) => ({ ...point, label: (100 * point.accuracy).toFixed(1) }))
  process.stdout.write(drawCurves('Accuracy on CIFAR-10 over time', { 'one worker': curve }))
}
