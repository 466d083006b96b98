/** Functions of Math whose last bits may differ between JavaScript engines. */
const inexact = [
  ...([
    'acos',
    'acosh',
    'asin',
    'asinh',
    'atan',
    'atan2',
    'atanh',
    'cbrt',
    'cos',
    'cosh',
    'exp',
    'expm1',
  ] as const),
  ...(['hypot', 'log', 'log10', 'log1p', 'log2', 'pow', 'sin', 'sinh', 'tan', 'tanh'] as const),
]

/**
 * Runs an action while Math.exp and similar functions have a relative error of at most
 * `largestError`, which depends on the result. Real engines differ by 1e-16. With 1e-3 every single
 * use becomes visible, while rounding to float32 or to whole images would usually hide 1e-16.
 */
export async function withOtherMath<T>(largestError: number, action: () => Promise<T>): Promise<T> {
  const own = Object.fromEntries(inexact.map((name) => [name, Math[name]]))
  for (const name of inexact) {
    const original = Math[name] as (...values: number[]) => number
    const other = (...values: number[]) => {
      const result = original(...values)
      return result * (1 + largestError * (Math.abs(result * 1e6) % 1))
    }
    Object.assign(Math, { [name]: other })
  }
  try {
    return await action()
  } finally {
    Object.assign(Math, own)
  }
}
