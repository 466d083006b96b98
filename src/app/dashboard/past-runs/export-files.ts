/* Writes a run in each format of the export menu. The menu loads this when one is chosen. */

import { strToU8, zipSync } from 'fflate'
import { metricLines, writeSafetensors } from '../../../cluster/index.ts'
import { type TrainedModel, toStoredConfig } from '../../../engine/index.ts'
import { eventTable, forSpreadsheets, toCsv, traceOf, workerTable } from '../../../library/index.ts'
import { download } from '../../base/download.ts'
import type { Exportable } from '../../lab/extras.ts'
import type { SvgFile } from '../../record/charts/drawing/chart-file.tsx'
import { loadChartDrawing } from '../../record/charts/drawing/LineChartCard.tsx'
import { headerOf } from '../../record/past-runs/kept-run.ts'
import { saveTensorBoard } from '../../record/past-runs/tensorboard.ts'
import { lastingNameOf, picturesAsShown } from './as-shown.ts'
import { saveSheet, useSheetForm } from './SheetForms.tsx'
import { exportTexts } from './texts.ts'

export const saveEvents = ({ run, metrics }: Exportable, name: string): Promise<void> =>
  saveTensorBoard(name, [{ ...run, read: () => metrics }])

/** The files of the menu's first entries, and those with which the run is replayed and repeated. */
export async function saveAll(
  { run, metrics }: Exportable,
  name: string,
  trained?: TrainedModel,
): Promise<void> {
  const events = metrics.sortedEvents()
  const parts = {
    'config.json': JSON.stringify(toStoredConfig(run.config), null, 2),
    'metrics.jsonl': metricLines(headerOf(run), events),
    'table.csv': forSpreadsheets(eventTable(events), useSheetForm.getState().form),
    'figure.svg': (await drawn({ run, metrics }, null)).svg,
    ...(trained && { 'model.safetensors': writeSafetensors(trained) }),
  }
  const files = Object.entries(parts).map(([file, part]) => [
    file,
    typeof part === 'string' ? strToU8(part) : part,
  ])
  download(
    `${name}.zip`,
    new Blob([new Uint8Array(zipSync(Object.fromEntries(files), { level: 1 }))]),
  )
}

export function saveLines({ run, metrics }: Exportable, name: string): void {
  download(
    `${name}.jsonl`,
    new Blob([metricLines(headerOf(run), metrics.sortedEvents())], { type: 'application/jsonl' }),
  )
}

export async function saveTrace({ metrics }: Exportable, name: string): Promise<void> {
  const pieces: string[] = []
  for await (const piece of traceOf(metrics.sortedEvents())) pieces.push(piece)
  download(`${name} trace.json`, new Blob(pieces, { type: 'application/json' }))
}

export function saveCsv({ run, metrics }: Exportable): void {
  download(
    `${lastingNameOf(run)}.csv`,
    new Blob([toCsv(headerOf(run), metrics.sortedEvents())], { type: 'text/csv' }),
  )
}

export function saveSpreadsheet({ metrics }: Exportable, name: string): void {
  saveSheet(name, eventTable(metrics.sortedEvents()))
}

export function saveWorkers({ run, metrics }: Exportable, name: string): void {
  saveSheet(`${name} workers`, workerTable(run.config, metrics.evaluationEvents()))
}

export async function saveSvg(
  exported: Exportable,
  name: string,
  title: string | null,
): Promise<void> {
  const { svg } = await drawn(exported, title)
  download(`${name}${suffixOf(title)}.svg`, new Blob([svg], { type: 'image/svg+xml' }))
}

export async function savePng(
  exported: Exportable,
  name: string,
  title: string | null,
): Promise<void> {
  download(`${name}${suffixOf(title)}.png`, await pngOf(await drawn(exported, title)))
}

const suffixOf = (title: string | null) => (title === null ? '' : ` ${title}`)

/** Draws one chart, or all of them if `title` is null. @throws Error if there is nothing to draw */
async function drawn(exported: Exportable, title: string | null): Promise<SvgFile> {
  const pictures = picturesAsShown(exported)
  const chosen = title === null ? pictures : pictures.filter((picture) => picture.title === title)
  if (chosen.length === 0) throw new Error(exportTexts.empty)
  const { renderChartsToSvg } = await loadChartDrawing()
  return renderChartsToSvg(chosen, title === null ? exported.run.name : undefined)
}

/** Pixels per unit of the drawing, for sharp pictures on paper and dense screens. */
const SCALE = 2

/**
 * Draws an SVG as PNG. The SVG must not refer to other files. Rejects if the browser cannot draw
 * it.
 */
async function pngOf({ svg, width, height }: SvgFile): Promise<Blob> {
  const url = URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' }))
  try {
    const image = new Image()
    image.src = url
    await image.decode()
    const canvas = document.createElement('canvas')
    canvas.width = SCALE * width
    canvas.height = SCALE * height
    canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height)
    const png = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/png'))
    if (!png) throw new Error('This browser could not draw the image. Export it as SVG.')
    return png
  } finally {
    URL.revokeObjectURL(url)
  }
}
