import { Box, Menu } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import { metricLines } from '../../../cluster/index.ts'
import { hasClients, isPersonalized, messageOf, taskOf } from '../../../engine/index.ts'
import { eventTable, notebookOfRun, toCsv, traceOf, workerTable } from '../../../export/index.ts'
import { commandOf, repetitionOf, sweepOf } from '../../../form/index.ts'
import { download, fileNameOf } from '../../base/download.ts'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import { askForRecord } from '../../lab/records/shown-record.ts'
import { addToLog, useLab } from '../../lab/store.ts'
import type { DrawnFile } from '../../record/charts/drawing/chart-file.tsx'
import { loadDrawing } from '../../record/charts/drawing/LineChartCard.tsx'
import { chartsFor } from '../../record/charts/index.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { namedRuns } from '../../record/past-runs/earlier-runs.ts'
import { headerOf, type KeptRun, methodOf } from '../../record/past-runs/kept-run.ts'
import { chartPicturesOf } from '../../record/past-runs/report/pictures.ts'
import { reportHtml } from '../../record/past-runs/report/report.ts'
import { reportTexts } from '../../record/past-runs/report/texts.ts'
import { saveTensorBoard } from '../../record/past-runs/tensorboard.ts'
import { SheetForms, saveSheet } from './SheetForms.tsx'

/** A run to export, with all its metrics. */
export interface Exportable {
  run: KeptRun
  metrics: MetricsStore
}

interface ExportItemsProps {
  /** Returns the run without its metrics. */
  find(): KeptRun
  /** Called when a format is chosen. If it rejects, the error is logged for the user. */
  load(): Promise<Exportable>
  /** more items, which stand before the files */
  children?: ReactNode
}

/** Menu items with the formats for exporting a run. */
export function ExportItems({ find, load, children }: ExportItemsProps) {
  const [{ config }] = useState(find)
  const titles = chartsFor(taskOf(config), hasClients(config), isPersonalized(config)).map(({ title }) => title)
  const save = async (write: (exported: Exportable, name: string) => void | Promise<void>) => {
    try {
      const exported = await load()
      await write(exported, fileNameOf(exported.run.name, exported.run.endedAtMs))
    } catch (error) {
      addToLog('error', messageOf(error))
    }
  }
  return (
    <>
      <Menu.Label>{reportTexts.exports.commandLine}</Menu.Label>
      <CopyItems find={find} />
      {children}
      <Menu.Label>{reportTexts.exports.data}</Menu.Label>
      <Menu.Item onClick={() => void save(saveSpreadsheet)}>{reportTexts.exports.spreadsheet}</Menu.Item>
      <Menu.Item onClick={() => void save(saveWorkers)}>{reportTexts.exports.workers}</Menu.Item>
      <Menu.Sub floatingStrategy="fixed">
        <Menu.Sub.Target>
          <Menu.Sub.Item>{reportTexts.exports.sheetForm}</Menu.Sub.Item>
        </Menu.Sub.Target>
        <Menu.Sub.Dropdown>
          <SheetForms />
        </Menu.Sub.Dropdown>
      </Menu.Sub>
      <Menu.Item onClick={() => void save(saveLines)}>{reportTexts.exports.lines}</Menu.Item>
      <Menu.Item onClick={() => void save(saveCsv)}>{reportTexts.exports.csv}</Menu.Item>
      <Menu.Item onClick={() => void save(saveNotebook)}>{reportTexts.exports.notebook}</Menu.Item>
      <Menu.Item onClick={() => void save(saveTrace)}>{reportTexts.exports.trace}</Menu.Item>
      <Menu.Item onClick={() => void save(({ run, metrics }, name) => saveTensorBoard(name, [{ ...run, read: () => metrics }]))}>
        {reportTexts.exports.tensorBoard}
      </Menu.Item>
      <Menu.Label>{reportTexts.exports.pictures}</Menu.Label>
      <Pictures
        titles={titles}
        label={reportTexts.exports.svg}
        save={(title) => void save((exported, name) => saveSvg(exported, name, title))}
      />
      <Pictures
        titles={titles}
        label={reportTexts.exports.png}
        save={(title) => void save((exported, name) => savePng(exported, name, title))}
      />
      <Menu.Label>{reportTexts.exports.report}</Menu.Label>
      <Menu.Item onClick={() => void save(saveReport)}>{reportTexts.exports.html}</Menu.Item>
      <Menu.Item onClick={() => void save(({ run, metrics }, name) => askForRecord(run, metrics, name))}>
        {reportTexts.exports.record}
      </Menu.Item>
    </>
  )
}

