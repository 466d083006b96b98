/*
 * One row of the table of stored runs, with the run's editable name, its results, and buttons to
 * continue, replay, compare, export and delete it.
 */

import { ActionIcon, Group, Menu, Tooltip } from '@mantine/core'
import { ChartSplineIcon, DownloadIcon, PlayIcon, StepForwardIcon, Trash2Icon } from 'lucide-react'
import { type MouseEvent, useState } from 'react'
import { logIgnored } from '../../../engine/index.ts'
import { formatBytes, formatDateTime } from '../../base/format.ts'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { formatStepCount } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { getTypedKey } from '../../base/widgets/typed-key.ts'
import { useActions } from '../../lab/actions-context.ts'
import { toggleComparison } from '../../lab/past-runs/compare.ts'
import { openAndPlayReplay } from '../../lab/past-runs/replay.ts'
import { loadTrainedModel } from '../../lab/past-runs/stored-model.ts'
import { loadMetrics, loadRecording, renameRun } from '../../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import { describeFinalTestSample, describeTrainingPart } from '../../record/data-sizes.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { MAX_COMPARED_RUNS } from '../../record/past-runs/earlier-runs.ts'
import { openWithProgress } from '../../record/past-runs/opening.ts'
import { RunLineSample } from '../../record/past-runs/RunLineSample.tsx'
import { formatRunScore } from '../../record/past-runs/stored-run.ts'
import { ExportItems } from './ExportItems.tsx'
import { isRepeatedClick, logFailure } from './run-actions.ts'
import { findStoredCheckpoint, StoredCheckpointItem, useStoredModel } from './stored-exports.tsx'

interface RunRowProps {
  run: ArchivedRun
  /** what sets the run's settings apart from those of the other listed runs */
  difference?: string
  hasCheckpoint: boolean
  onDelete(): void
}

export function RunRow({ run, difference, hasCheckpoint, onDelete }: RunRowProps) {
  const {
    name,
    endedAtMs,
    end: finalPhase,
    config,
    simulated,
    figures: results,
    seats: workers,
  } = run
  const facts = [
    difference,
    headerTexts.runPhase[finalPhase].toLowerCase(),
    formatStepCount(config, results.steps),
    describeTrainingPart(config),
    finalPhase === 'finished' && describeFinalTestSample(config),
  ]
  if (simulated) facts.push(pageTexts.simulated)
  if (results.workersChanged || workers.some(({ lost }) => lost))
    facts.push(chartTexts.runs.workersChanged)
  if (run.hasModel || hasCheckpoint) facts.push(pastRunTexts.storedRuns.hasModel)
  if (hasCheckpoint) facts.push(pastRunTexts.storedRuns.hasCheckpoint)
  // The store's `earlierRuns` are the stored runs that are drawn in the charts for comparison, so
  // only those have a line style.
  const lineStyle = useLab(
    ({ earlierRuns: comparedRuns }) => comparedRuns.find(({ id }) => id === run.id)?.lineStyle,
  )
  return (
    <tr>
      <th scope="row">
        <RunName key={name} run={run} />
        <div className="dim small run-facts">
          {lineStyle && <RunLineSample lineStyle={lineStyle} />} {facts.filter(Boolean).join(' · ')}
        </div>
      </th>
      <td className="when">
        <time dateTime={new Date(endedAtMs).toISOString()}>{formatDateTime(endedAtMs)}</time>
      </td>
      <td className="figure" data-label={pastRunTexts.storedRuns.columns.workers}>
        {config.workers}
      </td>
      <td className="figure" data-label={pastRunTexts.storedRuns.columns.accuracy}>
        {formatRunScore(config, results) ?? '–'}
      </td>
      <td className="figure" data-label={pastRunTexts.storedRuns.columns.sent}>
        {formatBytes(results.sentBytes)}
      </td>
      <td>
        <RunButtons run={run} hasCheckpoint={hasCheckpoint} onDelete={onDelete} />
      </td>
    </tr>
  )
}

/**
 * A text field that looks like text. Enter or leaving the field accepts the new name; Escape
 * restores the old one.
 */
