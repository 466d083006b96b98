import './runs.css'
import { Button, FileButton, Group, Stack, Tooltip } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { Fragment, type ReactNode, useEffect, useRef } from 'react'
import { hasClients } from '../../../engine/index.ts'
import { formatBytes } from '../../base/format.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { forgetsAfterAWeek } from '../../base/storage.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { HeadedTable } from '../../base/widgets/HeadedTable.tsx'
import { Part } from '../../base/widgets/Part.tsx'
import { deleteRun, listRuns, undoDelete, useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { wholeMetrics } from '../../lab/past-runs/replay.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { differingFields } from '../../record/past-runs/difference.ts'
import { comparedMethods, withChosen } from '../../record/past-runs/earlier-runs.ts'
import { figuresOf, type RunFigures, resultText, runTitle } from '../../record/past-runs/kept-run.ts'
import { byLetter } from '../../record/past-runs/looks.ts'
import { RunSample } from '../../record/past-runs/RunSample.tsx'
import { FigureButton } from './FigureButton.tsx'
import { RunRow } from './RunRow.tsx'

interface Opening {
  /** called with a file that may be a run or something else */
  onOpen(file: File): void
}

/** The runs that this browser has stored. They can be replayed, compared, renamed, exported and deleted. */
export function Runs({ onOpen }: Opening) {
  // Other tabs of this browser add their runs to the same list.
  useEffect(() => void listRuns(), [])
  const runs = useKeptRuns((state) => state.runs)
  const refusal = useKeptRuns((state) => state.refusal)
  return (
    <Stack className="runs" gap={10}>
      <Comparison />
      <Card title={pastRunTexts.keptRuns.title} help={pastRunTexts.keptRuns.help} legend={<OpenButtons onOpen={onOpen} />}>
        {refusal && <p className="problem">{pastRunTexts.keptRuns.refused(refusal)}</p>}
        {!refusal && runs && runs.length > 0 && forgetsAfterAWeek() && <p className="dim">{pastRunTexts.keptRuns.forgotten}</p>}
        <Deleted />
        {runs && runs.length > 0 ? (
          <table className="run-table">
            <thead>
              <tr>
                <th scope="col">{pastRunTexts.keptRuns.columns.name}</th>
                <th scope="col">{pastRunTexts.keptRuns.columns.when}</th>
                <th scope="col" className="figure">
                  {pastRunTexts.keptRuns.columns.workers}
                </th>
                <th scope="col" className="figure" title={pastRunTexts.keptRuns.accuracyHint}>
                  {pastRunTexts.keptRuns.columns.accuracy}
                </th>
                <th scope="col" className="figure" title={pastRunTexts.keptRuns.sentHint}>
                  {pastRunTexts.keptRuns.columns.sent}
                </th>
                <th scope="col">
                  <span className="visually-hidden">{pastRunTexts.keptRuns.columns.actions}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {runs.map((run) => (
                <Part
                  key={run.id}
                  name={run.name}
                  way={{ label: pastRunTexts.keptRuns.delete(run.name), go: () => void deleteRun(run) }}
                  wrap={inRow}
                >
                  <RunRow run={run} />
                </Part>
              ))}
            </tbody>
          </table>
        ) : (
          <p className="empty">{runs ? pastRunTexts.keptRuns.empty : pastRunTexts.keptRuns.loading}</p>
        )}
      </Card>
    </Stack>
  )
}

const inRow = (problem: ReactNode) => (
  <tr>
    <td colSpan={6}>{problem}</td>
  </tr>
)

function OpenButtons({ onOpen }: Opening) {
  return (
    <Group className="run-buttons" gap={2}>
      <Button size="compact-xs" variant="subtle" component="a" href="sweep.html" target="_blank">
        {pastRunTexts.keptRuns.sweep}
      </Button>
      <OpenButton onOpen={onOpen} />
    </Group>
  )
}

function OpenButton({ onOpen }: Opening) {
  // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
  const forget = useRef<() => void>(null)
  const open = (file: File | null) => {
    forget.current?.()
    if (file) onOpen(file)
  }
  return (
    <FileButton onChange={open} resetRef={forget} accept=".npz,.jsonl,.gz,.html,.json">
      {(props) => (
        <Tooltip label={pastRunTexts.keptRuns.importHint}>
          <Button size="compact-xs" variant="default" leftSection={<FileUpIcon size={14} />} {...props}>
            {pastRunTexts.keptRuns.import}
          </Button>
        </Tooltip>
      )}
    </FileButton>
  )
}

/** Offers to restore the run that was deleted last. The button takes the focus, because the delete button is gone. */
function Deleted() {
  const deleted = useKeptRuns((state) => state.deleted)
  return (
    <div role="status">
      {deleted && (
        <Group gap={10} py={6}>
          {pastRunTexts.keptRuns.deleted(deleted.run.name)}
          <Button key={deleted.run.id} size="compact-xs" variant="light" autoFocus onClick={() => void undoDelete()}>
            {pastRunTexts.keptRuns.undo}
          </Button>
        </Group>
      )}
    </div>
  )
}

/** The settings in which the run on screen and the compared runs differ, side by side. Draws nothing without a comparison. */
function Comparison() {
  const run = useLab((state) => state.run)
  const earlier = useLab((state) => state.earlier)
  const kept = useKeptRuns((state) => state.runs)
  // The others are at their ends, so a recording is too, whatever moment of it is on screen.
  useLiveMetrics()
  const metrics = useLab(wholeMetrics)
  const others = earlier.filter(({ id }) => id !== run?.id).sort(byLetter)
  if (others.length + (run ? 1 : 0) < 2) return null
  const columns = [
    ...(run ? [{ id: run.id, config: run.config, look: null, figures: figuresOf(metrics) }] : []),
    ...others.map(({ id, config, look, figures }) => ({ id, config, look, figures })),
  ].map((column) => ({ ...column, name: kept?.find(({ id }) => id === column.id)?.name ?? runTitle(column.config) }))
  const fields = differingFields(columns.map(({ config }) => config))
  const ofAll = (value: (figures: RunFigures) => string) => columns.map(({ id, figures }) => <td key={id}>{value(figures)}</td>)
  return (
    <Card
      title={pastRunTexts.keptRuns.comparison}
      help={pastRunTexts.keptRuns.comparisonHelp}
      className="comparison"
      legend={
        <FigureButton
          size="compact-xs"
          name={pastRunTexts.keptRuns.comparison}
          find={() => comparedMethods([...onScreen(run, metrics), ...others])}
        />
      }
    >
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="scroll" tabIndex={0} aria-label={pastRunTexts.keptRuns.comparisonTable}>
        <HeadedTable
          heads={[
            pastRunTexts.keptRuns.field,
            ...columns.map(({ id, name, look }) => (
              <Fragment key={id}>
                {look ? (
                  <RunSample look={look} />
                ) : (
                  <span className="tag">{isActive(run) ? pastRunTexts.keptRuns.soFar : pastRunTexts.keptRuns.screen}</span>
                )}{' '}
                <bdi>{name}</bdi>
              </Fragment>
            )),
          ]}
        >
          {fields.map(({ label, values }) => (
            <tr key={label}>
              <th scope="row">{label}</th>
              {values.map((value, i) => (
                <td key={columns[i].id}>{value ?? '–'}</td>
              ))}
            </tr>
          ))}
          {fields.length === 0 && (
            <tr>
              <td colSpan={columns.length + 1}>{pastRunTexts.keptRuns.same}</td>
            </tr>
          )}
          <tr className="outcome">
            <th scope="row">{pastRunTexts.keptRuns.averaged}</th>
            {columns.map(({ id, config, figures }) => (
              <td key={id}>{resultText(config, figures) ?? '–'}</td>
            ))}
          </tr>
          <tr>
            <th scope="row">{pastRunTexts.keptRuns.sent}</th>
            {ofAll(({ sentBytes }) => formatBytes(sentBytes))}
          </tr>
          {columns.some(({ config }) => hasClients(config)) && (
            <tr>
              <th scope="row">{chartTexts.sentByClients}</th>
              {columns.map(({ id, config, figures: { serverBytes } }) => (
                <td key={id}>{hasClients(config) && serverBytes ? formatBytes(serverBytes) : '–'}</td>
              ))}
            </tr>
          )}
        </HeadedTable>
      </section>
    </Card>
  )
}

/** The run on screen as the others are kept, if it has a curve. */
const onScreen = (run: ShownRun | null, metrics: MetricsStore) => (run && metrics.evaluationCount > 0 ? withChosen([], run, metrics) : [])
