import { useEffect, useState } from 'react'

/**
 * Returns the value of a promise. While it is pending, returns the previous promise's value, or
 * null at first.
 */
export function useAwaited<Value>(promise: Promise<Value>): Value | null {
  const [value, setValue] = useState<Value | null>(null)
  useEffect(() => {
    let isCurrent = true
    void promise.then((resolved) => isCurrent && setValue(resolved))
    return () => {
      isCurrent = false
    }
  }, [promise])
  return value
}
