import { LabError } from '../base/errors.ts'

/** Enough for a software driver that compiles on a busy CPU. */
const DEFAULT_TIMEOUT_MS = 600_000
/**
 * Time is counted in ticks, so that a laptop's sleep or a busy thread does not use it up at once.
 */
const TICKS = 20

/**
 * Gives up on a GPU driver that hangs. The timeout starts again whenever any watched request ends,
 * so a slow driver that works through many requests may take any time.
 */
export class Deadline {
  private endedCount = 0

  constructor(private readonly timeoutMs = DEFAULT_TIMEOUT_MS) {}

  /** @throws LabError `backend` if neither this request nor another has ended for `timeoutMs` */
  watch<T>(activity: string, request: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let [lastEndedCount, quietTicks] = [this.endedCount, 0]
      const timer = setInterval(() => {
        quietTicks = lastEndedCount === this.endedCount ? quietTicks + 1 : 0
        lastEndedCount = this.endedCount
        if (quietTicks < TICKS) return
        clearInterval(timer)
        reject(
          new LabError(
            'backend',
            `backend: ${activity} has made no progress for ${this.timeoutMs / 1000} s`,
          ),
        )
      }, this.timeoutMs / TICKS)
      void request.then(resolve, reject).then(() => {
        this.endedCount++
        clearInterval(timer)
      })
    })
  }
}
