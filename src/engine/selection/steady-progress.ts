const CREEP_INTERVAL_MS = 5_000
/** the share of what remains by which the fraction then rises */
const CREEP_SHARE = 0.02

/**
 * Lets progress creep on between two reports. A room gives up a tab that shows none for a minute,
 * and a slow compiler or the wait for another tab's autotuning can take longer. Only for work that
 * has deadlines of its own.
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
  return { tell: report, end: () => clearInterval(timer) }
}
