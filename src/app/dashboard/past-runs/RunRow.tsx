import { ActionIcon, Group, Menu, Tooltip } from '@mantine/core'
import { ChartSplineIcon, DownloadIcon, PlayIcon, Trash2Icon } from 'lucide-react'
import { useState } from 'react'
import { messageOf } from '../../../engine/index.ts'
import { formatCount, formatDateTime } from '../../base/format.ts'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { stepsText } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { typedKey } from '../../base/widgets/typed-key.ts'
import { toggleComparison } from '../../lab/past-runs/compare.ts'
import { deleteRun, loadMetrics, loadRecording, renameRun } from '../../lab/past-runs/kept-runs.ts'
import { watchReplay } from '../../lab/past-runs/replay.ts'
import { useRunsWithModel } from '../../lab/past-runs/stored-models.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { addToLog, useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { MAX_COMPARED } from '../../record/past-runs/earlier-runs.ts'
import { resultText } from '../../record/past-runs/kept-run.ts'
import { showOpening } from '../../record/past-runs/opening.ts'
import { RunSample } from '../../record/past-runs/RunSample.tsx'
import { ExportItems } from './ExportItems.tsx'

export function RunRow({ run, difference }: { run: ArchivedRun; difference?: string }) {
  const { name, endedAtMs, end, config, simulated, figures } = run
  const facts = [
    difference,
    headerTexts.runPhase[end].toLowerCase(),
    stepsText(config, figures.steps),
  ]
  if (simulated) facts.push(pageTexts.simulated)
  if (figures.workersChanged || run.seats.some(({ lost }) => lost))
    facts.push(chartTexts.runs.workersChanged)
  const hasModel = useRunsWithModel(({ ids }) => ids.includes(run.id))
  if (hasModel) facts.push(pastRunTexts.keptRuns.hasModel)
  const look = useLab(({ earlier }) => earlier.find(({ id }) => id === run.id)?.look)
  return (
    <tr>
      <th scope="row">
        <RunName key={name} run={run} />
        <div className="dim small run-facts">
          {look && <RunSample look={look} />} {facts.join(' · ')}
        </div>
      </th>
      <td className="when">
        <time dateTime={new Date(endedAtMs).toISOString()}>{formatDateTime(endedAtMs)}</time>
      </td>
      <td className="figure" data-label={pastRunTexts.keptRuns.columns.workers}>
        {config.workers}
      </td>
      <td className="figure" data-label={pastRunTexts.keptRuns.columns.accuracy}>
        {resultText(config, figures) ?? '–'}
      </td>
      <td className="figure" data-label={pastRunTexts.keptRuns.columns.sent}>
        {figures.sentBytes < 1e8
          ? (figures.sentBytes / 1e6).toFixed(1)
          : formatCount(figures.sentBytes / 1e6)}
      </td>
      <td>
        <Buttons run={run} />
      </td>
    </tr>
  )
}

/**
 * A text field that looks like text. Enter or leaving the field accepts the new name; Escape
 * restores the old one.
 */
function RunName({ run: { id, name } }: { run: ArchivedRun }) {
  const [typed, setTyped] = useState(name)
  const done = () => {
    const newName = typed.trim()
    if (newName === '' || newName === name) setTyped(name)
    else void renameRun(id, newName)
  }
  return (
    <input
      className="run-name"
      dir="auto"
      aria-label={pastRunTexts.keptRuns.nameOf(name)}
      title={name}
      maxLength={120}
      value={typed}
      onChange={(event) => setTyped(event.currentTarget.value)}
      onBlur={done}
      onKeyDown={(event) => {
        const key = typedKey(event)
        if (key === 'Enter') done()
        if (key === 'Escape') setTyped(name)
      }}
    />
  )
}

function Buttons({ run }: { run: ArchivedRun }) {
  const { id, name } = run
  const active = useLab((state) => isActive(state.run))
  const onScreen = useLab((state) => state.run?.id === id)
  const compared = useLab((state) => state.earlier.some((other) => other.id === id))
  const full = useLab((state) => state.earlier.length >= MAX_COMPARED) && !compared
  const replay = async () => {
    const recording = await showOpening(name, (watch) => loadRecording(run, watch))
    if (recording) watchReplay(run, recording.metrics, recording.insight)
  }
  return (
    <Group className="run-buttons" gap={2} justify="flex-end" wrap="nowrap">
      <RunAction
        label={active ? pastRunTexts.replay.busy : pastRunTexts.keptRuns.replay(name)}
        disabled={active}
        onClick={() => logFailure(replay())}
      >
        <PlayIcon size={15} />
      </RunAction>
      <RunAction
        label={
          onScreen
            ? pastRunTexts.keptRuns.onScreen(name)
            : full
              ? chartTexts.runs.fullFor(name)
              : pastRunTexts.keptRuns.compare(name)
        }
        disabled={onScreen || full}
        pressed={compared && !onScreen}
        onClick={() => logFailure(toggleComparison(run))}
      >
        <ChartSplineIcon size={15} />
      </RunAction>
      <Slot name="runButtons" given={{ run }} />
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon
            variant="subtle"
            color="gray"
            size="sm"
            aria-label={pastRunTexts.keptRuns.export(name)}
          >
            <DownloadIcon size={15} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <ExportItems
            find={() => run}
            load={async () => ({ run, metrics: await loadMetrics(run) })}
          />
        </Menu.Dropdown>
      </Menu>
      <RunAction
        label={pastRunTexts.keptRuns.delete(name)}
        onClick={() => logFailure(deleteRun(run))}
      >
        <Trash2Icon size={15} />
      </RunAction>
    </Group>
  )
}

interface ActionProps {
  label: string
  disabled?: boolean
  /** set for a button that switches something on and off */
  pressed?: boolean
  onClick(): void
  children: React.ReactNode
}

/** A button that can still get the focus while it is disabled, so that its tooltip can say why. */
export function RunAction({ label, disabled = false, pressed, onClick, children }: ActionProps) {
  return (
    <Tooltip label={label}>
      <ActionIcon
        variant={pressed ? 'light' : 'subtle'}
        color={pressed ? 'indigo' : 'gray'}
        size="sm"
        aria-label={label}
        aria-pressed={pressed}
        aria-disabled={disabled}
        data-disabled={disabled || undefined}
        onClick={() => !disabled && onClick()}
      >
        {children}
      </ActionIcon>
    </Tooltip>
  )
}

/** Logs a failure for the user. */
function logFailure(task: Promise<void>): void {
  task.catch((error: unknown) => addToLog('warning', messageOf(error)))
}
