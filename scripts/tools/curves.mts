/*
 * Draws accuracy on CIFAR-10. Each RUN is a folder of `lab run` or `lab simulate`:
 *
 *     npx tsx scripts/tools/curves.mts RUN > figure.svg                  one worker, over its time
 *     npx tsx scripts/tools/curves.mts --epochs RUN RUN > figure.svg     the averaged model of each run, over its epochs
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type EvaluationEvent,
  findAlgorithm,
  isImported,
  isPretrained,
  readLayerGraph,
  readPastConfig,
} from '../../src/engine/index.ts'
import { renderSvg } from '../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../src/extras/experiments/figures/figure.ts'
import type { ChartLine } from '../../src/library/index.ts'

/** accuracy on all test images, as a fraction, at each evaluation */
export type Curve = { seconds: number; accuracy: number; label?: string }[]

export async function curveIn(folder: string): Promise<Curve> {
  const lines = (await readFile(path.join(folder, 'metrics.jsonl'), 'utf8')).trim().split('\n')
  return lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'evaluation')
}

export function drawCurves(title: string, curves: Record<string, Curve>): string {
  const lines = Object.entries(curves).map(([name, curve]) => ({
    name,
    points: curve.map(({ seconds, accuracy, label }) => ({
      x: seconds / 60,
      y: 100 * accuracy,
      label,
    })),
  }))
  return renderSvg(
    drawFigure(
      { title, x: { label: 'Minutes' }, y: { label: 'Accuracy on CIFAR-10 (%)' }, lines },
      figureWidths.page,
    ),
  )
}

async function averagedOverEpochs(folder: string): Promise<ChartLine> {
  const config = readPastConfig(
    JSON.parse(await readFile(path.join(folder, 'config.json'), 'utf8')),
  )
  const { model, algorithm, loraRank } = config
  const evaluations = (await curveIn(folder)) as unknown as EvaluationEvent[]
  const points = evaluations.flatMap(({ rank, epoch, averagedAccuracy }) =>
    rank === 0 && averagedAccuracy !== null ? [{ x: epoch, y: 100 * averagedAccuracy }] : [],
  )
  const how = isPretrained(model)
    ? loraRank > 0
      ? 'LoRA'
      : 'linear probe'
    : findAlgorithm(algorithm)?.title
  return {
    name: `${isImported(config) ? readLayerGraph(config.layers).file : model}, ${how}`,
    points,
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [first, ...others] = process.argv.slice(2)
  if (!first) throw new Error('name the folder of a run')
  if (first === '--epochs') {
    const lines = await Promise.all(others.map(averagedOverEpochs))
    const axes = { x: { label: 'Epochs' }, y: { label: 'Test accuracy on CIFAR-10 (%)' } }
    process.stdout.write(
      renderSvg(
        drawFigure(
          { title: 'Test accuracy of the averaged model over epochs', ...axes, lines },
          figureWidths.page,
        ),
      ),
    )
  } else {
    const curve = (await curveIn(first)).map((point) => ({
      ...point,
      label: (100 * point.accuracy).toFixed(1),
    }))
    process.stdout.write(drawCurves('Accuracy on CIFAR-10 over time', { 'one worker': curve }))
  }
}
