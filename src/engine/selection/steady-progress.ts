const EVERY_MS = 5_000
/** the share of what remains by which the fraction then rises */
const CREEP = 0.02

/**
 * Lets progress creep on between two reports. A room gives up a tab that shows none for a minute,
 * and a slow compiler or the wait for another tab's autotuning can take longer. Only for work that
 * has deadlines of its own.
 */
export function steadyProgress<Stage>(onProgress: (stage: Stage, fraction: number) => void) {
  let last: { stage: Stage; fraction: number } | null = null
  const tell = (stage: Stage, fraction: number) => {
    last = { stage, fraction: last?.stage === stage ? Math.max(last.fraction, fraction) : fraction }
    onProgress(stage, last.fraction)
  }
  const timer = setInterval(
    () => last && tell(last.stage, last.fraction + CREEP * (1 - last.fraction)),
    EVERY_MS,
  )
  return { tell, end: () => clearInterval(timer) }
}
