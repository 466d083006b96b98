/* Writes a run in each format of the export menu. The menu loads this when one is chosen. */

import { metricLines } from '../../../cluster/index.ts'
import { taskOf } from '../../../engine/index.ts'
import { eventTable, notebookOfRun, toCsv, traceOf, workerTable } from '../../../export/index.ts'
import { download } from '../../base/download.ts'
import { useLab } from '../../lab/store.ts'
import type { DrawnFile } from '../../record/charts/drawing/chart-file.tsx'
import { loadDrawing } from '../../record/charts/drawing/LineChartCard.tsx'
import { namedRuns } from '../../record/past-runs/earlier-runs.ts'
import { headerOf, methodOf } from '../../record/past-runs/kept-run.ts'
import { chartPicturesOf } from '../../record/past-runs/report/pictures.ts'
import { reportHtml } from '../../record/past-runs/report/report.ts'
import { reportTexts } from '../../record/past-runs/report/texts.ts'
import { saveTensorBoard } from '../../record/past-runs/tensorboard.ts'
import type { Exportable } from './ExportItems.tsx'
import { saveSheet } from './SheetForms.tsx'

export const saveEvents = ({ run, metrics }: Exportable, name: string): Promise<void> =>
  saveTensorBoard(name, [{ ...run, read: () => metrics }])

export function saveLines({ run, metrics }: Exportable, name: string): void {
  download(`${name}.jsonl`, new Blob([metricLines(headerOf(run), metrics.sortedEvents())], { type: 'application/jsonl' }))
}

export async function saveTrace({ metrics }: Exportable, name: string): Promise<void> {
  const pieces: string[] = []
  for await (const piece of traceOf(metrics.sortedEvents())) pieces.push(piece)
  download(`${name} trace.json`, new Blob(pieces, { type: 'application/json' }))
}

export function saveCsv({ run, metrics }: Exportable): void {
  download(`${lastingNameOf(run)}.csv`, new Blob([toCsv(headerOf(run), metrics.sortedEvents())], { type: 'text/csv' }))
}

export function saveSpreadsheet({ metrics }: Exportable, name: string): void {
  saveSheet(name, eventTable(metrics.sortedEvents()))
}

export function saveWorkers({ run, metrics }: Exportable, name: string): void {
  saveSheet(`${name} workers`, workerTable(run.config, metrics.evaluationEvents()))
}

export function saveNotebook({ run, metrics }: Exportable, name: string): void {
  const parametersSha256 = metrics.ranked().find(({ finished }) => finished)?.finished?.parametersSha256 ?? null
  const notebook = notebookOfRun(
    { ...run, method: methodOf(run.config.algorithm), parametersSha256 },
    { title: run.name, start: useLab.getState().meeting.command },
  )
  download(`${name}.ipynb`, new Blob([notebook], { type: 'application/x-ipynb+json' }))
}

export async function saveSvg(exported: Exportable, name: string, title: string | null): Promise<void> {
  const { svg } = await drawn(exported, title)
  download(`${name}${suffixOf(title)}.svg`, new Blob([svg], { type: 'image/svg+xml' }))
}

export async function savePng(exported: Exportable, name: string, title: string | null): Promise<void> {
  download(`${name}${suffixOf(title)}.png`, await pngOf(await drawn(exported, title)))
}

export async function saveReport(exported: Exportable): Promise<void> {
  const { run, metrics } = exported
  const { drawnFile } = await loadDrawing()
  const charts = picturesAsShown(exported).map((picture) => ({ title: picture.title, svg: drawnFile([picture]).svg }))
  download(`${lastingNameOf(run)}.html`, new Blob([reportHtml(run, metrics, charts)], { type: 'text/html' }))
}

/** Scripts find the CSV with settings and the report of a run by this name, so it must stay as it is. */
const lastingNameOf = (run: Exportable['run']) => `tabswarm-${run.id.replace(/[^A-Za-z0-9_-]/g, '-')}`

const suffixOf = (title: string | null) => (title === null ? '' : ` ${title}`)

/** Draws one chart, or all of them if `title` is null. @throws Error if there is nothing to draw */
async function drawn(exported: Exportable, title: string | null): Promise<DrawnFile> {
  const pictures = picturesAsShown(exported)
  const chosen = title === null ? pictures : pictures.filter((picture) => picture.title === title)
  if (chosen.length === 0) throw new Error(reportTexts.exports.empty)
  const { drawnFile } = await loadDrawing()
  return drawnFile(chosen, title === null ? exported.run.name : undefined)
}

/** The charts with the axis and the smoothing of the screen. Lines of other runs are included only if the run itself is on screen. */
function picturesAsShown({ run, metrics }: Exportable) {
  const { xAxis: axis, smoothing, earlier, run: onScreen } = useLab.getState()
  return chartPicturesOf(run, metrics, {
    axis,
    smoothing,
    earlier: onScreen?.id === run.id ? namedRuns(earlier, run, taskOf(run.config)) : [],
  })
}

/** Pixels per unit of the drawing, for sharp pictures on paper and dense screens. */
const SCALE = 2

/** Draws an SVG as PNG. The SVG must not refer to other files. Rejects if the browser cannot draw it. */
async function pngOf({ svg, width, height }: DrawnFile): Promise<Blob> {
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
