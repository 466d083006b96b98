/*
 * The *main job*, at the top of the start page: it shows the open tabs and their shards, and has
 * one button that trains a model on CIFAR in them.
 */

import { Button, Group } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { isActive } from '../base/state.ts'
import { Choice } from '../base/widgets/Choice.tsx'
import { RecordingButton } from '../dashboard/pull/RecordingButton.tsx'
import { isRaceConfig } from '../lab/run/race.ts'
import { formatRoughDuration, runTexts } from '../lab/run/texts.ts'
import { type DurationEstimate, useDurationEstimate } from '../lab/run/use-estimate.ts'
import { useWarmUp } from '../lab/run/warm-up.ts'
import { useLab } from '../lab/store.ts'
import { describeFinalTestSample } from '../record/data-sizes.ts'
import { Algorithms } from './Algorithms.tsx'
import { DataNotes } from './DataNotes.tsx'
import { DescribedChoice } from './DescribedChoice.tsx'
import { DeviceLine } from './DeviceLine.tsx'
import { findMeasuredRun } from './main-job-runs.ts'
import { PlannedWorkers } from './PlannedWorkers.tsx'
import { mainJobTexts as texts } from './texts.ts'
import { type MainJobState, useMainJob } from './use-main-job.ts'
import './main-job.css'

export function MainJob() {
  const job = useMainJob()
  const { choice, choose } = job
  const isTraining = useLab(({ run }) => isActive(run) && !isRaceConfig(run.config))
  const estimate = useDurationEstimate(job.getConfig('full'), job.isAlone)
  useWarmUp(job.getConfig(choice.length), job.isAlone, typeof estimate.pace === 'object')
  const datasetTitle = choice.dataset === 'shapes10' ? undefined : texts.datasets[choice.dataset]
  const title = texts.title(texts.models[choice.recipe], datasetTitle)
  return (
    <section className="main-job" aria-label={title}>
      <div className="main-job-run">
        <Group gap="0 12px" justify="space-between">
          <h2>{title}</h2>
          <RecordingButton
            label={texts.recording}
            algorithm={choice.algorithm}
            onRun={isTraining ? undefined : () => job.startRecorded(choice.algorithm)}
          />
        </Group>
        <PlannedWorkers job={job} />
        <RunLengthChoice job={job} estimate={estimate} />
        <Button
          className="main-job-start"
          size="lg"
          leftSection={<PlayIcon />}
          disabled={isTraining || job.backboneStatus?.state === 'unavailable'}
          onClick={job.isWaitingForData ? job.cancel : job.start}
        >
          {job.isWaitingForData
            ? texts.waiting
            : texts.train(job.tabs.length, job.getConfig(choice.length).workers)}
        </Button>
        <DeviceLine pace={estimate.pace} />
        <DataNotes job={job} />
      </div>
      <div className="main-job-settings">
        <div className="main-job-task">
          <h3>{texts.dataset}</h3>
          <Choice
            label={texts.dataset}
            options={texts.datasets}
            value={job.wantsCifar ? job.cifarName : null}
            onChange={(dataset) => choose({ dataset })}
          />
          <h3>{texts.model}</h3>
          <Choice
            label={texts.model}
            options={texts.models}
            value={choice.recipe}
            onChange={(recipe) => choose({ recipe })}
          />
        </div>
        <Algorithms job={job} />
      </div>
    </section>
  )
}

/** The short and the full run, each with its time on this device and its measured accuracy. */
function RunLengthChoice({ job, estimate }: { job: MainJobState; estimate: DurationEstimate }) {
  const { pace, estimateSeconds } = estimate
  // `pace` is this device's measured training speed, or a word that says why there is none.
  const isPaceMeasured = typeof pace === 'object'
  const options = (['short', 'full'] as const).map((length) => {
    const config = job.getConfig(length)
    const name = texts.lengths[length]
    const measuredRun = findMeasuredRun({ ...job.choice, length }, config.workers)
    const titleWithoutEstimate = pace === 'measuring' ? texts.timing(name) : name
    const expectation =
      measuredRun &&
      texts.expected(
        measuredRun.accuracy,
        measuredRun.workers === config.workers ? null : measuredRun.workers,
      )
    return {
      value: length,
      title: isPaceMeasured
        ? `${name}: ${formatRoughDuration(estimateSeconds(config, pace))}`
        : titleWithoutEstimate,
      detail: expectation
        ? [expectation, describeFinalTestSample(config)].filter(Boolean).join(', ')
        : texts.unknownAccuracy,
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
