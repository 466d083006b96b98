import { Stack } from '@mantine/core'
import { isActive, type ShownRun, type ShownTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { listDevices } from '../../../../cluster/index.ts'
import type { RunConfig } from '../../../../engine/index.ts'
import { describeRun } from './describe-run.ts'

/** Says what the run on screen is, unless it has failed or is not on this data set. */
export function RunFacts({
  dataset,
  className,
}: {
  dataset: RunConfig['dataset']
  className?: string
}) {
  const run = useLab((state) => state.run)
  const tabs = useLab(({ room }) => room.tabs)
  const isChosenRecording = useLab(({ replay }) => replay?.isAutoOpened === false)
  if (run?.config.dataset !== dataset || run.phase === 'failed') return null
  const devices = listDevices(tabs.filter(({ device }) => device))
  const isUnderWay: boolean = isActive(run)
  const title = isUnderWay || isChosenRecording ? 'This run' : 'Last run'
  return (
    <Stack component="section" gap={4} className={className} aria-label={title}>
      <h3>{title}</h3>
      {describeRun(run.config, listOwners(run, tabs), devices).map((sentence) => (
        <p key={sentence} className="dim">
          {sentence}
        </p>
      ))}
    </Stack>
  )
}

/** The same above the dashboard's form, whose choices the terms may have added to. */
export function RunFactsCard() {
  const dataset = useLab(({ run }) => run?.config.dataset)
  return dataset && <RunFacts dataset={dataset} className="card" />
}

/** Today's terms say nothing about a recorded run. */
function listOwners({ phase, simulation, workers }: ShownRun, tabs: readonly ShownTab[]) {
  if (phase === 'replay') return []
  return tabs.filter((tab) => (simulation ? tab.self : workers.some(({ id }) => id === tab.id)))
}
