/*
 * The way back: from a whole configuration, as checkpoints and messages have it, to few choices
 * that mean the same.
 */

import { chosenOf, type Values, valuesWhere } from './chosen.ts'
import type { RunConfig } from './fields/index.ts'
import { isKept, type ResolveOptions, tryResolve } from './resolve.ts'

const isEqual = (a: unknown, b: unknown): boolean =>
  a === b ||
  (Array.isArray(a) &&
    Array.isArray(b) &&
    a.length === b.length &&
    a.every((one, i) => one === b[i]))

/** The paths at which `other` differs from `values`. */
export const differences = (values: Values, other: Values): string[] =>
  Object.keys(values).filter((path) => !isEqual(values[path], other[path]))

export const isSameConfig = (a: RunConfig, b: RunConfig): boolean =>
  differences(chosenOf(a), chosenOf(b)).length === 0

/**
 * Returns choices that resolve to these values, none of which can be left out. Values that the run
 * drops need none.
 * @param kept choices that stay in any case, such as a recipe
 */
export function choicesFor(
  wanted: Values,
  options: ResolveOptions = {},
  kept: Values = {},
): Values {
  const whole = tryResolve(wanted, options)
  // Steps that follow from epochs need none either.
  const used = valuesWhere(
    wanted,
    (path) => isKept(whole, path) && !(path === 'steps' && whole.unused.has(path)),
  )
  const missingIn = (chosen: Values) => differences(used, tryResolve(chosen, options).values)
  let chosen = kept
  let missing = missingIn(chosen)
  // A choice can bring a recipe, which makes more of them necessary.
  while (missing.some((path) => !(path in chosen))) {
    chosen = {
      ...kept,
      ...valuesWhere(
        wanted,
        (path) => !(path in kept) && (path in chosen || missing.includes(path)),
      ),
    }
    missing = missingIn(chosen)
  }
  for (const path of Object.keys(chosen)
    .filter((path) => !(path in kept))
    .reverse()) {
    const fewer = valuesWhere(chosen, (other) => other !== path)
    if (missingIn(fewer).every((other) => missing.includes(other) && other !== path)) chosen = fewer
  }
  return chosen
}
