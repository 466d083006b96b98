/* `--resume` with more steps, epochs or rounds. */

import {
  ConfigError,
  computeLearningRate,
  countUnfrozenSteps,
  getProgressUnit,
  parseRunConfig,
  type RunConfig,
} from '../../engine/index.ts'
import { parseFieldNumber } from '../../library/index.ts'

export const lengthFlags = ['steps', 'epochs', 'rounds'] as const

/**
 * The run with the total length that the flags ask for; null if that is its own.
 * @throws ConfigError for a shorter one
 */
export function withAskedLength(
  flags: Record<string, unknown>,
  config: RunConfig,
): RunConfig | null {
  const [name, other] = lengthFlags.filter(
    (name) =>
      flags[name] !== undefined && parseFieldNumber(name, String(flags[name])) !== config[name],
  )
  if (!name) return null
  const refuse = (flag: string, why: string) =>
    new ConfigError([{ field: `--${flag}`, message: `got ${flags[flag]}${why}` }])
  if (other) throw refuse(other, `, but --${name} says already how long the run is`)
  const longer = parseRunConfig({
    ...config,
    epochs: 0,
    rounds: 0,
    [name]: parseFieldNumber(name, String(flags[name])) ?? flags[name],
  })
  if (longer.steps >= config.steps) return longer.steps > config.steps ? longer : null
  throw refuse(
    name,
    `; allowed beside --resume: a total of at least the run’s ${config.steps} ${getProgressUnit(config)}s`,
  )
}

/**
 * Fits what depends on a run's length to the new one, and says how.
 * @param done the steps of its checkpoint
 */
export function continued(
  before: RunConfig,
  longer: RunConfig,
  done: number,
): { config: RunConfig; notes: string[] } {
  const unit = getProgressUnit(before)
  const frozenAt = countUnfrozenSteps(before)
  const config =
    frozenAt < done ? { ...longer, freezeBatchNorm: 1 - frozenAt / longer.steps } : longer
  const perEpoch = parseRunConfig({ ...before, epochs: 1, rounds: 0 }).steps
  const rateAt = (run: RunConfig, step: number) =>
    Number(computeLearningRate(run, step, perEpoch).toPrecision(2))
  const notes = [
    `The run continues after ${unit} ${done}, and is now ${config.steps} ${unit}s long instead of ${before.steps}.`,
    config.schedule !== 'constant' &&
      `The ${config.schedule} schedule is stretched to the new length: the learning rate jumps from ${rateAt(before, Math.max(0, done - 1))} to ${rateAt(config, done)}, and ends at ${rateAt(config, config.steps - 1)}. A run that is this long from its start ends differently.`,
    'averagingEnd' in config.algorithm &&
      'The algorithm’s own schedules are stretched to the new length, so a run that is this long from its start ends differently.',
    frozenAt < done && `BatchNorm stays frozen, as it is since step ${frozenAt}.`,
  ]
  return { config, notes: notes.filter((note) => note !== false) }
}
