const CREEP_INTERVAL_MS = 5_000
/** In each interval, the fraction rises by this share of what remains. */
const CREEP_SHARE = 0.02

/**
 * Wraps a progress callback, so that the fraction keeps rising slowly between real reports. The
 * other tabs drop a tab that shows no progress for a minute, and a slow shader compiler or the wait
 * for another tab's autotuning can take longer. Use it only for work that has its own timeouts,
 * since it hides a stall.
 */
export function createCreepingProgress<Stage>(
  onProgress: (stage: Stage, fraction: number) => void,
) {
  let lastReport: { stage: Stage; fraction: number } | null = null
  const report = (stage: Stage, fraction: number) => {
    lastReport = {
      stage,
      fraction: lastReport?.stage === stage ? Math.max(lastReport.fraction, fraction) : fraction,
    }
    onProgress(stage, lastReport.fraction)
  }
  const timer = setInterval(
    () =>
      lastReport &&
      report(lastReport.stage, lastReport.fraction + CREEP_SHARE * (1 - lastReport.fraction)),
    CREEP_INTERVAL_MS,
  )
  return { report, stop: () => clearInterval(timer) }
}
