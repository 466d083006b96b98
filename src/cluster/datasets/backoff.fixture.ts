import { afterEach, beforeEach } from 'vitest'
import { backoffClock } from './backoff.ts'

/**
 * In the tests of a file, pauses between the attempts of a download take no time. The result adds
 * up those of the current test.
 */
export function skipBackoffPauses(): { totalMs: number } {
  const skipped = { totalMs: 0 }
  const { sleep } = backoffClock
  beforeEach(() => {
    skipped.totalMs = 0
    backoffClock.sleep = async (ms) => {
      skipped.totalMs += ms
    }
  })
  afterEach(() => {
    backoffClock.sleep = sleep
  })
  return skipped
}