interface PicturesProps {
  /** of the charts that this kind of run has */
  titles: readonly string[]
  label: string
  save(title: string | null): void
}

/** Menu items for all charts in one picture, for which `save` gets null, and for each chart, for which it gets the title. */
function Pictures({ titles, label, save }: PicturesProps) {
  return (
    <Menu.Sub floatingStrategy="fixed">
      <Menu.Sub.Target>
        <Menu.Sub.Item>{label}</Menu.Sub.Item>
      </Menu.Sub.Target>
      <Menu.Sub.Dropdown>
        <Menu.Item onClick={() => save(null)}>{reportTexts.exports.all}</Menu.Item>
        {titles.map((title) => (
          <Menu.Item key={title} onClick={() => save(title)}>
            {title}
          </Menu.Item>
        ))}
      </Menu.Sub.Dropdown>
    </Menu.Sub>
  )
}

function saveLines({ run, metrics }: Exportable, name: string): void {
  download(`${name}.jsonl`, new Blob([metricLines(headerOf(run), metrics.sortedEvents())], { type: 'application/jsonl' }))
}

async function saveTrace({ metrics }: Exportable, name: string): Promise<void> {
  const pieces: string[] = []
  for await (const piece of traceOf(metrics.sortedEvents())) pieces.push(piece)
  download(`${name} trace.json`, new Blob(pieces, { type: 'application/json' }))
}

function saveCsv({ run, metrics }: Exportable): void {
  download(`${lastingNameOf(run)}.csv`, new Blob([toCsv(headerOf(run), metrics.sortedEvents())], { type: 'text/csv' }))
}

function saveSpreadsheet({ metrics }: Exportable, name: string): void {
  saveSheet(name, eventTable(metrics.sortedEvents()))
}

function saveWorkers({ run, metrics }: Exportable, name: string): void {
  saveSheet(`${name} workers`, workerTable(run.config, metrics.evaluationEvents()))
}

function saveNotebook({ run, metrics }: Exportable, name: string): void {
  const parametersSha256 = metrics.ranked().find(({ finished }) => finished)?.finished?.parametersSha256 ?? null
  const notebook = notebookOfRun(
    { ...run, method: methodOf(run.config.algorithm), parametersSha256 },
    { title: run.name, start: useLab.getState().meeting.command },
  )
  download(`${name}.ipynb`, new Blob([notebook], { type: 'application/x-ipynb+json' }))
}

async function saveSvg(exported: Exportable, name: string, title: string | null): Promise<void> {
  const { svg } = await drawn(exported, title)
  download(`${name}${suffixOf(title)}.svg`, new Blob([svg], { type: 'image/svg+xml' }))
}

async function savePng(exported: Exportable, name: string, title: string | null): Promise<void> {
  download(`${name}${suffixOf(title)}.png`, await pngOf(await drawn(exported, title)))
}

async function saveReport(exported: Exportable): Promise<void> {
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

/** Menu items that copy how the command line repeats a run: with `lab simulate`, or with several seeds in a sweep. */
function CopyItems({ find }: { find(): KeptRun }) {
  const [{ command, sweep, note }] = useState(() => {
    const repetition = repetitionOf(find())
    return { command: commandOf(repetition, useLab.getState().meeting.command), sweep: sweepOf(find()), note: repetition.note }
  })
  const { exports: words } = reportTexts
  const item = (text: string, label: string, done: string, hint: string | null) => (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <Menu.Item closeMenuOnClick={false} title={text} onClick={copy}>
          {copied ? done : label}
          {hint && (
            <Box className="dim small" maw={280}>
              {hint}
            </Box>
          )}
        </Menu.Item>
      )}
    </CopyButton>
  )
  return (
    <>
      {item(command, words.command, words.copied, note)}
      {item(sweep, words.sweep, words.sweepCopied, words.sweepHint)}
    </>
  )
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
