import { LabError } from '../base/errors.ts'

/** Enough for a software driver that compiles on a busy CPU. */
const DEFAULT_PATIENCE_MS = 600_000
/**
 * Time is counted in ticks, so that a laptop's sleep or a busy thread does not use it up at once.
 */
const TICKS = 20

/**
 * Gives up on a driver that hangs. A slow one that works through many requests may take any time,
 * as long as one of them ends now and then.
 */
export class Deadline {
  private ended = 0

  constructor(private readonly patienceMs = DEFAULT_PATIENCE_MS) {}

  /** @throws LabError `backend` if neither this request nor another has ended for `patienceMs` */
  watch<T>(what: string, request: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let [seen, quietTicks] = [this.ended, 0]
      const timer = setInterval(() => {
        quietTicks = seen === this.ended ? quietTicks + 1 : 0
        seen = this.ended
        if (quietTicks < TICKS) return
        clearInterval(timer)
        reject(
          new LabError(
            'backend',
            `backend: ${what} has made no progress for ${this.patienceMs / 1000} s`,
          ),
        )
      }, this.patienceMs / TICKS)
      void request.then(resolve, reject).then(() => {
        this.ended++
        clearInterval(timer)
      })
    })
  }
}