function RunName({ run: { id, name } }: { run: ArchivedRun }) {
  const [typedName, setTypedName] = useState(name)
  const commitName = () => {
    const newName = typedName.trim()
    if (newName === '' || newName === name) setTypedName(name)
    else logFailure(renameRun(id, newName))
  }
  return (
    <input
      className="run-name"
      dir="auto"
      aria-label={pastRunTexts.storedRuns.nameInputLabel(name)}
      title={name}
      maxLength={120}
      value={typedName}
      onChange={(event) => setTypedName(event.currentTarget.value)}
      onBlur={commitName}
      onKeyDown={(event) => {
        const key = getTypedKey(event)
        if (key === 'Enter') commitName()
        if (key === 'Escape') setTypedName(name)
      }}
    />
  )
}

function RunButtons({ run, hasCheckpoint, onDelete }: Omit<RunRowProps, 'difference'>) {
  const { continueRun } = useActions()
  const { id, name } = run
  const isRunActive = useLab((state) => isActive(state.run))
  const isOnScreen = useLab((state) => state.run?.id === id)
  const isCompared = useLab((state) => state.earlierRuns.some((other) => other.id === id))
  const isComparisonFull =
    useLab((state) => state.earlierRuns.length >= MAX_COMPARED_RUNS) && !isCompared
  let compareLabel = pastRunTexts.storedRuns.compare(name)
  if (isOnScreen) compareLabel = pastRunTexts.storedRuns.onScreen(name)
  else if (isComparisonFull) compareLabel = chartTexts.runs.fullFor(name)
  const startReplay = async () => {
    const recording = await openWithProgress(name, (readOptions) => loadRecording(run, readOptions))
    if (recording) openAndPlayReplay(run, recording.metrics, recording.insight)
  }
  const continueStoredRun = async () => {
    const checkpoint = await findStoredCheckpoint(id)
    // If continuing fails, the reason is already in the user's log.
    if (checkpoint) await continueRun(checkpoint).catch(logIgnored('run', 'continuing a run'))
  }
  return (
    <Group className="run-buttons" gap={2} justify="flex-end" wrap="nowrap">
      {hasCheckpoint && (
        <RunAction
          label={
            isRunActive
              ? pastRunTexts.storedRuns.busy(name)
              : pastRunTexts.storedRuns.continue(name)
          }
          disabled={isRunActive}
          onClick={(event) => !isRepeatedClick(event) && logFailure(continueStoredRun())}
        >
          <StepForwardIcon size={15} />
        </RunAction>
      )}
      <RunAction
        label={isRunActive ? pastRunTexts.replay.busy : pastRunTexts.storedRuns.replay(name)}
        disabled={isRunActive}
        onClick={() => logFailure(startReplay())}
      >
        <PlayIcon size={15} />
      </RunAction>
      <RunAction
        label={compareLabel}
        disabled={isOnScreen || isComparisonFull}
        pressed={isCompared && !isOnScreen}
        onClick={() => logFailure(toggleComparison(run))}
      >
        <ChartSplineIcon size={15} />
      </RunAction>
      <Slot name="runButtons" slotProps={{ run }} />
      <Menu position="bottom-end">
        <Menu.Target>
          <ActionIcon
            variant="subtle"
            color="gray"
            size="sm"
            aria-label={pastRunTexts.storedRuns.export(name)}
          >
            <DownloadIcon size={15} />
          </ActionIcon>
        </Menu.Target>
        <Menu.Dropdown>
          <StoredRunExports run={run} />
        </Menu.Dropdown>
      </Menu>
      <RunAction
        label={pastRunTexts.storedRuns.delete(name)}
        onClick={(event) => !isRepeatedClick(event) && onDelete()}
      >
        <Trash2Icon size={15} />
      </RunAction>
    </Group>
  )
}

function StoredRunExports({ run }: { run: ArchivedRun }) {
  return (
    <ExportItems
      getRun={() => run}
      loadRun={async () => ({ run, metrics: await loadMetrics(run) })}
      loadModel={() => loadTrainedModel(run)}
      model={useStoredModel(run.id)}
      checkpointItem={<StoredCheckpointItem runId={run.id} />}
    />
  )
}

interface ActionProps {
  label: string
  disabled?: boolean
  /** set for a button that switches something on and off */
  pressed?: boolean
  onClick(event: MouseEvent): void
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
        onClick={(event) => !disabled && onClick(event)}
      >
        {children}
      </ActionIcon>
    </Tooltip>
  )
}
