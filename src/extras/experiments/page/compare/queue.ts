/*
 * Trains the missing runs of this tab's comparison, one after the other. They are ordinary runs,
 * which the page shows and keeps.
 */

import { isActive, takeLock } from '../../../../app/api/base.ts'
import type { LabActions } from '../../../../app/api/lab.ts'
import {
  addToLog,
  compareOnlyRuns,
  type LabState,
  loadStoredRuns,
  offerNewestInterruptedRun,
  showView,
  useInterruptedRun,
  useLab,
  waitForState,
  waitUntilRunsStored,
} from '../../../../app/api/lab.ts'
import { hasDiverged, listFreeTabs } from '../../../../app/api/records.ts'
import { RunRefused } from '../../../../cluster/index.ts'
import { getErrorMessage, logIgnored, sleep } from '../../../../engine/index.ts'
import { keyOf, type PlannedRun, type SweepPlan } from '../../sweep/plan.ts'
import { possibleChoices, wantedRuns } from '../../sweep/tuning.ts'
import { planOfText, tabsOf } from './definition.ts'
import { isSimulatedIn, recordsFor } from './results.ts'
import { setComparison, useComparison } from './store.ts'
import { comparisonTexts } from './texts.ts'

type Steering = Pick<LabActions, 'start' | 'stop' | 'continueRun'>

/** The last metrics of other tabs arrive after their run has ended. */
const LATE_METRICS_MS = 10_000

let underWay: AbortController | null = null

/** Ends the queue, and the run that it has begun. What has finished stays. */
export function cancelComparison(): void {
  underWay?.abort()
  underWay = null
  const { comparison } = useComparison.getState()
  if (comparison) setComparison({ ...comparison, isRunning: false })
}

/**
 * Ends early when somebody stops a run, or when one fails without having diverged: the others would
 * fail too.
 */
export async function runComparison(
  actions: Steering,
  { afterReload = false } = {},
): Promise<void> {
  const { comparison } = useComparison.getState()
  if (!comparison || underWay) return
  const own = new AbortController()
  underWay = own
  const { draft, simulated } = useLab.getState()
  setComparison({ ...comparison, isRunning: true })
  // A duplicated tab has the storage of the first, and would train the same runs beside it.
  const release = await takeLock(`tabswarm-comparison ${comparison.simulated} ${comparison.text}`)
  try {
    if (!release) return addToLog('warning', comparisonTexts.elsewhere)
    const { plan } = planOfText(comparison.text)
    if (plan && afterReload && !comparison.simulated) await stopDisturbed(plan, actions, own.signal)
    if (plan) await trainMissing(plan, comparison.simulated, actions, own.signal)
  } catch (error) {
    // A refusal is in the log already.
    if (!(error instanceof RunRefused)) addToLog('error', getErrorMessage(error))
  } finally {
    release?.()
    if (underWay === own) cancelComparison()
    // Each run has put its settings into the form.
    if (!underWay) useLab.setState({ draft, simulated })
  }
}

async function trainMissing(
  plan: SweepPlan,
  simulated: boolean,
  actions: Steering,
  signal: AbortSignal,
): Promise<void> {
  const tried = new Set<string>()
  for (;;) {
    await waitUntilRunsStored()
    const records = await recordsFor(plan, simulated, await loadStoredRuns())
    if (!useLab.getState().lesson)
      await compareOnlyRuns([...records.values()].map(({ run }) => run))
    const missing = wantedRuns(plan, records).filter(({ key }) => !records.has(key))
    const [next] = missing.filter(({ key }) => !tried.has(key)).sort((a, b) => a.turn - b.turn)
    if (!next)
      return missing.length > 0 ? addToLog('warning', comparisonTexts.uncounted) : undefined
    tried.add(next.key)
    const isSimulated = isSimulatedIn(plan, simulated, next.config)
    await waitForState(
      (state) => !isActive(state.run) && (isSimulated || hasTabsFor(plan, state)),
      signal,
    )
    if (signal.aborted || !(await train(next, isSimulated, actions, signal))) return
  }
}

const hasTabsFor = (plan: SweepPlan, { room }: LabState) =>
  room.phase !== 'connecting' &&
  listFreeTabs(room).filter(({ link }) => link === 'open').length === tabsOf(plan)

/** Resolves with whether the run has a result. */
async function train(
  { key, config }: PlannedRun,
  isSimulated: boolean,
  actions: Steering,
  signal: AbortSignal,
): Promise<boolean> {
  const before = useLab.getState().run?.id
  if (isSimulated)
    await offerNewestInterruptedRun().catch(logIgnored('storage', 'finding an interrupted run'))
  const { interrupted } = useInterruptedRun.getState()
  if (isSimulated && interrupted && keyOf(interrupted.run.config) === key) {
    await actions.continueRun(interrupted)
    showView('compare')
  } else await actions.start(config, isSimulated)
  await waitForState(({ run }) => run?.id !== before || isActive(run))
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
 * The other tabs have gone on without the one that was reloaded. That run would not count, so it
 * begins again.
 */
async function stopDisturbed(
  plan: SweepPlan,
  actions: Steering,
  signal: AbortSignal,
): Promise<void> {
  await waitForState((state) => hasTabsFor(plan, state), signal)
  // The room tells of its run after it has told of its tabs.
  await sleep(0)
  const { run } = useLab.getState()
  const keys = possibleChoices(plan).flatMap(({ trial, runs }) =>
    [trial, ...runs].map(({ key }) => key),
  )
  if (isActive(run) && keys.includes(keyOf(run.config))) actions.stop()
}
