import { Button, Group, Progress } from '@mantine/core'
import { CheckIcon, PlayIcon, SquareIcon } from 'lucide-react'
import { formatBytes, formatDuration, isActive } from '../../../app/api/base.ts'
import { useActions, useLab, useLiveMetrics } from '../../../app/api/lab.ts'
import type { LessonPosition } from '../../../app/api/lessons.ts'
import { mayLead } from '../../../app/api/lessons.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { Card } from '../../../app/api/widgets.ts'
import { logIgnored } from '../../../engine/index.ts'
import { outcomeOf, type Results } from './results.ts'
import { keyOf, type Row, sentIn, settingsAmong } from './rows.ts'
import { runMissingRows, runRow, stopRows, useRowsUnderWay } from './run-rows.ts'
import { handInTexts } from './texts.ts'

const { table: words } = handInTexts

interface Props {
  place: LessonPosition
  rows: readonly Row[]
  results: Results
}

/**
 * All runs of an assignment: the settings in which they differ, and what each has reached. Those
 * that are missing can be run from here.
 */
export function RowTable({ place, rows, results }: Props) {
  const settings = settingsAmong(rows)
  return (
    <Card
      title={words.title}
      help={words.help}
      legend={<RunMissing place={place} rows={rows} results={results} />}
    >
      <Done rows={rows} results={results} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="figures scroll row-table" tabIndex={0} aria-label={words.label}>
        <HeadedTable
          heads={[
            words.name,
            words.state,
            words.accuracy,
            sentIn(rows),
            words.time,
            ...settings.map(({ label }) => label),
          ]}
        >
          {rows.map((row, i) => (
            <tr key={row.key}>
              <th scope="row">
                <bdi>{row.label}</bdi>
              </th>
              <Outcome row={row} results={results} />
              {settings.map(({ label, values }) => (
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

function Outcome({ row, results }: { row: Row; results: Results }) {
  const result = results.get(row.key)
  return (
    <>
      <td>
        <RowState row={row} results={results} button={words.run} label={words.runRow(row.label)} />
      </td>
      <td>{result ? outcomeOf(result) : '–'}</td>
      <td>{result ? formatBytes(result.sentBytes) : '–'}</td>
      <td>{result ? formatDuration(result.seconds) : '–'}</td>
    </>
  )
}

interface StateProps {
  row: Row
  results: Results
  /** text of the button that runs the row */
  button: string
  /** the same for screen readers, who need to hear which row */
  label: string
}

/** Whether a row has been run, how far its run is, or a button that runs it. */
export function RowState({ row, results, button, label }: StateProps) {
  const actions = useActions()
  const active = useLab(({ run }) => isActive(run))
  const other = useLab(({ room }) =>
    room.sharedRows ? room.tabs.find((tab) => !tab.self && tab.row === row.index)?.name : undefined,
  )
  const isHere = useLab(({ run }) => isActive(run) && keyOf(run.config) === row.key)
  if (results.has(row.key))
    return (
      <span className="tried">
        <CheckIcon size={14} />
        <span className="visually-hidden">{words.done}</span>
      </span>
    )
  if (isHere) return <RowProgress steps={row.config.steps} label={row.label} />
  if (other) return <span className="dim">{words.inTab(other)}</span>
  return (
    <Button
      size="compact-xs"
      variant="default"
      aria-label={label}
      title={active ? words.busy : undefined}
      disabled={active}
      onClick={() =>
        void runRow(row, actions).catch(logIgnored('run', 'running a row of an assignment'))
      }
    >
      {button}
    </Button>
  )
}

function RowProgress({ steps, label }: { steps: number; label: string }) {
  const { metrics } = useLiveMetrics()
  return <Progress size={6} miw={44} value={(100 * metrics.maxStep) / steps} aria-label={label} />
}

function Done({ rows, results }: Omit<Props, 'place'>) {
  const host = useLab(({ room }) =>
    room.sharedRows ? undefined : room.tabs.find((tab) => tab.host && !tab.self)?.name,
  )
  const times = [...results.values()].map(({ seconds }) => seconds)
  const missing = rows.length - times.length
  const seconds = times.reduce((sum, one) => sum + one, 0) / times.length
  return (
    <p className="dim" role="status">
      {words.ofAll(rows.length - missing, rows.length)}{' '}
      {missing > 0 && times.length > 0 && words.left(missing * seconds)}{' '}
      {missing > 1 && host && words.hostShares(host)}
    </p>
  )
}

/** Runs all rows that have no result, one after the other. */
function RunMissing({ place, rows, results }: Props) {
  const { lesson, code } = place
  const actions = useActions()
  const tabs = useLab(({ room }) => room.tabs.length)
  const leads = useLab(mayLead)
  const active = useLab(({ run }) => isActive(run))
  const isUnderWay = useRowsUnderWay(({ of }) => of !== null)
  const missing = rows.filter(({ key }) => !results.has(key)).length
  if (missing === 0 && !isUnderWay) return null
  return (
    <Group gap={6}>
      {leads && missing > 1 && !isUnderWay && (
        <Button
          size="compact-sm"
          variant="light"
          title={words.shareHint}
          disabled={active}
          onClick={() => {
            // A former host may have left before the end.
            actions.changePlan({ sharedRows: null })
            actions.changePlan({ sharedRows: { id: lesson.id, code } })
          }}
        >
          {words.share(tabs)}
        </Button>
      )}
      {/* One button, which keeps the keyboard's focus when a run begins. */}
      <Button
        ref={passFocusOn}
        size="compact-sm"
        variant={isUnderWay ? 'default' : 'filled'}
        leftSection={isUnderWay ? <SquareIcon size={12} /> : <PlayIcon size={12} />}
        disabled={active && !isUnderWay}
        onClick={() => (isUnderWay ? stopRows(actions) : void runMissingRows(lesson, actions))}
      >
        {isUnderWay ? words.stop : words.runMissing(missing, rows.length)}
      </Button>
    </Group>
  )
}

/** After the last run the button goes. If it has the focus, the table gets it. */
function passFocusOn(button: HTMLButtonElement | null) {
  const table = button?.closest('.card')?.querySelector<HTMLElement>('.row-table')
  return () => {
    if (button && document.activeElement === button) table?.focus()
  }
}
