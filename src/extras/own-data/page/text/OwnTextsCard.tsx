/*
 * The card on which users add their own texts for a language model, and see how much text the other
 * tabs have. Text is counted in passages: training sequences of fixed length.
 */

import type { SlotProps } from '../../../../app/api/lab.ts'
import './own-texts.css'
import { ActionIcon, Button, FileButton, Group, Stack, Textarea } from '@mantine/core'
import { FileUpIcon, Trash2Icon, XIcon } from 'lucide-react'
import { useMemo } from 'react'
import { isActive, pageTexts } from '../../../../app/api/base.ts'
import type { ShardView } from '../../../../app/api/dashboard.ts'
import { WorkerName } from '../../../../app/api/dashboard.ts'
import { addToLog, countSimulatedWorkers, useLab } from '../../../../app/api/lab.ts'
import { findOwnRank } from '../../../../app/api/records.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { MIN_EXAMPLES } from '../../../../engine/index.ts'
import { StoredData } from '../stored/StoredData.tsx'
import { TermsFields } from '../terms/TermsFields.tsx'
import {
  addTextFiles,
  countPassages,
  hasTexts,
  removeTextFile,
  removeTexts,
  setTypedText,
  useOwnTexts,
} from './own-texts.ts'
import { ownTextTexts as words } from './texts.ts'

const ACCEPTED_FILE_TYPES = '.txt,.md,.zip,text/plain,text/markdown,application/zip'

/** Adds files, and logs the problems as one message, because only one is on screen at a time. */
export async function addTextFilesAndLog(files: readonly File[]): Promise<void> {
  const problems = await addTextFiles(files)
  if (problems.length > 0) addToLog('warning', problems.join(' '))
}

/** During a run, and in a recording, only the counts are shown. */
export function OwnTextsCard({ shardView }: SlotProps['shards']) {
  const hasRun = useLab(({ run }) => run?.phase === 'replay' || isActive(run))
  return (
    <Card gap={10} title={words.title} help={words.help}>
      {!hasRun && <TextInputs />}
      <PassageCounts run={hasRun ? shardView.run : null} shards={shardView.shards} />
    </Card>
  )
}

function TextInputs() {
  const ownTexts = useOwnTexts()
  const passageCount = useMemo(() => countPassages(ownTexts), [ownTexts])
  const simulatedWorkerCount = useLab(countSimulatedWorkers)
  const minPassages = MIN_EXAMPLES * (simulatedWorkerCount ?? 1)
  return (
    <Stack gap={8}>
      <Textarea
        size="sm"
        aria-label={words.typed}
        placeholder={words.typed}
        rows={5}
        value={ownTexts.typed}
        onChange={(event) => {
          const problem = setTypedText(event.currentTarget.value)
          if (problem) addToLog('warning', problem)
        }}
      />
      {!hasTexts(ownTexts) && <StoredData kind="texts" />}
      {ownTexts.files.length > 0 && (
        <Group component="ul" className="text-files" gap="4px 10px">
          {ownTexts.files.map((file) => (
            <Group component="li" key={file.name} gap={2}>
              <bdi>{file.name}</bdi>
              <ActionIcon
                size="xs"
                variant="subtle"
                color="gray"
                aria-label={words.removeFile(file.name)}
                onClick={() => removeTextFile(file)}
              >
                <XIcon size={12} />
              </ActionIcon>
            </Group>
          ))}
        </Group>
      )}
      <Group gap="6px 10px">
        <FileButton
          multiple
          accept={ACCEPTED_FILE_TYPES}
          onChange={addTextFilesAndLog}
          inputProps={{ 'aria-label': words.filesLabel }}
        >
          {(props) => (
            <Button {...props} variant="light" leftSection={<FileUpIcon />}>
              {words.files}
            </Button>
          )}
        </FileButton>
        {hasTexts(ownTexts) && (
          <Button variant="subtle" color="gray" leftSection={<Trash2Icon />} onClick={removeTexts}>
            {words.remove}
          </Button>
        )}
        <span className="dim">{words.dropHint}</span>
      </Group>
      <p role="status">
        <strong>{words.passageCount(passageCount)}</strong>{' '}
        {passageCount < minPassages && words.needed(minPassages)}{' '}
        {simulatedWorkerCount !== null
          ? words.shared(simulatedWorkerCount)
          : passageCount < minPassages && words.onlyWatching}
      </p>
      <p className="dim">{words.private}</p>
      <TermsFields kind="passages" />
    </Stack>
  )
}

/** The number of passages of each tab, or of each worker of the run on screen. */
function PassageCounts({ run, shards }: Pick<ShardView, 'run' | 'shards'>) {
  const tabs = useLab(({ room }) => room.tabs)
  const isSimulated = useLab((state) => state.simulated)
  const ownRank = useLab(findOwnRank)
  const counts = run
    ? (shards ?? []).map((shard, rank) => ({
        rank,
        self: rank === ownRank,
        name: run.workers[rank]?.name ?? pageTexts.worker(rank),
        count: shard.reduce((sum, count) => sum + count, 0),
      }))
    : tabs.map(({ place, name, self, passages }) => ({
        rank: place,
        self,
        name,
        count: passages ?? 0,
      }))
  if (counts.length < 2 || (!run && isSimulated)) return null
  const maxCount = Math.max(1, ...counts.map(({ count }) => count))
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="text-people scroll" tabIndex={0} aria-label={words.countsLabel}>
      <ul>
        {counts.map(({ rank, self, name, count }) => (
          <li key={rank}>
            <WorkerName rank={rank} name={name} isSelf={self} />
            <span
              className="bar"
              style={{ width: `${(100 * count) / maxCount}%` }}
              aria-hidden="true"
            />
            <span className="number dim">{words.count(count)}</span>
          </li>
        ))}
      </ul>
    </section>
  )
}
