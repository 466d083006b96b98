import { useEffect, useState } from 'react'

/** The value of a promise, and until it has one, that of the promise before. */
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
