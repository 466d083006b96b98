import { useMemo, useState } from 'react'
import { namesAmong } from '../../record/past-runs/difference.ts'
import './runs.css'
import { Button, FileButton, Group, Stack, Tooltip } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { type ReactNode, useEffect, useRef } from 'react'
import { forgetsAfterAWeek } from '../../base/storage.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Part } from '../../base/widgets/Part.tsx'
import {
  deleteRun,
  refreshStoredRuns,
  undoDelete,
  useKeptRuns,
} from '../../lab/past-runs/kept-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { OtherAddress } from './OtherAddress.tsx'
import { RunRow } from './RunRow.tsx'

/** Runs that are listed at a time. */
const PAGE = 40

interface Opening {
  /** called with a file that may be a run or something else */
  onOpen(file: File): void
}

/**
 * The runs that this browser has stored. They can be replayed, compared, renamed, exported and
 * deleted.
 */
export function Runs({ onOpen }: Opening) {
  // Other tabs of this browser add their runs to the same list.
  useEffect(() => void refreshStoredRuns(), [])
  const runs = useKeptRuns((state) => state.runs)
  const refusal = useKeptRuns((state) => state.refusal)
  const [count, setCount] = useState(PAGE)
  const listed = useMemo(() => runs?.slice(0, count) ?? [], [runs, count])
  const differences = useMemo(() => namesAmong(listed.map(({ config }) => config)), [listed])
  return (
    <Stack className="runs" gap={10}>
      <Card
        title={pastRunTexts.keptRuns.title}
        help={pastRunTexts.keptRuns.help}
        legend={<OpenButtons onOpen={onOpen} />}
      >
        {refusal && <p className="problem">{pastRunTexts.keptRuns.refused(refusal)}</p>}
        {!refusal && runs && runs.length > 0 && forgetsAfterAWeek() && (
          <p className="dim">{pastRunTexts.keptRuns.forgotten}</p>
        )}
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
              {listed.map((run, i) => (
                <Part
                  key={run.id}
                  name={run.name}
                  way={{
                    label: pastRunTexts.keptRuns.delete(run.name),
                    go: () => void deleteRun(run),
                  }}
                  wrap={inRow}
                >
                  <RunRow run={run} difference={differences[i]} />
                </Part>
              ))}
            </tbody>
          </table>
        ) : (
          <p className="empty">
            {runs ? pastRunTexts.keptRuns.empty : pastRunTexts.keptRuns.loading}
          </p>
        )}
        {runs && runs.length > count && (
          <Button variant="subtle" onClick={() => setCount(count + PAGE)}>
            {pastRunTexts.keptRuns.more(runs.length - count)}
          </Button>
        )}
        <OtherAddress />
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
    <FileButton
      onChange={open}
      resetRef={forget}
      accept=".npz,.jsonl,.gz,.html,.json,.yaml,.yml,.onnx"
    >
      {(props) => (
        <Tooltip label={pastRunTexts.keptRuns.importHint}>
          <Button
            size="compact-xs"
            variant="default"
            leftSection={<FileUpIcon size={14} />}
            {...props}
          >
            {pastRunTexts.keptRuns.import}
          </Button>
        </Tooltip>
      )}
    </FileButton>
  )
}

/**
 * Offers to restore the run that was deleted last. The button takes the focus, because the delete
 * button is gone.
 */
function Deleted() {
  const deleted = useKeptRuns((state) => state.deleted)
  return (
    <div role="status">
      {deleted && (
        <Group gap={10} py={6}>
          {pastRunTexts.keptRuns.deleted(deleted.run.name)}
          <Button
            key={deleted.run.id}
            size="compact-xs"
            variant="light"
            autoFocus
            onClick={() => void undoDelete()}
          >
            {pastRunTexts.keptRuns.undo}
          </Button>
        </Group>
      )}
    </div>
  )
}
