import { nodeBackendOptions } from '../../../../cli/system/tunings.ts'
import { estimateComputeSeconds } from '../../../../cluster/index.ts'
import { getSpeedKey, measureRunSpeed, type RunSpeed } from '../../../../engine/index.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { formatRowSettings } from '../../sweep/table.ts'
import { countRuns, listExpectedRuns } from '../../sweep/tuning.ts'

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
  let seconds = 0
  for (const { config } of listExpectedRuns(plan)) {
    const key = getSpeedKey(config)
    const speed = speeds.get(key) ?? (await measureRunSpeed(config, nodeBackendOptions))
    speeds.set(key, speed)
    seconds += estimateComputeSeconds(config, speed)
  }
  return seconds / threads
}

/** Lists the runs of a sweep, and estimates how long they take. */
export async function describeDryRun(plan: SweepPlan, threads: number): Promise<string> {
  const lines = plan.rows.flatMap(({ candidates }) => [
    ...(candidates.length > 1
      ? candidates.map(
          ({ trial }) => `${formatRowSettings(trial.settings)}: a trial, on held-out images`,
        )
      : []),
    ...candidates[0].runs.map(({ settings }) =>
      candidates.length > 1
        ? `${formatRowSettings({ ...settings, ...toPlaceholders(candidates[0].tuned) })}`
        : formatRowSettings(settings),
    ),
  ])
  if (plan.rows.some(({ candidates }) => candidates.some(({ beyond }) => beyond)))
    lines.push('more trials where the best learning rate lies at an edge')
  const [seconds, runs] = [await estimateSeconds(plan, threads), countRuns(plan)]
  return `${lines.join('\n')}\n${runs} run${runs === 1 ? '' : 's'}, about ${formatRoughDuration(seconds)} on ${threads} threads of this machine\n`
}

const toPlaceholders = (tuned: object) =>
  Object.fromEntries(Object.keys(tuned).map((name) => [name, 'the best']))

/** A duration in a suitable unit, such as `14 minutes`. */
export function formatRoughDuration(seconds: number): string {
  if (seconds < 120) return `${Math.ceil(seconds)} s`
  if (seconds < 7_200) return `${Math.round(seconds / 60)} minutes`
  return seconds < 172_800
    ? `${(seconds / 3_600).toFixed(1)} hours`
    : `${(seconds / 86_400).toFixed(1)} days`
}
