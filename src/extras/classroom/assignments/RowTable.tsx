/*
 * The table of an assignment. Each *row* is one run that the student has to do, with its result and
 * the settings in which it differs from the others. Missing runs can be started here.
 */

import { Button, Group, Progress } from '@mantine/core'
import { CheckIcon, PlayIcon, SquareIcon } from 'lucide-react'
import { formatBytes, formatDuration, isActive } from '../../../app/api/base.ts'
import { useActions, useLab, useLiveMetrics } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { canLeadLesson } from '../../../app/api/lessons.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import { logIgnored } from '../../../engine/index.ts'
import { formatRowScore, type RowResults } from './results.ts'
import { type AssignmentRow, getSentBytesHeading, listVaryingSettings, toRowKey } from './rows.ts'
import { runMissingRows, runRow, stopRows, useRowQueue } from './run-rows.ts'
import { handInTexts } from './texts.ts'

const { table: texts } = handInTexts

interface Props {
  position: LessonPosition
  rows: readonly AssignmentRow[]
  results: RowResults
}

export function RowTable({ position, rows, results }: Props) {
  const varyingSettings = listVaryingSettings(rows)
  return (
    <Card
      title={texts.title}
      help={texts.help}
      legend={<RunMissingButtons position={position} rows={rows} results={results} />}
    >
      <ProgressSummary rows={rows} results={results} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="figures scroll row-table" tabIndex={0} aria-label={texts.label}>
        <HeadedTable
          heads={[
            texts.name,
            texts.state,
            texts.accuracy,
            getSentBytesHeading(rows),
            texts.time,
            ...varyingSettings.map(({ label }) => label),
          ]}
        >
          {rows.map((row, i) => (
            <tr key={row.key}>
              <th scope="row">
                <bdi>{row.label}</bdi>
              </th>
              <ResultCells row={row} results={results} />
              {varyingSettings.map(({ label, values }) => (
                <td key={label} className="setting">
                  {values[i] ?? '–'}
                </td>
              ))}
            </tr>
          ))}
        </HeadedTable>
      </section>
    </Card>
  )
}

function ResultCells({ row, results }: { row: AssignmentRow; results: RowResults }) {
  const result = results.get(row.key)
  return (
    <>
      <td>
        <RowState
          row={row}
          results={results}
          buttonText={texts.run}
          label={texts.runRow(row.label)}
        />
      </td>
      <td>{result ? formatRowScore(result) : '–'}</td>
      <td>{result ? formatBytes(result.sentBytes) : '–'}</td>
      <td>{result ? formatDuration(result.seconds) : '–'}</td>
    </>
  )
}

interface StateProps {
  row: AssignmentRow
  results: RowResults
  /** text of the button that runs the row */
  buttonText: string
  /** the button's label for screen readers, which also names the row */
  label: string
}

/** Whether a row has been run, how far its run is, or a button that runs it. */
export function RowState({ row, results, buttonText, label }: StateProps) {
  const actions = useActions()
  const isRunActive = useLab(({ run }) => isActive(run))
  // While the tabs of the room share the rows, each one announces the index of the row that it
  // trains.
  const trainingTabName = useLab(({ room }) =>
    room.sharedRows ? room.tabs.find((tab) => !tab.self && tab.row === row.index)?.name : undefined,
  )
  const isTrainingHere = useLab(({ run }) => isActive(run) && toRowKey(run.config) === row.key)
  if (results.has(row.key))
    return (
      <span className="tried">
        <CheckIcon size={14} />
        <span className="visually-hidden">{texts.done}</span>
      </span>
    )
  if (isTrainingHere) return <RowProgress steps={row.config.steps} label={row.label} />
  if (trainingTabName) return <span className="dim">{texts.inTab(trainingTabName)}</span>
  return (
    <Button
      size="compact-xs"
      variant="default"
      aria-label={label}
      title={isRunActive ? texts.busy : undefined}
      disabled={isRunActive}
      onClick={() =>
        void runRow(row, actions).catch(logIgnored('run', 'running a row of an assignment'))
      }
    >
      {buttonText}
    </Button>
  )
}

function RowProgress({ steps, label }: { steps: number; label: string }) {
  const { metrics } = useLiveMetrics()
  return <Progress size={6} miw={44} value={(100 * metrics.maxStep) / steps} aria-label={label} />
}

function ProgressSummary({ rows, results }: Omit<Props, 'position'>) {
  const hostName = useLab(({ room }) =>
    room.sharedRows ? undefined : room.tabs.find((tab) => tab.host && !tab.self)?.name,
  )
  const durations = [...results.values()].map(({ seconds }) => seconds)
  const missingCount = rows.length - durations.length
  const meanSeconds = durations.reduce((sum, duration) => sum + duration, 0) / durations.length
  return (
    <p className="dim" role="status">
      {texts.doneCount(rows.length - missingCount, rows.length)}{' '}
      {missingCount > 0 && durations.length > 0 && texts.timeLeft(missingCount * meanSeconds)}{' '}
      {missingCount > 1 && hostName && texts.hostCanShare(hostName)}
    </p>
  )
}

/**
 * Buttons that train all rows without a result, either in this tab or shared among the tabs of the
 * room.
 */
function RunMissingButtons({ position, rows, results }: Props) {
  const { lesson, code } = position
  const actions = useActions()
  const tabCount = useLab(({ room }) => room.tabs.length)
  const canLead = useLab(canLeadLesson)
  const isRunActive = useLab(({ run }) => isActive(run))
  const isQueueRunning = useRowQueue(({ assignmentId }) => assignmentId !== null)
  const missingCount = rows.filter(({ key }) => !results.has(key)).length
  if (missingCount === 0 && !isQueueRunning) return null
  return (
    <Group gap={6}>
      {canLead && missingCount > 1 && !isQueueRunning && (
        <Button
          size="compact-sm"
          variant="light"
          title={texts.shareHint}
          disabled={isRunActive}
          onClick={() => {
            // The room's plan (the state that the host shares with all tabs) is cleared first,
            // because a former host may have left while it was still sharing rows.
            actions.changePlan({ sharedRows: null })
            actions.changePlan({ sharedRows: { id: lesson.id, code } })
          }}
        >
          {texts.share(tabCount)}
        </Button>
      )}
      {/* One button, which keeps the keyboard's focus when a run begins. */}
      <Button
        ref={moveFocusToTableOnUnmount}
        size="compact-sm"
        variant={isQueueRunning ? 'default' : 'filled'}
        leftSection={isQueueRunning ? <SquareIcon size={12} /> : <PlayIcon size={12} />}
        disabled={isRunActive && !isQueueRunning}
        onClick={() => (isQueueRunning ? stopRows(actions) : void runMissingRows(lesson, actions))}
      >
        {isQueueRunning ? texts.stop : texts.runMissing(missingCount, rows.length)}
      </Button>
    </Group>
  )
}

/** The button disappears after the last run. If it has the focus, the table gets it. */
function moveFocusToTableOnUnmount(button: HTMLButtonElement | null) {
  const table = button?.closest('.card')?.querySelector<HTMLElement>('.row-table')
  return () => {
    if (button && document.activeElement === button) table?.focus()
  }
}
