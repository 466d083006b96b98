/*
 * What the lab is for, at the top of the start page: the tabs that are here, their shards, and one
 * button that trains in them.
 */

import { Button, Group } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { isActive } from '../base/state.ts'
import { Choice } from '../base/widgets/Choice.tsx'
import { RecordingButton } from '../dashboard/pull/RecordingButton.tsx'
import { isRace } from '../lab/run/race.ts'
import { roughly, runTexts } from '../lab/run/texts.ts'
import { type Estimate, useEstimate } from '../lab/run/use-estimate.ts'
import { useLab } from '../lab/store.ts'
import { Algorithms } from './Algorithms.tsx'
import { DataNotes } from './DataNotes.tsx'
import { DescribedChoice } from './DescribedChoice.tsx'
import { DeviceLine } from './DeviceLine.tsx'
import { findMeasuredRun } from './main-job-runs.ts'
import { PlannedWorkers } from './PlannedWorkers.tsx'
import { mainJobTexts as words } from './texts.ts'
import { type MainJobState, useMainJob } from './use-main-job.ts'
import './main-job.css'

export function MainJob() {
  const job = useMainJob()
  const { choice, choose } = job
  const isTraining = useLab(({ run }) => isActive(run) && !isRace(run.config))
  const estimate = useEstimate(job.configAt('full'), job.isAlone)
  const title = words.title(words.models[choice.recipe], choice.dataset === 'cifar10')
  return (
    <section className="main-job" aria-label={title}>
      <div className="main-job-run">
        <Group gap="0 12px" justify="space-between">
          <h2>{title}</h2>
          <RecordingButton
            label={words.recording}
            algorithm={choice.algorithm}
            onRun={isTraining ? undefined : () => job.startRecorded(choice.algorithm)}
          />
        </Group>
        <PlannedWorkers job={job} />
        <Lengths job={job} estimate={estimate} />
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
        <DeviceLine pace={estimate.pace} />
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
        <Algorithms job={job} />
      </div>
    </section>
  )
}

/** The short and the full run, each with its time on this device and its measured accuracy. */
function Lengths({ job, estimate }: { job: MainJobState; estimate: Estimate }) {
  const { pace, secondsOf } = estimate
  const options = (['short', 'full'] as const).map((length) => {
    const config = job.configAt(length)
    const name = words.lengths[length]
    const measured = findMeasuredRun({ ...job.choice, length }, config.workers)
    const untimed = pace === 'measuring' ? words.timing(name) : name
    return {
      value: length,
      title: typeof pace === 'object' ? `${name}: ${roughly(secondsOf(config, pace))}` : untimed,
      detail: measured
        ? words.expected(
            measured.accuracy,
            measured.workers === config.workers ? null : measured.workers,
          )
        : words.unknownAccuracy,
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
    </div>
  )
}
