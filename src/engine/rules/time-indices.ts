/*
 * Removes the time indices that papers write at names: x^{(t+1)} = x^{(t)} - eta m^{(t)}, or
 * x_{t+1} = x_t - eta m_t. A rule's lines run from top to bottom, so a plain name means its newest
 * value. Where a paper means the value of the step before, the name becomes `x_before`.
 */

/**
 * Matches a comma between two assignments, but not one in a number such as 0,9 or between brackets.
 */
export const ASSIGNMENT_SEPARATOR = /[,;](?=[^,;()=←]*[=←]|\s*(?:[,;]|$))/

/**
 * Ways to write a time index other than as a superscript. Each has a pattern that detects it and
 * captures its letter, and a function that returns the pattern for all its uses.
 */
const timeIndexStyles: readonly [RegExp, (letter: string) => string][] = [
  // x_{t+1}, x_{t+1,i}
  [
    /_\{\s*(?:[ij]\s*,\s*)?([tkrs])\s*[+-]/,
    (t) =>
      String.raw`_(?:\{\s*(?:(?<before>[ij])\s*,\s*)?(?<step>${t}[^{},]*)(?:,\s*(?<after>[ij])\s*)?\}|${t}(?![A-Za-z\d]))`,
  ],
  // x(t+1), x[t+1]: also what a PDF file makes of x^{(t+1)}
  [
    /^[^=\n]*\w ?[([]\s*([tkrs])\s*\+\s*1\s*[)\]]\s*[ij]?\s*=/m,
    (t) =>
      String.raw`(?<=\w) ?[([]\s*(?<step>${t}(?:\s*[+-]\s*\d+)?)\s*[)\]](?:\s?(?<after>[ij])(?!\w))?`,
  ],
  // xt+1: what a PDF file makes of x_{t+1}
  [
    /^[^=\n]*[A-Za-z][ _]?([tkrs])\+1\s*=/m,
    (t) =>
      String.raw`(?:(?<=[A-Za-z])[ _]|(?<=(?<![A-Za-z])[A-Za-z]))(?<step>${t}(?:[+-]\d+)?)(?!\w)`,
  ],
]

/** Rewrites all time indices as superscripts: x_{t+1,i} becomes x_i^{t+1}. */
export function raiseTimeIndices(lines: readonly string[]): readonly string[] {
  const text = lines.join('\n')
  for (const [detector, pattern] of timeIndexStyles) {
    const letter = detector.exec(text)?.[1]
    if (!letter) continue
    const indexPattern = new RegExp(pattern(letter), 'g')
    return lines.map((line) =>
      line.replace(indexPattern, (...groups) => {
        const {
          before = '',
          step = letter,
          after = '',
        } = groups.at(-1) as Partial<Record<string, string>>
        return `${before || after ? `_${before}${after}` : ''}^{${step}}`
      }),
    )
  }
  return lines
}

/**
 * Matches a name with a time index, such as x^‹t+1/2›_i (latex.ts puts superscripts between ‹ and
 * ›). The groups are name, sign, numerator, denominator and subscript.
 */
const TIMED_NAME = /(?<![A-Za-z_])([A-Za-z]\w*)\^‹[tkrs]\s*(?:([+-])\s*(\d+)(?:\/(\d+))?)?›(_\w+)?/g

/**
 * Removes the time indices. One that refers to neither the newest value nor the one before stays,
 * and the parser refuses it, since no older value is kept.
 */
export function removeTimeIndices(lines: readonly string[]): string[] {
  const stripWorkerIndex = (name: string) => name.replace(/_i$/, '')
  const parseTimeOffset = (sign = '+', numerator = '0', denominator = '1') =>
    (Number(`${sign}1`) * Number(numerator)) / Number(denominator)
  const targets = lines.flatMap((line) =>
    line.split(ASSIGNMENT_SEPARATOR).map((part) => part.split('=')[0]),
  )
  const assignedNames = new Set(targets.map((target) => stripWorkerIndex(target.trim())))
  /** The time index of each name's current value, relative to t. */
  const currentTimes = new Map([['g', 0]])
  for (const target of targets)
    for (const [, name, sign, numerator, denominator] of target.matchAll(TIMED_NAME))
      currentTimes.set(stripWorkerIndex(name), parseTimeOffset(sign, numerator, denominator) - 1)
  return lines.map((line) =>
    line
      .split(ASSIGNMENT_SEPARATOR)
      .map((assignment) => {
        const [target, ...values] = assignment.split('=')
        const untimedValues = values.map((value) =>
          value.replace(
            TIMED_NAME,
            (
              match,
              name: string,
              sign?: string,
              numerator?: string,
              denominator?: string,
              subscript = '',
            ) => {
              const step = parseTimeOffset(sign, numerator, denominator)
              // If a name is assigned without a time index, the time of its value is unknown.
              const fallbackTime = assignedNames.has(stripWorkerIndex(name)) ? Number.NaN : step
              const stepsBehind = (currentTimes.get(stripWorkerIndex(name)) ?? fallbackTime) - step
              if (stepsBehind === 0) return name + subscript
              return stepsBehind === 1 ? `${name}${subscript}_before` : match
            },
          ),
        )
        const untimedTarget = target.replace(
          TIMED_NAME,
          (
            _,
            name: string,
            sign?: string,
            numerator?: string,
            denominator?: string,
            subscript = '',
          ) => {
            currentTimes.set(stripWorkerIndex(name), parseTimeOffset(sign, numerator, denominator))
            return name + subscript
          },
        )
        return [untimedTarget, ...untimedValues].join('=')
      })
      .join(','),
  )
}
