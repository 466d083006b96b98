import { useEffect, useState } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { formatRoughDuration, useDurationEstimate, useLab } from '../../../../app/api/lab.ts'
import { getSpeedKey, type RunConfig } from '../../../../engine/index.ts'
import { useComparison } from './store.ts'

/**
 * The time that each tab of this device needs for each run to start its threads, load its shard,
 * and draw and store the results.
 */
const OVERHEAD_SECONDS_PER_TAB = 2

interface Props {
  /** the queued runs, of which there is at least one */
  runs: readonly RunConfig[]
  simulated: boolean
  /** the time for the runs of the models that have already been estimated */
  secondsBefore?: number
}

/**
 * Says how long these runs will take. The speed of each model is measured by a hook, so the
 * component handles the runs of the first model, and renders itself again for the rest.
 */
export function QueueTime({ runs, simulated, secondsBefore = 0 }: Props) {
  const { pace, estimateSeconds, hasOtherDevices } = useDurationEstimate(runs[0], simulated)
  const { elapsedSeconds, secondsPerStep } = useCurrentRunPace()
  const otherModelRuns = runs.filter((run) => getSpeedKey(run) !== getSpeedKey(runs[0]))
  const localTabCount = simulated || hasOtherDevices ? 1 : runs[0].workers
  // `pace` is an object once the model's speed has been measured. That cannot happen while a run
  // trains, so until then the estimate uses the speed of the current run.
  const estimateRunSeconds = (run: RunConfig) =>
    (typeof pace === 'object' ? estimateSeconds(run, pace) : run.steps * secondsPerStep) +
    localTabCount * OVERHEAD_SECONDS_PER_TAB
  const seconds = runs
    .filter((run) => !otherModelRuns.includes(run))
    .reduce((sum, run) => sum + estimateRunSeconds(run), secondsBefore)
  if (otherModelRuns.length > 0)
    return <QueueTime runs={otherModelRuns} simulated={simulated} secondsBefore={seconds} />
  return (
    <span className="dim">
      {Number.isNaN(seconds)
        ? 'Estimating the time…'
        : `${formatRoughDuration(seconds - elapsedSeconds)} to go`}
    </span>
  )
}

/**
 * Returns the seconds that the comparison's current run has taken, and its seconds per step, which
 * are NaN before the first step.
 */
function useCurrentRunPace(): { elapsedSeconds: number; secondsPerStep: number } {
  const isRunning = useComparison(({ comparison }) => comparison?.isRunning)
  const elapsedSeconds = useLab(({ run, metrics }) =>
    isRunning && isActive(run) ? Math.ceil(metrics.seconds) : 0,
  )
  const [secondsPerStep, setSecondsPerStep] = useState(Number.NaN)
  useEffect(() => {
    const { seconds, maxStep } = useLab.getState().metrics
    if (elapsedSeconds > 0 && maxStep > 0) setSecondsPerStep(seconds / maxStep)
  }, [elapsedSeconds])
  return { elapsedSeconds, secondsPerStep }
}
