/** Allows a number of messages or bytes per second. What is not used is saved up to a limit. */
export class Ration {
  private left: number
  private atMs = performance.now()

  constructor(private readonly limits: { perSecond: number; atOnce: number }) {
    this.left = limits.atOnce
  }

  /** Returns false, and takes nothing, if not so much is left. */
  take(amount = 1): boolean {
    const nowMs = performance.now()
    const { perSecond, atOnce } = this.limits
    this.left = Math.min(atOnce, this.left + ((nowMs - this.atMs) / 1000) * perSecond)
    this.atMs = nowMs
    if (amount > this.left) return false
    this.left -= amount
    return true
  }
}
