import './sweep.css'
import { Button, FileButton, Group, Progress } from '@mantine/core'
import { FileUpIcon, NotebookTextIcon } from 'lucide-react'
import { lazy, Suspense, useMemo, useRef, useState } from 'react'
import type { SweepSummary } from '../../../cluster/index.ts'
import { countedByAll, notebookOfSweep } from '../../../export/index.ts'
import { download, fileNameOf } from '../../base/download.ts'
import { formatDateTime } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Part } from '../../base/widgets/Part.tsx'
import { Page } from '../../base/widgets/page.tsx'
import { FigureButton } from '../../dashboard/past-runs/FigureButton.tsx'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import { useLabCommand } from './CopyCommand.tsx'
import { chartOf, curvesOf, sorted } from './curves.ts'
import { columnsOf, SweepTable } from './SweepTable.tsx'
import { texts } from './texts.ts'
import { useSweepFile } from './use-sweep-file.ts'

const BytesCard = lazy(() => import('./BytesCard.tsx'))

/** The page with the results of a sweep, from its summary.json. */
export function SweepApp() {
  const { opened, problem, open } = useSweepFile()
  const forget = useRef<() => void>(null)
  const choose = (file: File | null) => {
    if (file) void open(file)
    // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
    forget.current?.()
  }
  return (
    <Page title={opened?.summary.name ?? texts.title} subtitle={texts.subtitle} back={texts.back} className="sweep" wide>
      <Group className="sweep-open" gap="8px 14px">
        <FileButton onChange={choose} resetRef={forget} accept=".json">
          {(props) => (
            <Button leftSection={<FileUpIcon size={14} />} {...props}>
              {texts.open}
            </Button>
          )}
        </FileButton>
        {!opened && (
          <p>
            {texts.drop} {texts.stays}
          </p>
        )}
      </Group>
      {problem && (
        <p className="problem" role="alert">
          {problem}
        </p>
      )}
      {opened && (
        <Part name={opened.summary.name} shows={[opened]}>
          <StatusCard summary={opened.summary} writtenMs={opened.writtenMs} />
          <Results summary={opened.summary} />
        </Part>
      )}
    </Page>
  )
}

/** Most lines in a chart. More would be impossible to tell apart. */
const MAX_DRAWN = 12

const percent = (value: number) => `${value.toFixed(1)} %`
const percentTick = (value: number) => `${value} %`

function Results({ summary }: { summary: SweepSummary }) {
  const [order, setOrder] = useState({ column: 'row', descending: false })
  const curves = useMemo(() => curvesOf(summary), [summary])
  const columns = columnsOf(summary.table)
  // Another file may not have the column by which the table was sorted.
  const { sortBy } = columns.find(({ key }) => key === order.column) ?? columns[0]
  const shown = sorted(curves, sortBy, order.descending)
  const drawn = shown.slice(0, MAX_DRAWN)
  const unit = texts.firstRows(drawn.length, shown.length)
  const counted = countedByAll(drawn.map(({ method }) => method))
  return (
    <>
      <SweepTable columns={columns} curves={shown} order={order} onOrder={setOrder} />
      <Group gap={8}>
        <FigureButton name={summary.name} find={() => drawn.map(({ method }) => method)} />
        <NotebookButton summary={summary} />
      </Group>
      <div className="plots">
        <LineChartCard
          title={summary.table.some(({ r2 }) => r2) ? texts.r2Curves : texts.curves}
          unit={unit}
          help={texts.curvesHelp}
          xUnit={`${counted}s`}
          counted={counted}
          {...chartOf(drawn)}
          format={percent}
          formatTick={percentTick}
          fromZero
          empty={texts.empty}
          stale={false}
        />
        <Suspense>
          <BytesCard curves={drawn} unit={unit} />
        </Suspense>
      </div>
    </>
  )
}

function NotebookButton({ summary }: { summary: SweepSummary }) {
  const start = useLabCommand()
  const notebook = useMemo(() => notebookOfSweep(summary, { start }), [summary, start])
  return (
    <Button
      variant="default"
      leftSection={<NotebookTextIcon size={14} />}
      disabled={notebook === null}
      title={notebook === null ? texts.command.unknown : undefined}
      onClick={() => notebook && download(`${fileNameOf(summary.name, Date.now())}.ipynb`, new Blob([notebook]))}
    >
      {texts.notebook}
    </Button>
  )
}

/** The progress of the sweep when its file was written. */
function StatusCard({ summary, writtenMs }: { summary: SweepSummary; writtenMs: number }) {
  const { status, runs, runCount, machines, expectedEnd } = summary
  const failed = runs.filter((run) => run.status === 'failed')
  const done = texts.done(runs.length, runCount, failed.length)
  const facts: [name: string, value: string][] = [[texts.facts.runs, done]]
  if (status === 'unfinished') {
    facts.push([texts.facts.underWay, String(machines.reduce((sum, machine) => sum + machine.runs, 0))])
    facts.push([texts.facts.end, expectedEnd ? formatDateTime(Date.parse(expectedEnd)) : texts.unknown])
    facts.push([
      texts.facts.machines,
      machines.map(({ name, threads, runs }) => `${name}: ${texts.threads(threads, runs)}`).join('; ') || '–',
    ])
  }
  facts.push([texts.facts.written, formatDateTime(writtenMs)])
  return (
    <Card title={texts.status[status]}>
      <Progress size={5} value={(100 * runs.length) / Math.max(1, runCount)} aria-label={done} />
      <div role="status">
        <Group component="dl" gap="4px 28px" mt={8}>
          {facts.map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </Group>
      </div>
      {failed.length > 0 && (
        <details>
          <summary>{texts.failures}</summary>
          <ul>
            {failed.map(({ key, settings, message }) => (
              <li key={key}>
                {Object.entries(settings)
                  .map(([name, value]) => `${name} ${value}`)
                  .join(', ')}
                : {message}
              </li>
            ))}
          </ul>
        </details>
      )}
    </Card>
  )
}
