import { Button, Checkbox, Group, NativeSelect, Progress } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useState } from 'react'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useActions, useLab } from '../../../../app/api/lab.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { useDataActions } from '../actions.ts'
import { teachTexts } from '../images/texts.ts'
import { useLearned } from './learning.ts'
import { useOwnTable } from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.train

/** The button that starts training, its progress, and who takes part. */
export function TrainTables() {
  const actions = useActions()
  const { tabs, match: fit, isAgreeing, isSimulated, isMasked, notes } = useNextTables()
  const run = useLab((state) => state.run)
  const steered = useLab(({ room }) => isLockedByOtherTab(room))
  const hasTable = useOwnTable(({ brought }) => brought !== null)
  const isTrained = useLearned(({ trained }) => trained !== null)
  const [model, setModel] = useState<keyof typeof words.models>('')
  const [isPrivate, setPrivate] = useState(false)
  const workers = fit?.members.length ?? 0
  const active: boolean = isActive(run)
  // A refusal appears as a notice.
  const { learnFromTables } = useDataActions()
  const start = () =>
    void learnFromTables({ model: model || undefined, isPrivate }).catch(
      logIgnored('run', 'starting a run'),
    )
  const hiding = isSimulated
    ? words.simulated
    : isMasked
      ? words.masked
      : workers === 2
        ? words.twoTables
        : workers > 2
          ? words.noMasks
          : hasTable && words.lonely
  return (
    <section className="card table-training" aria-label={words.title}>
      {/* One button for all of it, so that it keeps the keyboard's focus. */}
      <Button
        size="lg"
        fullWidth
        variant={active ? 'default' : 'filled'}
        leftSection={active ? <SquareIcon /> : <PlayIcon />}
        disabled={active ? steered && !run?.simulation : steered || !fit?.wanted}
        aria-disabled={isAgreeing}
        onClick={active ? actions.stop : isAgreeing ? undefined : start}
      >
        {active
          ? teachTexts.stop
          : isTrained
            ? words.again
            : workers > 1
              ? words.together
              : words.alone}
      </Button>
      {active && <TrainingProgress />}
      <div role="status">
        {isAgreeing && <p>{words.agreeing}</p>}
        {notes.map((note) => (
          <p key={note} className="dim">
            {note}
          </p>
        ))}
        {steered && <p className="dim">{teachTexts.steered}</p>}
        {fit?.problem && <p className="problem">{fit.problem}</p>}
        {run?.config.dataset === 'own-table' && run.phase === 'failed' && (
          <p className="problem">{run.message}</p>
        )}
      </div>
      {!steered && (
        <>
          <NativeSelect
            label={words.model}
            description={words.modelHelp}
            value={model}
            data={Object.entries(words.models).map(([value, label]) => ({ value, label }))}
            onChange={({ currentTarget }) => setModel(currentTarget.value as typeof model)}
          />
          <Checkbox
            label={words.private}
            description={words.privateHelp}
            checked={isPrivate}
            onChange={({ currentTarget }) => setPrivate(currentTarget.checked)}
          />
        </>
      )}
      <h3>{words.owners}</h3>
      <ul className="rows">
        {tabs.map(({ id, name, outline }) => (
          <Group component="li" key={id || name} justify="space-between" wrap="nowrap">
            <bdi className="cut">{name}</bdi>
            <span className="number dim">{words.rows(outline.rows)}</span>
          </Group>
        ))}
      </ul>
      {workers > 0 &&
        fit?.exclusionNotes.map((sentence) => (
          <p key={sentence} className="note warn">
            {sentence}
          </p>
        ))}
      {!hasTable && <p className="dim">{words.watching}</p>}
      {hiding && <p className="dim">{hiding}</p>}
    </section>
  )
}

function TrainingProgress() {
  const run = useLab((state) => state.run)
  const step = useLab(({ metrics }) => metrics.maxStep)
  useLab((state) => state.metricsVersion)
  if (!run) return null
  const done = step / run.config.steps
  return (
    <>
      <Progress size="lg" value={100 * done} aria-label={teachTexts.progress} />
      <p>
        {run.config.dataset !== 'own-table'
          ? teachTexts.otherRun
          : run.phase === 'preparing'
            ? teachTexts.preparing
            : words.training(run.workers.length, done)}
      </p>
    </>
  )
}
