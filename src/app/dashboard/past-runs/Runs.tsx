/*
 * The list of the runs that this browser has stored. They can be replayed, compared, renamed,
 * exported and deleted, and files of other runs can be imported.
 */

import { useEffect, useMemo, useState } from 'react'
import { nameByDifferences } from '../../record/past-runs/difference.ts'
import './runs.css'
import { Button, FileButton, Group, Stack, Tooltip } from '@mantine/core'
import { useLiveQuery } from 'dexie-react-hooks'
import { FileUpIcon } from 'lucide-react'
import { type ReactNode, useRef } from 'react'
import { isEmbedded } from '../../base/embedded.ts'
import { isStorageEvictedAfterAWeek } from '../../base/storage.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { SectionBoundary } from '../../base/widgets/SectionBoundary.tsx'
import { useStorageRefusal } from '../../lab/past-runs/open-archive.ts'
import {
  loadNewestRuns,
  moveRunToTrash,
  restoreRun,
  useStoredRuns,
} from '../../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { listRunsWithCheckpoint } from '../../record/database/checkpoints.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { StorageCard } from '../storage/StorageCard.tsx'
import { Trash } from '../storage/Trash.tsx'
import { UnstoredList } from '../storage/UnstoredList.tsx'
import { OtherAddress } from './OtherAddress.tsx'
import { RunRow } from './RunRow.tsx'
import { isRepeatedClick, logFailure } from './run-actions.ts'

/** The number of runs that are listed at first, and added by each click on “more”. */
const PAGE_SIZE = 40

interface OpenFileProps {
  /** called with the chosen file, which may hold a run or something else, such as a model */
  onOpen(file: File): void
}

export default function Runs({ onOpen }: OpenFileProps) {
  const runs = useListedRuns()
  const storageError = useStorageRefusal()
  // The query fails if the browser blocks storage.
  const idsWithCheckpoint = useLiveQuery(() =>
    isEmbedded ? null : listRunsWithCheckpoint().catch(() => null),
  )
  const [deletedId, setDeletedId] = useState<string | null>(null)
  const deleteRun = (id: string) => {
    setDeletedId(id)
    logFailure(moveRunToTrash(id))
  }
  const [listedCount, setListedCount] = useState(PAGE_SIZE)
  const listedRuns = useMemo(() => runs?.slice(0, listedCount) ?? [], [runs, listedCount])
  // For each run, the settings in which it differs from the others, such as "GT-DSUM, Seed 43".
  const distinguishingTexts = useMemo(
    () => nameByDifferences(listedRuns.map(({ config }) => config)),
    [listedRuns],
  )
  return (
    <Stack className="runs" gap={10}>
      <Card
        title={pastRunTexts.storedRuns.title}
        help={pastRunTexts.storedRuns.help}
        legend={<OpenButtons onOpen={onOpen} />}
      >
        {storageError && <p className="problem">{pastRunTexts.storedRuns.refused(storageError)}</p>}
        {!storageError && runs && runs.length > 0 && isStorageEvictedAfterAWeek() && (
          <p className="dim">{pastRunTexts.storedRuns.mayBeEvicted}</p>
        )}
        <UnstoredList />
        <UndoDelete runId={deletedId} />
        {runs && runs.length > 0 ? (
          <table className="run-table">
            <thead>
              <tr>
                <th scope="col">{pastRunTexts.storedRuns.columns.name}</th>
                <th scope="col">{pastRunTexts.storedRuns.columns.when}</th>
                <th scope="col" className="figure">
                  {pastRunTexts.storedRuns.columns.workers}
                </th>
                <th scope="col" className="figure" title={pastRunTexts.storedRuns.accuracyHint}>
                  {pastRunTexts.storedRuns.columns.accuracy}
                </th>
                <th scope="col" className="figure" title={pastRunTexts.storedRuns.sentHint}>
                  {pastRunTexts.storedRuns.columns.sent}
                </th>
                <th scope="col">
                  <span className="visually-hidden">{pastRunTexts.storedRuns.columns.actions}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {listedRuns.map((run, i) => (
                <SectionBoundary
                  key={run.id}
                  name={run.name}
                  recovery={{
                    label: pastRunTexts.storedRuns.delete(run.name),
                    onClick: () => deleteRun(run.id),
                  }}
                  wrapError={wrapInRow}
                >
                  <RunRow
                    run={run}
                    difference={distinguishingTexts[i]}
                    hasCheckpoint={idsWithCheckpoint?.has(run.id) ?? false}
                    onDelete={() => deleteRun(run.id)}
                  />
                </SectionBoundary>
              ))}
            </tbody>
          </table>
        ) : (
          <p className="empty">
            {runs ? pastRunTexts.storedRuns.empty : pastRunTexts.storedRuns.loading}
          </p>
        )}
        {runs && runs.length > listedCount && (
          <Button variant="subtle" onClick={() => setListedCount(listedCount + PAGE_SIZE)}>
            {pastRunTexts.storedRuns.more(runs.length - listedCount)}
          </Button>
        )}
        <Trash />
        <OtherAddress />
      </Card>
      {!isEmbedded && !storageError && <StorageCard />}
    </Stack>
  )
}

/** Returns all runs, or the newest ones while a page that has just opened reads a long list. */
function useListedRuns(): readonly ArchivedRun[] | null {
  const allRuns = useStoredRuns((state) => state.runs)
  const [newestRuns, setNewestRuns] = useState<ArchivedRun[]>([])
  const isReading = allRuns === null
  useEffect(() => {
    if (isReading) logFailure(loadNewestRuns().then(setNewestRuns))
  }, [isReading])
  return allRuns ?? (newestRuns.length > 0 ? newestRuns : null)
}

/** Wraps the error message of a row that has failed to render, so that it fits into the table. */
const wrapInRow = (problem: ReactNode) => (
  <tr>
    <td colSpan={6}>{problem}</td>
  </tr>
)

function OpenButtons({ onOpen }: OpenFileProps) {
  return (
    <Group className="run-buttons" gap={2}>
      <Button size="compact-xs" variant="subtle" component="a" href="sweep.html" target="_blank">
        {pastRunTexts.storedRuns.sweep}
      </Button>
      <OpenButton onOpen={onOpen} />
    </Group>
  )
}

function OpenButton({ onOpen }: OpenFileProps) {
  // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
  const resetInput = useRef<() => void>(null)
  const openFile = (file: File | null) => {
    resetInput.current?.()
    if (file) onOpen(file)
  }
  return (
    <FileButton
      onChange={openFile}
      resetRef={resetInput}
      accept=".npz,.jsonl,.gz,.html,.json,.yaml,.yml,.onnx,.safetensors,.zip"
    >
      {(props) => (
        <Tooltip label={pastRunTexts.storedRuns.importHint}>
          <Button
            size="compact-xs"
            variant="default"
            leftSection={<FileUpIcon size={14} />}
            {...props}
          >
            {pastRunTexts.storedRuns.import}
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
function UndoDelete({ runId }: { runId: string | null }) {
  const deletedRun = useStoredRuns(({ trash }) => trash.find(({ id }) => id === runId))
  return (
    <div role="status">
      {deletedRun && (
        <Group gap={10} py={6}>
          {pastRunTexts.storedRuns.deleted(deletedRun.name)}
          <Button
            key={deletedRun.id}
            size="compact-xs"
            variant="light"
            autoFocus
            onClick={(event) => !isRepeatedClick(event) && logFailure(restoreRun(deletedRun.id))}
          >
            {pastRunTexts.storedRuns.undo}
          </Button>
        </Group>
      )}
    </div>
  )
}
