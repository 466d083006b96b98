/*
 * The training card of the screen "Learn from a table". Before a run starts, the tabs agree on the
 * columns and their scales.
 */

import { Button, Group, NativeSelect, Progress } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useState } from 'react'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useActions, useLab } from '../../../../app/api/lab.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { useDataActions } from '../actions.ts'
import { teachTexts } from '../images/texts.ts'
import { RunFacts } from '../run-facts/RunFacts.tsx'
import { TermsFields } from '../terms/TermsFields.tsx'
import { useTableResults } from './learning.ts'
import { useOwnTable } from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.train

/** The button that starts training, its progress, and who takes part. */
export function TrainTables() {
  const actions = useActions()
  const { tabs, match: tableMatch, isAgreeing, isSimulated, notes } = useNextTables()
  const run = useLab((state) => state.run)
  const isLockedByOther = useLab(({ room }) => isLockedByOtherTab(room))
  const hasTable = useOwnTable(({ tabTable }) => tabTable !== null)
  const isTrained = useTableResults(({ trained }) => trained !== null)
  const [model, setModel] = useState<keyof typeof words.models>('')
  // `tableMatch` says which tables can take part (`members`), and their target and feature columns
  // (`selection`).
  const workerCount = tableMatch?.members.length ?? 0
  const isRunning: boolean = isActive(run)
  const { learnFromTables } = useDataActions()
  // If the host refuses the run, the user sees a notice, so the error is ignored here.
  const start = () =>
    void learnFromTables({ model: model || undefined }).catch(logIgnored('run', 'starting a run'))
  const firstRunLabel = workerCount > 1 ? words.together : words.alone
  const startLabel = isTrained ? words.trainAgain : firstRunLabel
  const handleStart = isAgreeing ? undefined : start
  return (
    <section className="card table-training" aria-label={words.title}>
      {/* One button both starts and stops, so that it keeps the keyboard's focus. */}
      <Button
        size="lg"
        fullWidth
        variant={isRunning ? 'default' : 'filled'}
        leftSection={isRunning ? <SquareIcon /> : <PlayIcon />}
        disabled={
          isRunning
            ? isLockedByOther && !run?.simulation
            : isLockedByOther || !tableMatch?.selection
        }
        aria-disabled={isAgreeing}
        onClick={isRunning ? actions.stop : handleStart}
      >
        {isRunning ? teachTexts.stop : startLabel}
      </Button>
      {isRunning && <TrainingProgress />}
      <div role="status">
        {isAgreeing && <p>{words.agreeing}</p>}
        {notes.map((note) => (
          <p key={note} className="dim">
            {note}
          </p>
        ))}
        {isLockedByOther && <p className="dim">{teachTexts.teacherStarts}</p>}
        {tableMatch?.problem && <p className="problem">{tableMatch.problem}</p>}
        {run?.config.dataset === 'own-table' && run.phase === 'failed' && (
          <p className="problem">{run.message}</p>
        )}
      </div>
      <RunFacts dataset="own-table" />
      {!isLockedByOther && (
        <NativeSelect
          label={words.model}
          description={words.modelHelp}
          value={model}
          data={Object.entries(words.models).map(([value, label]) => ({ value, label }))}
          onChange={({ currentTarget }) => setModel(currentTarget.value as typeof model)}
        />
      )}
      {hasTable && <TermsFields kind="table" />}
      <h3>{words.owners}</h3>
      <ul className="rows">
        {tabs.map(({ id, name, outline }) => (
          <Group component="li" key={id || name} justify="space-between" wrap="nowrap">
            <bdi className="cut">{name}</bdi>
            <span className="number dim">
              {words.rows(outline.rows, isSimulated || id === actions.tab.room.selfId)}
            </span>
          </Group>
        ))}
      </ul>
      {workerCount > 0 &&
        tableMatch?.exclusionNotes.map((sentence) => (
          <p key={sentence} className="note warn">
            {sentence}
          </p>
        ))}
      {!hasTable && <p className="dim">{words.watching}</p>}
      {isSimulated && <p className="dim">{words.simulated}</p>}
      {!isSimulated && hasTable && workerCount < 2 && <p className="dim">{words.aloneHint}</p>}
    </section>
  )
}

function TrainingProgress() {
  const run = useLab((state) => state.run)
  const step = useLab(({ metrics }) => metrics.maxStep)
  // Renders again whenever the metrics change.
  useLab((state) => state.metricsVersion)
  if (!run) return null
  const fraction = step / run.config.steps
  const status =
    run.phase === 'preparing' ? teachTexts.preparing : words.training(run.workers.length, fraction)
  return (
    <>
      <Progress size="lg" value={100 * fraction} aria-label={teachTexts.progress} />
      <p>{run.config.dataset === 'own-table' ? status : teachTexts.otherRun}</p>
    </>
  )
}
