/*
 * Writes a run in each format of the export menu, which loads this module on first use. In all
 * functions, `name` is the file's name without its extension.
 */

import { strToU8, zipSync } from 'fflate'
import { formatMetricLines, writeSafetensors } from '../../../cluster/index.ts'
import { type TrainedModel, toStoredConfig } from '../../../engine/index.ts'
import {
  buildEventTable,
  buildWorkerTable,
  formatEventsCsv,
  formatSpreadsheetCsv,
  generatePerfettoTrace,
} from '../../../library/index.ts'
import { downloadFile } from '../../base/download.ts'
import type { Exportable } from '../../lab/extras.ts'
import type { SvgFile } from '../../record/charts/drawing/chart-file.tsx'
import { loadChartDrawing } from '../../record/charts/drawing/LineChartCard.tsx'
import { toMetricHeader } from '../../record/past-runs/stored-run.ts'
import { saveTensorBoard } from '../../record/past-runs/tensorboard.ts'
import { buildChartsAsShown, toStableFileName } from './as-shown.ts'
import { saveCsvTable, useCsvDialect } from './CsvDialectItems.tsx'
import { exportTexts } from './texts.ts'

export const saveTensorBoardEvents = ({ run, metrics }: Exportable, name: string): Promise<void> =>
  saveTensorBoard(name, [{ ...run, read: () => metrics }])

/**
 * Downloads a ZIP file with the figure, the table and the model, and the configuration and metrics
 * with which the run can be repeated and replayed.
 */
export async function saveZip(
  { run, metrics }: Exportable,
  name: string,
  trainedModel?: TrainedModel | null,
): Promise<void> {
  const events = metrics.sortedEvents()
  const contentsByName = {
    'config.json': JSON.stringify(toStoredConfig(run.config), null, 2),
    'metrics.jsonl': formatMetricLines(toMetricHeader(run), events),
    'table.csv': formatSpreadsheetCsv(buildEventTable(events), useCsvDialect.getState().dialect),
    'figure.svg': (await renderSvg({ run, metrics }, null)).svg,
    ...(trainedModel && { 'model.safetensors': writeSafetensors(trainedModel) }),
  }
  const files = Object.entries(contentsByName).map(([file, content]) => [
    file,
    typeof content === 'string' ? strToU8(content) : content,
  ])
  downloadFile(
    `${name}.zip`,
    new Blob([new Uint8Array(zipSync(Object.fromEntries(files), { level: 1 }))]),
  )
}

export function saveJsonLines({ run, metrics }: Exportable, name: string): void {
  downloadFile(
    `${name}.jsonl`,
    new Blob([formatMetricLines(toMetricHeader(run), metrics.sortedEvents())], {
      type: 'application/jsonl',
    }),
  )
}

export async function saveTrace({ metrics }: Exportable, name: string): Promise<void> {
  const pieces: string[] = []
  for await (const piece of generatePerfettoTrace(metrics.sortedEvents())) pieces.push(piece)
  downloadFile(`${name} trace.json`, new Blob(pieces, { type: 'application/json' }))
}

export function saveCsvWithSettings({ run, metrics }: Exportable): void {
  downloadFile(
    `${toStableFileName(run)}.csv`,
    new Blob([formatEventsCsv(toMetricHeader(run), metrics.sortedEvents())], { type: 'text/csv' }),
  )
}

export function saveSpreadsheet({ metrics }: Exportable, name: string): void {
  saveCsvTable(name, buildEventTable(metrics.sortedEvents()))
}

export function saveWorkerTable({ run, metrics }: Exportable, name: string): void {
  saveCsvTable(`${name} workers`, buildWorkerTable(run.config, metrics.evaluationEvents()))
}

export async function saveSvg(
  exportable: Exportable,
  name: string,
  chartTitle: string | null,
): Promise<void> {
  const { svg } = await renderSvg(exportable, chartTitle)
  downloadFile(`${name}${toFileSuffix(chartTitle)}.svg`, new Blob([svg], { type: 'image/svg+xml' }))
}

export async function savePng(
  exportable: Exportable,
  name: string,
  chartTitle: string | null,
): Promise<void> {
  downloadFile(
    `${name}${toFileSuffix(chartTitle)}.png`,
    await convertToPng(await renderSvg(exportable, chartTitle)),
  )
}

const toFileSuffix = (chartTitle: string | null) => (chartTitle === null ? '' : ` ${chartTitle}`)

/**
 * Draws the chart with this title, or all charts if `chartTitle` is null.
 * @throws Error if there is nothing to draw
 */
async function renderSvg(exportable: Exportable, chartTitle: string | null): Promise<SvgFile> {
  const charts = buildChartsAsShown(exportable)
  const selectedCharts =
    chartTitle === null ? charts : charts.filter((chart) => chart.title === chartTitle)
  if (selectedCharts.length === 0) throw new Error(exportTexts.empty)
  const { renderChartsToSvg } = await loadChartDrawing()
  return renderChartsToSvg(selectedCharts, chartTitle === null ? exportable.run.name : undefined)
}

/** Pixels per unit of the SVG, for a sharp image on paper and on high-density screens. */
const PNG_SCALE = 2

/**
 * Draws an SVG as PNG. The SVG must not refer to other files. Rejects if the browser cannot draw
 * it.
 */
async function convertToPng({ svg, width, height }: SvgFile): Promise<Blob> {
  const url = URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' }))
  try {
    const image = new Image()
    image.src = url
    await image.decode()
    const canvas = document.createElement('canvas')
    canvas.width = PNG_SCALE * width
    canvas.height = PNG_SCALE * height
    canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height)
    const png = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/png'))
    if (!png) throw new Error('This browser could not draw the image. Export it as SVG.')
    return png
  } finally {
    URL.revokeObjectURL(url)
  }
}
