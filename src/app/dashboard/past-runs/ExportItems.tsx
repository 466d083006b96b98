import { Box, Menu } from '@mantine/core'
import { ChevronDownIcon, ChevronUpIcon } from 'lucide-react'
import { type ReactNode, useState } from 'react'
import { writeSafetensors } from '../../../cluster/index.ts'
import {
  hasClients,
  isPersonalized,
  messageOf,
  type TrainedModel,
  taskOf,
} from '../../../engine/index.ts'
import { commandOf, repetitionOf, sweepOf } from '../../../library/index.ts'
import { download, fileNameOf } from '../../base/download.ts'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import type { Exportable, RunExports, SlotProps } from '../../lab/extras.ts'
import { Slot } from '../../lab/Slot.tsx'
import { addToLog, useLab } from '../../lab/store.ts'
import { listCharts } from '../../record/charts/index.ts'
import type { KeptRun } from '../../record/past-runs/kept-run.ts'
import { SheetForms } from './SheetForms.tsx'
import { exportTexts } from './texts.ts'

interface ExportItemsProps {
  /** Returns the run without its metrics. */
  find(): KeptRun
  /** Called when a format is chosen. If it rejects, the error is logged for the user. */
  load(): Promise<Exportable>
  model?: SlotProps['modelExports']['model']
  /** whose model it is, if it is a personal one */
  owner?: string
  /** more items, which stand before the files */
  children?: ReactNode
}

/** Menu items with the formats for exporting a run. */
export function ExportItems({ find, load, model = null, owner, children }: ExportItemsProps) {
  const [{ config }] = useState(find)
  const [showsMore, setShowsMore] = useState(false)
  const titles = listCharts(taskOf(config), hasClients(config), isPersonalized(config)).map(
    ({ title }) => title,
  )
  const save: RunExports['save'] = async (write) => {
    try {
      const exported = await load()
      await write(exported, fileNameOf(exported.run.name, exported.run.endedAtMs))
    } catch (error) {
      addToLog('error', messageOf(error))
    }
  }
  const saveAs = (
    format: Exclude<keyof typeof import('./export-files.ts'), 'saveAll'>,
    title: string | null = null,
  ) =>
    save(async (exported, name) =>
      (await import('./export-files.ts'))[format](exported, name, title),
    )
  return (
    <>
      <Menu.Item onClick={() => void saveAs('saveSvg')}>{exportTexts.figure}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveSpreadsheet')}>
        {exportTexts.spreadsheet}
      </Menu.Item>
      <ModelItem
        model={model}
        save={(name, trained) =>
          download(`${name}.safetensors`, new Blob([writeSafetensors(trained)]))
        }
      >
        {exportTexts.safetensors(owner)}
      </ModelItem>
      <Menu.Item
        onClick={() =>
          void save(async (...run) =>
            (await import('./export-files.ts')).saveAll(...run, model?.trained),
          )
        }
      >
        {exportTexts.everything}
      </Menu.Item>
      <Menu.Divider />
      <Menu.Item
        closeMenuOnClick={false}
        aria-expanded={showsMore}
        rightSection={showsMore ? <ChevronUpIcon size={14} /> : <ChevronDownIcon size={14} />}
        onClick={() => setShowsMore(!showsMore)}
      >
        {exportTexts.more}
      </Menu.Item>
      {showsMore && (
        <div className="more-exports">
          <CopyItems find={find} />
          {children}
          <Menu.Item onClick={() => void saveAs('saveWorkers')}>{exportTexts.workers}</Menu.Item>
          <Menu.Sub floatingStrategy="fixed">
            <Menu.Sub.Target>
              <Menu.Sub.Item>{exportTexts.sheetForm}</Menu.Sub.Item>
            </Menu.Sub.Target>
            <Menu.Sub.Dropdown>
              <SheetForms />
            </Menu.Sub.Dropdown>
          </Menu.Sub>
          <Menu.Item onClick={() => void saveAs('saveLines')}>{exportTexts.lines}</Menu.Item>
          <Menu.Item onClick={() => void saveAs('saveCsv')}>{exportTexts.csv}</Menu.Item>
          <Slot name="dataExports" given={{ save }} />
          <Menu.Item onClick={() => void saveAs('saveTrace')}>{exportTexts.trace}</Menu.Item>
          <Menu.Item onClick={() => void saveAs('saveEvents')}>{exportTexts.tensorBoard}</Menu.Item>
          <Pictures
            titles={titles}
            label={exportTexts.svg}
            save={(title) => void saveAs('saveSvg', title)}
          />
          <Pictures
            titles={titles}
            label={exportTexts.png}
            save={(title) => void saveAs('savePng', title)}
          />
          <Slot name="reportExports" given={{ save }} />
        </div>
      )}
    </>
  )
}

interface PicturesProps {
  /** of the charts that this kind of run has */
  titles: readonly string[]
  label: string
  save(title: string | null): void
}

/**
 * Menu items for all charts in one picture, for which `save` gets null, and for each chart, for
 * which it gets the title.
 */
function Pictures({ titles, label, save }: PicturesProps) {
  return (
    <Menu.Sub floatingStrategy="fixed">
      <Menu.Sub.Target>
        <Menu.Sub.Item>{label}</Menu.Sub.Item>
      </Menu.Sub.Target>
      <Menu.Sub.Dropdown>
        <Menu.Item onClick={() => save(null)}>{exportTexts.all}</Menu.Item>
        {titles.map((title) => (
          <Menu.Item key={title} onClick={() => save(title)}>
            {title}
          </Menu.Item>
        ))}
      </Menu.Sub.Dropdown>
    </Menu.Sub>
  )
}

/**
 * Menu items that copy how the command line repeats a run: with `lab simulate`, or with several
 * seeds in a sweep.
 */
function CopyItems({ find }: { find(): KeptRun }) {
  const [{ command, sweep, note }] = useState(() => {
    const repetition = repetitionOf(find())
    return {
      command: commandOf(repetition, useLab.getState().meeting.command),
      sweep: sweepOf(find()),
      note: repetition.note,
    }
  })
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
      {item(command, exportTexts.command, exportTexts.copied, note)}
      {item(sweep, exportTexts.sweep, exportTexts.sweepCopied, exportTexts.sweepHint)}
    </>
  )
}

interface ModelItemProps extends Pick<SlotProps['modelExports'], 'model'> {
  save(name: string, trained: TrainedModel): unknown
  children: ReactNode
}

/** A menu item that saves a run's model in some format, or says why it cannot. */
export function ModelItem({ model, save, children }: ModelItemProps) {
  return (
    <Menu.Item
      disabled={!model}
      title={model ? undefined : exportTexts.noModel}
      onClick={() => model && void save(model.name, model.trained)}
    >
      {children}
    </Menu.Item>
  )
}
