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
 * Says how long these runs will take. Each model needs a measurement, and so a component, of its
 * own.
 */
export function QueueTime({ runs, simulated, secondsBefore = 0 }: Props) {
  const {
    pace,
    estimateSeconds: secondsOf,
    hasOtherDevices,
  } = useDurationEstimate(runs[0], simulated)
  const { spent, perStep } = useRunUnderWay()
  const others = runs.filter((run) => getSpeedKey(run) !== getSpeedKey(runs[0]))
  const tabs = simulated || hasOtherDevices ? 1 : runs[0].workers
  // Nothing is measured beside a run, so a queue that was started at once has only its own pace.
  const timeOf = (run: RunConfig) =>
    (typeof pace === 'object' ? secondsOf(run, pace) : run.steps * perStep) +
    tabs * BETWEEN_RUNS_SECONDS
  const seconds = runs
    .filter((run) => !others.includes(run))
    .reduce((sum, run) => sum + timeOf(run), secondsBefore)
  if (others.length > 0)
    return <QueueTime runs={others} simulated={simulated} secondsBefore={seconds} />
  return (
    <span className="dim">
      {Number.isNaN(seconds)
        ? 'Estimating the time…'
        : `${formatRoughDuration(seconds - spent)} to go`}
    </span>
  )
}

/** The seconds of the queue's current run, and of its latest steps: NaN before the first. */
function useRunUnderWay(): { spent: number; perStep: number } {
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
