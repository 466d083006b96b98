/*
 * The steps that papers write at names: x^{(t+1)} = x^{(t)} - eta m^{(t)}, or x_{t+1} = x_t - eta
 * m_t. Lines are taken from top to bottom, so a name means its newest value. Where a paper means
 * that of a step before, `x_before` does.
 */

/** A comma between two assignments, and not in a number such as 0,9 or between brackets. */
export const BETWEEN = /[,;](?=[^,;()=←]*[=←]|\s*(?:[,;]|$))/

/**
 * Other places of a step, each with what shows that a rule writes it there, and at which letter.
 */
const places: readonly [RegExp, (letter: string) => string][] = [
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

/** Puts all steps above their names: x_{t+1,i} is x_i^{t+1}. */
export function withStepsAbove(lines: readonly string[]): readonly string[] {
  const text = lines.join('\n')
  for (const [first, pattern] of places) {
    const letter = first.exec(text)?.[1]
    if (!letter) continue
    const placed = new RegExp(pattern(letter), 'g')
    return lines.map((line) =>
      line.replace(placed, (...found) => {
        const {
          before = '',
          step = letter,
          after = '',
        } = found.at(-1) as Partial<Record<string, string>>
        return `${before || after ? `_${before}${after}` : ''}^{${step}}`
      }),
    )
  }
  return lines
}

const TIMED = /(?<![A-Za-z_])([A-Za-z]\w*)\^‹[tkrs]\s*(?:([+-])\s*(\d+)(?:\/(\d+))?)?›(_\w+)?/g

/**
 * Takes the steps away. Any that is neither the newest nor the one before stays, to be refused:
 * nothing keeps it.
 */
export function withoutSteps(lines: readonly string[]): string[] {
  const nameOf = (name: string) => name.replace(/_i$/, '')
  const stepOf = (sign = '+', whole = '0', part = '1') =>
    (Number(`${sign}1`) * Number(whole)) / Number(part)
  const targets = lines.flatMap((line) => line.split(BETWEEN).map((part) => part.split('=')[0]))
  const set = new Set(targets.map((target) => nameOf(target.trim())))
  /** the step of each name's value */
  const now = new Map([['g', 0]])
  for (const target of targets)
    for (const [, name, sign, whole, part] of target.matchAll(TIMED))
      now.set(nameOf(name), stepOf(sign, whole, part) - 1)
  return lines.map((line) =>
    line
      .split(BETWEEN)
      .map((assignment) => {
        const [target, ...values] = assignment.split('=')
        const read = values.map((value) =>
          value.replace(
            TIMED,
            (whole, name: string, sign?: string, count?: string, part?: string, index = '') => {
              const step = stepOf(sign, count, part)
              // Of a name that is set without a step, nobody knows which one its value has.
              const behind =
                (now.get(nameOf(name)) ?? (set.has(nameOf(name)) ? Number.NaN : step)) - step
              return behind === 0 ? name + index : behind === 1 ? `${name}${index}_before` : whole
            },
          ),
        )
        const written = target.replace(
          TIMED,
          (_, name: string, sign?: string, count?: string, part?: string, index = '') => {
            now.set(nameOf(name), stepOf(sign, count, part))
            return name + index
          },
        )
        return [written, ...read].join('=')
      })
      .join(','),
  )
}
