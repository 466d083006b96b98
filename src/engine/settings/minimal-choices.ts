/*
 * Resolving expands the user's *choices* (the settings that they give) into a complete
 * configuration. This file does the inverse: it finds a few choices that resolve to a given
 * configuration, such as that of a checkpoint or a message. A *path* names a setting, as in
 * `algorithm.localSteps`.
 */

import type { RunConfig } from './fields/index.ts'
import { filterValues, findDifferingPaths, parseChoices, type SettingValues } from './paths.ts'
import { namedRecipes, recipeNames } from './recipes/named.ts'
import { isSettingKept, tryResolveConfig } from './resolve.ts'
import type { ResolveOptions } from './types.ts'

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
  // Remove each choice whose removal causes no new mismatch. That can make a choice needless that
  // was needed before, so the search is repeated.
  for (let countBefore = 0; countBefore !== Object.keys(choices).length;) {
    countBefore = Object.keys(choices).length
    const removablePaths = Object.keys(choices).filter((path) => !(path in fixedChoices))
    let neededCount = Object.keys(fixedChoices).length
    for (const path of removablePaths.reverse()) {
      if (neededCount > maxCount) return choices
      const fewerChoices = filterValues(choices, (otherPath) => otherPath !== path)
      const isNeeded = findMismatches(fewerChoices).some(
        (otherPath) => otherPath === path || !mismatches.includes(otherPath),
      )
      if (isNeeded) neededCount++
      else choices = fewerChoices
    }
  }
  return choices
}

/**
 * Works like `findMinimalChoices`, but names a recipe if that makes the result smaller.
 * @param fixedChoices choices that stay in any case
 */
export function inferChoices(
  targetValues: SettingValues,
  options: ResolveOptions = { frontEnd: 'form' },
  fixedChoices: SettingValues = {},
): SettingValues {
  const candidateRecipes = options.data || 'recipe' in fixedChoices ? [] : recipeNames
  const recipesWithModel = candidateRecipes.filter(
    (name) => (namedRecipes[name].choices as SettingValues).model === targetValues.model,
  )
  const startingPoints = [
    fixedChoices,
    ...recipesWithModel.map((recipe) => ({ recipe, ...fixedChoices })),
  ]
  let smallest: SettingValues = {}
  let smallestCount = Number.POSITIVE_INFINITY
  // The recipes are tried first, because a small result lets the other searches end early. Of
  // equally small results, the one without a recipe wins.
  for (const startChoices of startingPoints.toReversed()) {
    const choices = findMinimalChoices(targetValues, options, startChoices, smallestCount)
    const count = Object.keys(choices).length
    if (count > smallestCount) continue
    smallest = choices
    smallestCount = count
  }
  return smallest
}
