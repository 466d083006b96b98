/** A token bucket for messages or bytes. It refills at `perSecond` and holds at most `burst`. */
export class RateLimiter {
  private tokens: number
  private refilledAtMs = performance.now()

  constructor(private readonly limits: { perSecond: number; burst: number }) {
    this.tokens = limits.burst
  }

  /** Takes tokens from the bucket. Returns false, and takes none, if too few are left. */
  tryTake(amount = 1): boolean {
    const nowMs = performance.now()
    const { perSecond, burst } = this.limits
    this.tokens = Math.min(burst, this.tokens + ((nowMs - this.refilledAtMs) / 1000) * perSecond)
    this.refilledAtMs = nowMs
    if (amount > this.tokens) return false
    this.tokens -= amount
    return true
  }
}
