/*
 * The items of the menu that exports a run. The code that writes the files (export-files.ts) is
 * loaded when an item is chosen. A `Slot` is a place where optional extras add their own items.
 */

import { Box, Menu } from '@mantine/core'
import { ChevronDownIcon, ChevronUpIcon } from 'lucide-react'
import { type ReactNode, useState } from 'react'
import { writeSafetensors } from '../../../cluster/index.ts'
import {
  getErrorMessage,
  getTask,
  isPersonalized,
  type TrainedModel,
  usesClientSampling,
} from '../../../engine/index.ts'
import {
  buildRepeatCommand,
  formatRepeatCommand,
  formatRepeatSweep,
} from '../../../library/index.ts'
import { buildRunFileName, downloadFile } from '../../base/download.ts'
import { CopyButton } from '../../base/widgets/CopyButton.tsx'
import type { Exportable, RunExports, SlotProps } from '../../lab/extras.ts'
import { Slot } from '../../lab/Slot.tsx'
import { addToLog, useLab } from '../../lab/store.ts'
import { listCharts } from '../../record/charts/index.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import { CsvDialectItems } from './CsvDialectItems.tsx'
import { exportTexts } from './texts.ts'

interface ExportItemsProps {
  /** Returns the run without its metrics. */
  getRun(): StoredRun
  /** Called when a format is chosen. If it rejects, the error is logged for the user. */
  loadRun(): Promise<Exportable>
  model?: SlotProps['modelExports']['model']
  /** Gets the model for a ZIP file that is chosen before `model` is there. */
  loadModel?(): Promise<TrainedModel | null>
  /** the worker whose model it is, if the run has personalized models */
  owner?: string
  checkpointItem: ReactNode
  /** further items, which are listed under “More”, ahead of the file formats */
  children?: ReactNode
}

export function ExportItems({
  getRun,
  loadRun,
  model = null,
  loadModel,
  owner,
  checkpointItem,
  children,
}: ExportItemsProps) {
  const [{ config }] = useState(getRun)
  const [showsMore, setShowsMore] = useState(false)
  const chartTitles = listCharts(
    getTask(config),
    usesClientSampling(config),
    isPersonalized(config),
  ).map(({ title: chartTitle }) => chartTitle)
  const save: RunExports['save'] = async (write) => {
    try {
      const exportable = await loadRun()
      await write(exportable, buildRunFileName(exportable.run.name, exportable.run.endedAtMs))
    } catch (error) {
      addToLog('error', getErrorMessage(error))
    }
  }
  const saveAs = (
    writerName: Exclude<keyof typeof import('./export-files.ts'), 'saveZip'>,
    chartTitle: string | null = null,
  ) =>
    save(async (exportable, name) => {
      const writers = await import('./export-files.ts')
      return writers[writerName](exportable, name, chartTitle)
    })
  const saveEverything = () =>
    save(async (exportable, name) => {
      const writers = await import('./export-files.ts')
      return writers.saveZip(exportable, name, model?.trained ?? (await loadModel?.()))
    })
  return (
    <>
      <Menu.Item onClick={() => void saveAs('saveSvg')}>{exportTexts.figure}</Menu.Item>
      <Menu.Item onClick={() => void saveAs('saveSpreadsheet')}>
        {exportTexts.spreadsheet}
      </Menu.Item>
      <ModelItem
        model={model}
        save={(name, trainedModel) =>
          downloadFile(`${name}.safetensors`, new Blob([writeSafetensors(trainedModel)]))
        }
      >
        {exportTexts.safetensors(owner)}
      </ModelItem>
      {checkpointItem}
      <Menu.Item onClick={() => void saveEverything()}>{exportTexts.everything}</Menu.Item>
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
          <CopyItems getRun={getRun} />
          {children}
          <Menu.Item onClick={() => void saveAs('saveWorkerTable')}>
            {exportTexts.workers}
          </Menu.Item>
          <Menu.Sub floatingStrategy="fixed">
            <Menu.Sub.Target>
              <Menu.Sub.Item>{exportTexts.csvDialect}</Menu.Sub.Item>
            </Menu.Sub.Target>
            <Menu.Sub.Dropdown>
              <CsvDialectItems />
            </Menu.Sub.Dropdown>
          </Menu.Sub>
          <Menu.Item onClick={() => void saveAs('saveJsonLines')}>{exportTexts.lines}</Menu.Item>
          <Menu.Item onClick={() => void saveAs('saveCsvWithSettings')}>
            {exportTexts.csv}
          </Menu.Item>
          <Slot name="dataExports" slotProps={{ save }} />
          <Menu.Item onClick={() => void saveAs('saveTrace')}>{exportTexts.trace}</Menu.Item>
          <Menu.Item onClick={() => void saveAs('saveTensorBoardEvents')}>
            {exportTexts.tensorBoard}
          </Menu.Item>
          <ChartImageMenu
            chartTitles={chartTitles}
            label={exportTexts.svg}
            save={(chartTitle) => void saveAs('saveSvg', chartTitle)}
          />
          <ChartImageMenu
            chartTitles={chartTitles}
            label={exportTexts.png}
            save={(chartTitle) => void saveAs('savePng', chartTitle)}
          />
          <Slot name="reportExports" slotProps={{ save }} />
        </div>
      )}
    </>
  )
}

interface ChartImageMenuProps {
  /** the titles of the run's charts */
  chartTitles: readonly string[]
  label: string
  save(title: string | null): void
}

/**
 * A submenu that saves charts as an image. `save` gets the title of the chosen chart, or null for
 * all charts in one image.
 */
function ChartImageMenu({ chartTitles, label, save }: ChartImageMenuProps) {
  return (
    <Menu.Sub floatingStrategy="fixed">
      <Menu.Sub.Target>
        <Menu.Sub.Item>{label}</Menu.Sub.Item>
      </Menu.Sub.Target>
      <Menu.Sub.Dropdown>
        <Menu.Item onClick={() => save(null)}>{exportTexts.all}</Menu.Item>
        {chartTitles.map((title) => (
          <Menu.Item key={title} onClick={() => save(title)}>
            {title}
          </Menu.Item>
        ))}
      </Menu.Sub.Dropdown>
    </Menu.Sub>
  )
}

/**
 * Menu items that copy a way to repeat the run on the command line: a `lab simulate` command, or a
 * sweep over several seeds.
 */
function CopyItems({ getRun }: { getRun(): StoredRun }) {
  const [{ command, sweep, note }] = useState(() => {
    const repeatCommand = buildRepeatCommand(getRun())
    return {
      command: formatRepeatCommand(repeatCommand, useLab.getState().signaling.command),
      sweep: formatRepeatSweep(getRun()),
      note: repeatCommand.note,
    }
  })
  const renderCopyItem = (
    text: string,
    label: string,
    copiedLabel: string,
    hint: string | null,
  ) => (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <Menu.Item closeMenuOnClick={false} title={text} onClick={copy}>
          {copied ? copiedLabel : label}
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
      {renderCopyItem(command, exportTexts.command, exportTexts.copied, note)}
      {renderCopyItem(sweep, exportTexts.sweep, exportTexts.sweepCopied, exportTexts.sweepHint)}
    </>
  )
}

interface ModelItemProps extends Pick<SlotProps['modelExports'], 'model'> {
  save(name: string, trainedModel: TrainedModel): unknown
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
