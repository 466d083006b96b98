/*
 * Resolving expands the user's *choices* (the settings that they give) into a complete
 * configuration. This file does the inverse: it finds a few choices that resolve to a given
 * configuration, such as that of a checkpoint or a message. A *path* names a setting, as in
 * `algorithm.localSteps`.
 */

import type { RunConfig } from './fields/index.ts'
import { filterValues, parseChoices, type SettingValues } from './paths.ts'
import { isSettingKept, tryResolveConfig } from './resolve.ts'
import type { ResolveOptions } from './types.ts'

const isEqual = (a: unknown, b: unknown): boolean =>
  a === b ||
  (Array.isArray(a) &&
    Array.isArray(b) &&
    a.length === b.length &&
    a.every((element, i) => element === b[i]))

/** Returns the paths of `values` at which `other` has a different value. */
export const findDifferingPaths = (values: SettingValues, other: SettingValues): string[] =>
  Object.keys(values).filter((path) => !isEqual(values[path], other[path]))

export const isSameConfig = (a: RunConfig, b: RunConfig): boolean =>
  findDifferingPaths(parseChoices(a), parseChoices(b)).length === 0

/**
 * Returns choices that resolve to the target values, such that none of them can be left out. A
 * value that the run does not use needs no choice.
 * @param fixedChoices choices that stay in any case, such as a recipe
 * @param maxCount if more choices than this are needed, the search ends early, and its result is
 * not minimal
 */
export function findMinimalChoices(
  targetValues: SettingValues,
  options: ResolveOptions = {},
  fixedChoices: SettingValues = {},
  maxCount = Number.POSITIVE_INFINITY,
): SettingValues {
  const resolvedTarget = tryResolveConfig(targetValues, options)
  // `steps` needs no choice either if it follows from `epochs`.
  const usedValues = filterValues(
    targetValues,
    (path) =>
      isSettingKept(resolvedTarget, path) && !(path === 'steps' && resolvedTarget.unused.has(path)),
  )
  const findMismatches = (choices: SettingValues) =>
    findDifferingPaths(usedValues, tryResolveConfig(choices, options).values)
  let choices = fixedChoices
  let mismatches = findMismatches(choices)
  // Add choices until nothing differs. A choice can bring a recipe, which makes more choices
  // necessary.
  while (mismatches.some((path) => !(path in choices))) {
    choices = {
      ...fixedChoices,
      ...filterValues(
        targetValues,
        (path) => !(path in fixedChoices) && (path in choices || mismatches.includes(path)),
      ),
    }
    mismatches = findMismatches(choices)
  }
  // Remove each choice whose removal causes no new mismatch.
  const removablePaths = Object.keys(choices).filter((path) => !(path in fixedChoices))
  let neededCount = Object.keys(fixedChoices).length
  for (const path of removablePaths.reverse()) {
    if (neededCount > maxCount) break
    const fewerChoices = filterValues(choices, (otherPath) => otherPath !== path)
    const isNeeded = findMismatches(fewerChoices).some(
      (otherPath) => otherPath === path || !mismatches.includes(otherPath),
    )
    if (isNeeded) neededCount++
    else choices = fewerChoices
  }
  return choices
}
