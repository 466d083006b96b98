import { buildRunFileName, downloadFile, formatDateTime } from '../../../../app/api/base.ts'
import { Page } from '../../../../app/api/side-page.ts'
import { Card, SectionBoundary } from '../../../../app/api/widgets.ts'
import { buildSweepNotebook } from '../../figures/notebook.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { describeVariedSettings } from '../../sweep/table.ts'
import { useLabCommand } from '../results/CopyCommand.tsx'
import { buildSweepCurves } from '../results/curves.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { resultTexts } from '../results/texts.ts'
import { texts } from './texts.ts'
import { useSweepFile } from './use-sweep-file.ts'
import './sweep.css'
import { Button, FileButton, Group, Progress } from '@mantine/core'
import { FileUpIcon, NotebookTextIcon } from 'lucide-react'
import { useMemo, useRef } from 'react'

/** The page with the results of a sweep, from its summary.json. */
export function SweepApp() {
  const { opened: sweepFile, problem, open } = useSweepFile()
  const curves = useMemo(() => (sweepFile ? buildSweepCurves(sweepFile.summary) : []), [sweepFile])
  const resetInput = useRef<() => void>(null)
  const openChosenFile = (file: File | null) => {
    if (file) void open(file)
    // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
    resetInput.current?.()
  }
  return (
    <Page
      title={sweepFile?.summary.name ?? texts.title}
      subtitle={texts.subtitle}
      className="sweep"
      wide
    >
      <Group className="sweep-open" gap="8px 14px">
        <FileButton onChange={openChosenFile} resetRef={resetInput} accept=".json">
          {(props) => (
            <Button leftSection={<FileUpIcon size={14} />} {...props}>
              {texts.open}
            </Button>
          )}
        </FileButton>
        {sweepFile && <NotebookButton summary={sweepFile.summary} />}
        {!sweepFile && (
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
      {sweepFile && (
        <SectionBoundary name={sweepFile.summary.name} resetKeys={[sweepFile]}>
          <StatusCard summary={sweepFile.summary} writtenMs={sweepFile.writtenMs} />
          <SweepResults name={sweepFile.summary.name} curves={curves} hasTools />
        </SectionBoundary>
      )}
    </Page>
  )
}

function NotebookButton({ summary }: { summary: SweepSummary }) {
  const labCommand = useLabCommand()
  const notebook = useMemo(
    () => buildSweepNotebook(summary, { start: labCommand }),
    [summary, labCommand],
  )
  return (
    <Button
      variant="default"
      leftSection={<NotebookTextIcon size={14} />}
      disabled={notebook === null}
      title={notebook === null ? resultTexts.command.unknown : undefined}
      onClick={() =>
        notebook &&
        downloadFile(`${buildRunFileName(summary.name, Date.now())}.ipynb`, new Blob([notebook]))
      }
    >
      {texts.notebook}
    </Button>
  )
}

/** The progress of the sweep when its file was written. */
function StatusCard({
  summary,
  writtenMs: writtenAtMs,
}: {
  summary: SweepSummary
  writtenMs: number
}) {
  const { status, runs, runCount, machines, expectedEnd } = summary
  const failedRuns = runs.filter((run) => run.status === 'failed')
  const progressText = texts.done(runs.length, runCount, failedRuns.length)
  const facts: [name: string, value: string][] = [[texts.facts.runs, progressText]]
  if (status === 'unfinished') {
    facts.push([
      texts.facts.underWay,
      String(machines.reduce((sum, machine) => sum + machine.runs, 0)),
    ])
    facts.push([
      texts.facts.end,
      expectedEnd ? formatDateTime(Date.parse(expectedEnd)) : texts.unknown,
    ])
    facts.push([
      texts.facts.machines,
      machines
        .map(({ name, threads, runs }) => `${name}: ${texts.threads(threads, runs)}`)
        .join('; ') || '–',
    ])
  }
  const variedSettings = describeVariedSettings(summary.table)
  if (variedSettings) facts.push([texts.facts.varied, variedSettings])
  facts.push([texts.facts.written, formatDateTime(writtenAtMs)])
  return (
    <Card title={texts.status[status]}>
      <Progress
        size={5}
        value={(100 * runs.length) / Math.max(1, runCount)}
        aria-label={progressText}
      />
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
      {failedRuns.length > 0 && (
        <details>
          <summary>{texts.failures}</summary>
          <ul>
            {failedRuns.map(({ key, settings, message }) => (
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
