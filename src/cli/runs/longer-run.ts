/*
 * Extends a run that is resumed with more steps, epochs, megabytes or rounds.
 */

import {
  ConfigError,
  computeLearningRate,
  countUnfrozenSteps,
  getProgressUnit,
  lengthSettings,
  parseRunConfig,
  type RunConfig,
} from '../../engine/index.ts'
import { parseFieldNumber } from '../../library/index.ts'

export const lengthFlags = [...lengthSettings, 'rounds'] as const

/**
 * Returns the run's configuration with the total length that the flags ask for, or null if that is
 * its present length.
 * @throws ConfigError for a shorter length
 */
export function applyRequestedLength(
  flags: Record<string, unknown>,
  config: RunConfig,
): RunConfig | null {
  const [lengthFlag, conflictingFlag] = lengthFlags.filter(
    (lengthFlag) =>
      flags[lengthFlag] !== undefined &&
      parseFieldNumber(lengthFlag, String(flags[lengthFlag])) !== config[lengthFlag],
  )
  if (!lengthFlag) return null
  const createError = (flag: string, messageEnd: string) =>
    new ConfigError([{ field: `--${flag}`, message: `got ${flags[flag]}${messageEnd}` }])
  if (conflictingFlag)
    throw createError(conflictingFlag, `, but --${lengthFlag} says already how long the run is`)
  const longerConfig = parseRunConfig({
    ...config,
    epochs: 0,
    megabytes: 0,
    rounds: 0,
    [lengthFlag]: parseFieldNumber(lengthFlag, String(flags[lengthFlag])) ?? flags[lengthFlag],
  })
  if (longerConfig.steps >= config.steps)
    return longerConfig.steps > config.steps ? longerConfig : null
  throw createError(
    lengthFlag,
    `; allowed beside --resume: a total of at least the run’s ${config.steps} ${getProgressUnit(config)}s`,
  )
}

/**
 * Adapts the settings that depend on a run's length to the new length, and returns notes that say
 * how.
 * @param completedSteps the steps up to its checkpoint
 */
export function adaptToLongerRun(
  originalConfig: RunConfig,
  longerConfig: RunConfig,
  completedSteps: number,
): { config: RunConfig; notes: string[] } {
  const unit = getProgressUnit(originalConfig)
  const freezeStep = countUnfrozenSteps(originalConfig)
  // `freezeBatchNorm` is the share of the run, at its end, in which BatchNorm is frozen. If the
  // freeze has already happened, the share is adapted so that it stays at the same step.
  const config =
    freezeStep < completedSteps
      ? { ...longerConfig, freezeBatchNorm: 1 - freezeStep / longerConfig.steps }
      : longerConfig
  const stepsPerEpoch = parseRunConfig({
    ...originalConfig,
    epochs: 1,
    rounds: 0,
    megabytes: 0,
  }).steps
  const getLearningRate = (run: RunConfig, step: number) =>
    Number(computeLearningRate(run, step, stepsPerEpoch).toPrecision(2))
  const notes = [
    `The run continues after ${unit} ${completedSteps}, and is now ${config.steps} ${unit}s long instead of ${originalConfig.steps}.`,
    config.schedule !== 'constant' &&
      `The ${config.schedule} schedule is stretched to the new length: the learning rate jumps from ${getLearningRate(originalConfig, Math.max(0, completedSteps - 1))} to ${getLearningRate(config, completedSteps)}, and ends at ${getLearningRate(config, config.steps - 1)}. A run that is this long from its start ends differently.`,
    'averagingEnd' in config.algorithm &&
      'The algorithm’s own schedules are stretched to the new length, so a run that is this long from its start ends differently.',
    freezeStep < completedSteps && `BatchNorm stays frozen, as it is since step ${freezeStep}.`,
  ]
  return { config, notes: notes.filter((note) => note !== false) }
}
