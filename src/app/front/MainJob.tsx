/*
 * What the lab is for, at the top of the start page: the tabs that are here, their shards, and one
 * button that trains in them.
 */

import { Button, Group } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { type ReactNode, useId } from 'react'
import { findAlgorithm } from '../../engine/index.ts'
import { findPaperOfAlgorithm, papers } from '../base/papers.ts'
import { isActive } from '../base/state.ts'
import { Choice } from '../base/widgets/Choice.tsx'
import { RecordingButton } from '../dashboard/pull/RecordingButton.tsx'
import { showPaper } from '../lab/page-actions.ts'
import { isRace } from '../lab/run/race.ts'
import { roughly, runTexts } from '../lab/run/texts.ts'
import { useEstimate } from '../lab/run/use-estimate.ts'
import { useLab } from '../lab/store.ts'
import { DataNotes } from './DataNotes.tsx'
import { findMeasuredRun, type MainJobChoice } from './main-job-runs.ts'
import { PlannedWorkers } from './PlannedWorkers.tsx'
import { mainJobTexts as words } from './texts.ts'
import { type MainJobState, useMainJob } from './use-main-job.ts'
import './main-job.css'

const algorithmOptions = Object.entries(words.algorithms).map(([id, detail]) => ({
  value: id as MainJobChoice['algorithm'],
  title: findAlgorithm(id)?.title ?? id,
  detail,
  link: <PaperLink algorithm={id} />,
}))

/** GT-Muon is in none of the papers, but UMP's section tests gradient tracking. */
function PaperLink({ algorithm }: { algorithm: string }) {
  const paper = findPaperOfAlgorithm(algorithm)
  const label = paper ? words.paper : words.relatedPaper
  const shown = paper ?? 'ump'
  return (
    <button
      type="button"
      className="plain small paper-link"
      aria-label={`${label}: ${papers[shown].name}`}
      onClick={() => showPaper(shown)}
    >
      {label}
    </button>
  )
}

export function MainJob() {
  const job = useMainJob()
  const { choice, choose } = job
  const isTraining = useLab(({ run }) => isActive(run) && !isRace(run.config))
  const runRecorded = () => {
    choose({ recipe: 'cifar10-resnet20', length: 'full' })
    job.start()
  }
  const title = words.title(words.models[choice.recipe], choice.dataset === 'cifar10')
  return (
    <section className="main-job" aria-label={title}>
      <div className="main-job-run">
        <Group gap="0 12px" justify="space-between">
          <h2>{title}</h2>
          <RecordingButton
            label={words.recording}
            algorithm={choice.algorithm}
            onRun={isTraining ? undefined : runRecorded}
          />
        </Group>
        <PlannedWorkers job={job} />
        <Lengths job={job} />
        <Button
          className="main-job-start"
          size="lg"
          leftSection={<PlayIcon />}
          disabled={isTraining || job.backboneStatus?.state === 'unavailable'}
          onClick={job.isWaitingForData ? job.cancel : job.start}
        >
          {job.isWaitingForData
            ? words.waiting
            : words.train(job.tabs.length, job.configAt(choice.length).workers)}
        </Button>
        <DataNotes job={job} />
      </div>
      <div className="main-job-settings">
        <h3>{words.model}</h3>
        <Choice
          label={words.model}
          options={words.models}
          value={choice.recipe}
          onChange={(recipe) => choose({ recipe })}
        />
        <h3>{words.algorithm}</h3>
        <DescribedChoice
          label={words.algorithm}
          options={algorithmOptions}
          value={choice.algorithm}
          onChange={(algorithm) => choose({ algorithm })}
        />
      </div>
    </section>
  )
}

/** The short and the full run, each with its time on this device and its measured accuracy. */
function Lengths({ job }: { job: MainJobState }) {
  const { pace, secondsOf } = useEstimate(job.configAt('full'), job.isAlone)
  const isMeasured = typeof pace === 'object'
  const options = (['short', 'full'] as const).map((length) => {
    const config = job.configAt(length)
    const measured = findMeasuredRun({ ...job.choice, length }, config.workers)
    return {
      value: length,
      title: isMeasured
        ? `${words.lengths[length]}: ${roughly(secondsOf(config, pace))}`
        : words.lengths[length],
      detail:
        measured &&
        words.expected(
          measured.accuracy,
          measured.workers === config.workers ? null : measured.workers,
        ),
    }
  })
  return (
    <div className="main-job-lengths">
      <DescribedChoice
        label={runTexts.length.label}
        options={options}
        value={job.choice.length}
        onChange={(length) => job.choose({ length })}
      />
      <p className="dim small">
        {isMeasured
          ? words.device(pace.speed.isOnGpu)
          : pace === 'measuring' && runTexts.length.measuring}
      </p>
    </div>
  )
}

interface DescribedChoiceProps<Value extends string> {
  label: string
  options: { value: Value; title: string; detail?: string; link?: ReactNode }[]
  value: Value
  onChange(value: Value): void
}

function DescribedChoice<Value extends string>({
  label,
  options,
  value,
  onChange,
}: DescribedChoiceProps<Value>) {
  const name = useId()
  return (
    <div className="described-choice" role="radiogroup" aria-label={label}>
      {options.map((option) => (
        <div key={option.value}>
          <label>
            <input
              type="radio"
              name={name}
              checked={option.value === value}
              onChange={() => onChange(option.value)}
            />
            <strong>{option.title}</strong> <span>{option.detail}</span>
          </label>
          {option.link}
        </div>
      ))}
    </div>
  )
}
