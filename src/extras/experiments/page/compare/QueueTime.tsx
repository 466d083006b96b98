import { useEffect, useState } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { formatRoughDuration, useDurationEstimate, useLab } from '../../../../app/api/lab.ts'
import { getSpeedKey, type RunConfig } from '../../../../engine/index.ts'
import { useComparison } from './store.ts'

/**
 * What each tab of this device needs to start its threads, load its shard, and draw and store the
 * results.
 */
const BETWEEN_RUNS_SECONDS = 2

interface Props {
  /** at least one */
  runs: readonly RunConfig[]
  simulated: boolean
  secondsBefore?: number
}

/**
 * Says how long these runs will take. The speed of each model is measured by a hook, so the
 * component handles the runs of the first model, and renders itself again for the rest.
 */
export function QueueTime({ runs, simulated, secondsBefore = 0 }: Props) {
  const { pace, estimateSeconds, hasOtherDevices } = useDurationEstimate(runs[0], simulated)
  const { spent, perStep } = useCurrentRunPace()
  const otherModelRuns = runs.filter((run) => getSpeedKey(run) !== getSpeedKey(runs[0]))
  const tabs = simulated || hasOtherDevices ? 1 : runs[0].workers
  // No speed is measured while a run trains, so a queue that was started at once uses the pace of
  // that run.
  const estimateRunSeconds = (run: RunConfig) =>
    (typeof pace === 'object' ? estimateSeconds(run, pace) : run.steps * perStep) +
    tabs * BETWEEN_RUNS_SECONDS
  const seconds = runs
    .filter((run) => !otherModelRuns.includes(run))
    .reduce((sum, run) => sum + estimateRunSeconds(run), secondsBefore)
  if (otherModelRuns.length > 0)
    return <QueueTime runs={otherModelRuns} simulated={simulated} secondsBefore={seconds} />
  return (
    <span className="dim">
      {Number.isNaN(seconds)
        ? 'Estimating the time…'
        : `${formatRoughDuration(seconds - spent)} to go`}
    </span>
  )
}

/**
 * Returns the seconds that the queue's current run has taken, and the seconds per step: NaN before
 * the first.
 */
function useCurrentRunPace(): { spent: number; perStep: number } {
  const isRunning = useComparison(({ comparison }) => comparison?.isRunning)
  const spent = useLab(({ run, metrics }) =>
    isRunning && isActive(run) ? Math.ceil(metrics.seconds) : 0,
  )
  const [perStep, setPerStep] = useState(Number.NaN)
  useEffect(() => {
    const { seconds, maxStep } = useLab.getState().metrics
    if (spent > 0 && maxStep > 0) setPerStep(seconds / maxStep)
  }, [spent])
  return { spent, perStep }
}
