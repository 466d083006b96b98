import { vi } from 'vitest'

/** Cryptography takes real time, in which the tests' clock must stand still. */
function trackCryptography(): Promise<unknown>[] {
  const working: Promise<unknown>[] = []
  for (const name of [
    'generateKey',
    'exportKey',
    'importKey',
    'deriveBits',
    'deriveKey',
    'encrypt',
  ] as const) {
    const real = SubtleCrypto.prototype[name].bind(crypto.subtle) as (
      ...given: unknown[]
    ) => Promise<never>
    vi.spyOn(crypto.subtle, name).mockImplementation((...given: unknown[]) => {
      const work = real(...given)
      working.push(work)
      return work
    })
  }
  return working
}

/**
 * Lets the clock run, and the browser's cryptography work, until the tabs have agreed or given up.
 * Returns the result, or the message of the error.
 */
export async function waitForAgreement<Result>(
  world: { settle(ms: number): Promise<unknown> },
  agreement: Promise<Result>,
): Promise<Result | string> {
  const working = trackCryptography()
  let result: Result | string | undefined
  agreement.then(
    (value) => (result = value),
    (error: Error) => (result = error.message),
  )
  while (result === undefined) {
    await world.settle(50)
    await Promise.all(working.splice(0))
  }
  await world.settle(2_000)
  return result
}
