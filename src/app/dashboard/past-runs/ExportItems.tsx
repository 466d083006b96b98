import { Box, Menu } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import { hasClients, isPersonalized, messageOf, taskOf } from '../../../engine/index.ts'
import { commandOf, repetitionOf, sweepOf } from '../../../form/index.ts'
import { fileNameOf } from '../../base/download.ts'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import { askForRecord } from '../../lab/records/shown-record.ts'
import { addToLog, useLab } from '../../lab/store.ts'
import { chartsFor } from '../../record/charts/index.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import type { KeptRun } from '../../record/past-runs/kept-run.ts'
import { reportTexts } from '../../record/past-runs/report/texts.ts'
import { SheetForms } from './SheetForms.tsx'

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
  const saveAs = (format: keyof typeof import('./export-files.ts'), title: string | null = null) =>
    save(async (exported, name) => (await import('./export-files.ts'))[format](exported, name, title))
  return (
    <>
      <Menu.Label>{reportTexts.exports.commandLine}</Menu.Label>
      <CopyItems find={find} />
      {children}
      <Menu.Label>{reportTexts.exports.data}</Menu.Label>
      <Menu.Item onClick={() => void saveAs('saveSpreadsheet')}>{reportTexts.exports.spreadsheet}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveWorkers')}>{reportTexts.exports.workers}</Menu.Item>
      <Menu.Sub floatingStrategy="fixed">
        <Menu.Sub.Target>
          <Menu.Sub.Item>{reportTexts.exports.sheetForm}</Menu.Sub.Item>
        </Menu.Sub.Target>
        <Menu.Sub.Dropdown>
          <SheetForms />
        </Menu.Sub.Dropdown>
      </Menu.Sub>
      <Menu.Item onClick={() => void saveAs('saveLines')}>{reportTexts.exports.lines}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveCsv')}>{reportTexts.exports.csv}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveNotebook')}>{reportTexts.exports.notebook}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveTrace')}>{reportTexts.exports.trace}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveEvents')}>{reportTexts.exports.tensorBoard}</Menu.Item>
      <Menu.Label>{reportTexts.exports.pictures}</Menu.Label>
      <Pictures titles={titles} label={reportTexts.exports.svg} save={(title) => void saveAs('saveSvg', title)} />
      <Pictures titles={titles} label={reportTexts.exports.png} save={(title) => void saveAs('savePng', title)} />
      <Menu.Label>{reportTexts.exports.report}</Menu.Label>
      <Menu.Item onClick={() => void saveAs('saveReport')}>{reportTexts.exports.html}</Menu.Item>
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
