/*
 * The dry run of a sweep: its list of runs, and how long they take. A row of a sweep is one
 * combination of settings. A tuned row has several candidates (such as learning rates), each of
 * which gets a trial run; the best candidate is then run with every seed.
 */

import { nodeBackendOptions } from '../../../../cli/system/tunings.ts'
import { estimateComputeSeconds } from '../../../../cluster/index.ts'
import {
  describeBudget,
  getSpeedKey,
  measureRunSpeed,
  type RunSpeed,
} from '../../../../engine/index.ts'
import type { PlannedRun, SweepPlan } from '../../sweep/plan-types.ts'
import { formatRowSettings } from '../../sweep/table.ts'
import { countRuns, listExpectedRuns } from '../../sweep/tuning.ts'
import { createSweepBackendChooser } from './backend.ts'

/**
 * Estimates how long a sweep takes on this machine, by measuring a few steps of each model. Time
 * for sending and compressing is not included.
 *
 * @param speeds earlier measurements, to which new ones are added
 */
export async function estimateSeconds(
  plan: SweepPlan,
  threads: number,
  speeds = new Map<string, RunSpeed>(),
): Promise<number> {
  const chooseBackend = createSweepBackendChooser(threads)
  let seconds = 0
  for (const { config } of listExpectedRuns(plan)) {
    const chosenConfig = { ...config, backend: (await chooseBackend(config)).name }
    const key = getSpeedKey(chosenConfig)
    const speed = speeds.get(key) ?? (await measureRunSpeed(chosenConfig, nodeBackendOptions))
    speeds.set(key, speed)
    // All threads share one GPU.
    seconds += estimateComputeSeconds(config, speed) / (speed.isOnGpu ? 1 : threads)
  }
  return seconds
}

/** Lists the runs of a sweep, and estimates how long they take. */
export async function describeDryRun(plan: SweepPlan, threads: number): Promise<string> {
  const lines = plan.rows.flatMap(describeRowRuns)
  const canExtendGrid = plan.rows.some(({ candidates }) =>
    candidates.some((candidate) => candidate.planNextCandidate),
  )
  if (canExtendGrid) lines.push('more trials where the best learning rate lies at an edge')
  const duration = formatRoughDuration(await estimateSeconds(plan, threads))
  const runCount = countRuns(plan)
  return `${lines.join('\n')}\n${runCount} run${runCount === 1 ? '' : 's'}, about ${duration} on ${threads} threads of this machine\n`
}

/** Returns a line for each run of a row. */
function describeRowRuns({ candidates }: SweepPlan['rows'][number]): string[] {
  const { runs, tuned: tunedSettings } = candidates[0]
  if (candidates.length === 1) return runs.map((run) => describeRun(run))
  const trialLines = candidates.map(
    ({ trial }) => `${formatRowSettings(trial.settings)}: a trial, on held-out images`,
  )
  // The trials have not run yet, so "the best" stands in for the value of each tuned setting.
  const placeholders = Object.fromEntries(
    Object.keys(tunedSettings).map((name) => [name, 'the best']),
  )
  const finalLines = runs.map((run) => describeRun(run, placeholders))
  return [...trialLines, ...finalLines]
}

function describeRun({ settings, config }: PlannedRun, placeholders = {}): string {
  const budget = config.megabytes > 0 ? `: ${describeBudget(config)}` : ''
  return `${formatRowSettings({ ...settings, ...placeholders })}${budget}`
}

const MINUTE_SECONDS = 60
const HOUR_SECONDS = 60 * MINUTE_SECONDS
const DAY_SECONDS = 24 * HOUR_SECONDS

/** A duration in a suitable unit, such as `14 minutes`. */
export function formatRoughDuration(seconds: number): string {
  if (seconds < 2 * MINUTE_SECONDS) return `${Math.ceil(seconds)} s`
  if (seconds < 2 * HOUR_SECONDS) return `${Math.round(seconds / MINUTE_SECONDS)} minutes`
  if (seconds < 2 * DAY_SECONDS) return `${(seconds / HOUR_SECONDS).toFixed(1)} hours`
  return `${(seconds / DAY_SECONDS).toFixed(1)} days`
}
