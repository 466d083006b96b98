/*
 * The queue that trains the missing runs of this tab's comparison, one after the other. They are
 * ordinary runs, which the page shows and stores. They train either with simulated workers or in
 * the tabs of the room (the group of connected tabs).
 */

import { isActive, takeLock } from '../../../../app/api/base.ts'
import type { LabActions } from '../../../../app/api/lab.ts'
import {
  addToLog,
  canSimulate,
  compareOnlyRuns,
  fillForm,
  type LabState,
  listInterruptedRuns,
  loadStoredRuns,
  showView,
  useLab,
  waitForState,
  waitUntilRunsStored,
} from '../../../../app/api/lab.ts'
import { hasDiverged, listFreeTabs } from '../../../../app/api/records.ts'
import { RunRefused } from '../../../../cluster/index.ts'
import { getErrorMessage, logIgnored, sleep } from '../../../../engine/index.ts'
import { restoreOpenedModel } from '../../../models/page/imported-model.ts'
import type { PlannedRun, SweepPlan } from '../../sweep/plan-types.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import { listNeededRuns, listPossibleRuns } from '../../sweep/tuning.ts'
import { countPlanTabs, planComparison } from './definition.ts'
import { findStoredRecords, isSimulatedIn } from './results.ts'
import { setComparison, useComparison } from './store.ts'
import { comparisonTexts } from './texts.ts'

type RunActions = Pick<LabActions, 'start' | 'stop' | 'continueRun'>

/** The last metrics of other tabs arrive after their run has ended. */
const LATE_METRICS_MS = 10_000

let activeQueue: AbortController | null = null

/** Ends the queue, and the run that it has begun. What has finished stays. */
export function cancelComparison(): void {
  activeQueue?.abort()
  activeQueue = null
  const { comparison } = useComparison.getState()
  if (comparison) setComparison({ ...comparison, isRunning: false })
}

/**
 * Trains the comparison's missing runs. It ends early when somebody stops a run, or when one fails
 * without having diverged, since the others would fail too.
 */
export async function runComparison(
  actions: RunActions,
  { afterReload = false } = {},
): Promise<void> {
  const { comparison } = useComparison.getState()
  if (!comparison || activeQueue) return
  const thisQueue = new AbortController()
  activeQueue = thisQueue
  const { draft: formSettings, simulated } = useLab.getState()
  setComparison({ ...comparison, isRunning: true })
  // A duplicated tab inherits this tab's session storage. The lock keeps it from training the same
  // runs at the same time.
  const releaseLock = await takeLock(
    `tabswarm-comparison ${comparison.simulated} ${comparison.text}`,
  )
  try {
    if (!releaseLock) return addToLog('warning', comparisonTexts.runningInOtherTab)
    await restoreOpenedModel()
    const { plan } = planComparison(comparison.text)
    if (plan && afterReload && !comparison.simulated)
      await stopInterruptedRun(plan, actions, thisQueue.signal)
    if (plan) await trainMissingRuns(plan, comparison.simulated, actions, thisQueue.signal)
  } catch (error) {
    // If the run was refused, the reason is in the log already.
    if (!(error instanceof RunRefused)) addToLog('error', getErrorMessage(error))
  } finally {
    releaseLock?.()
    if (activeQueue === thisQueue) cancelComparison()
    // The runs have overwritten the settings in the form, so the user's are restored.
    if (!activeQueue) fillForm({ draft: formSettings, simulated })
  }
}

async function trainMissingRuns(
  plan: SweepPlan,
  simulated: boolean,
  actions: RunActions,
  signal: AbortSignal,
): Promise<void> {
  const attemptedKeys = new Set<string>()
  for (;;) {
    await waitUntilRunsStored()
    const records = await findStoredRecords(plan, simulated, await loadStoredRuns())
    if (!useLab.getState().lesson)
      await compareOnlyRuns([...records.values()].map(({ run }) => run))
    const missingRuns = listNeededRuns(plan, records).filter(({ key }) => !records.has(key))
    // A run's `turn` is its place in the order in which the plan wants its runs trained.
    const [nextRun] = missingRuns
      .filter(({ key }) => !attemptedKeys.has(key))
      .sort((a, b) => a.turn - b.turn)
    // A run that was trained and is still missing does not count, because a worker came or left
    // during it.
    if (!nextRun)
      return missingRuns.length > 0 ? addToLog('warning', comparisonTexts.disturbedRuns) : undefined
    attemptedKeys.add(nextRun.key)
    const isSimulated = isSimulatedIn(plan, simulated, nextRun.config)
    await waitForState(
      (state) => !isActive(state.run) && (isSimulated || hasTabsFor(plan, state)),
      signal,
    )
    if (signal.aborted || !(await trainRun(nextRun, isSimulated, actions, signal))) return
  }
}

/** Whether exactly as many free tabs are connected as the plan needs. */
const hasTabsFor = (plan: SweepPlan, { room }: LabState) =>
  room.phase !== 'connecting' &&
  listFreeTabs(room).filter(({ link }) => link === 'open').length === countPlanTabs(plan)

/** Resolves with whether the run has a result. */
async function trainRun(
  { key, config }: PlannedRun,
  isSimulated: boolean,
  actions: RunActions,
  signal: AbortSignal,
): Promise<boolean> {
  const previousRunId = useLab.getState().run?.id
  const interruptedRuns = isSimulated
    ? await listInterruptedRuns().catch(logIgnored('storage', 'finding an interrupted run', null))
    : null
  const interrupted = interruptedRuns
    ?.filter(canSimulate)
    .find(({ run }) => computeRunKey(run.config) === key)
  if (interrupted) {
    await actions.continueRun(interrupted, true)
    showView('compare')
  } else await actions.start(config, isSimulated)
  await waitForState(({ run }) => run?.id !== previousRunId || isActive(run))
  await waitForState(({ run }) => !isActive(run), signal)
  const { run } = useLab.getState()
  if (run?.phase === 'failed') return hasDiverged({ end: 'failed', message: run.message })
  const isFinished = run?.phase === 'finished'
  if (isActive(run)) actions.stop()
  if (isFinished)
    await waitForState(
      ({ metrics }) => metrics.listWorkers().every(({ finished }) => finished),
      AbortSignal.timeout(LATE_METRICS_MS),
    )
  return isFinished
}

/**
 * After a reload, stops the run that the other tabs have continued without this one. A run that
 * lost a worker does not count for the comparison, so the queue starts it again.
 */
async function stopInterruptedRun(
  plan: SweepPlan,
  actions: RunActions,
  signal: AbortSignal,
): Promise<void> {
  await waitForState((state) => hasTabsFor(plan, state), signal)
  // The room reports its current run just after its list of tabs, so wait for one more turn of the
  // event loop.
  await sleep(0)
  const { run } = useLab.getState()
  const plannedRunKeys = listPossibleRuns(plan).map(({ key }) => key)
  if (isActive(run) && plannedRunKeys.includes(computeRunKey(run.config))) actions.stop()
}
