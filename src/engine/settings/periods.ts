/*
 * A period is a length inside a run, such as the local steps or the warm-up. Its schema marks it
 * with its unit, as in `z.int().meta({ period: 'steps' })`. Nothing happens at the end of a period
 * that is longer than its run: no exchange, or no full learning rate.
 */

import { stepsPerRound } from '../algorithms/index.ts'
import { compileRule } from '../rules/compile.ts'
import { usesClientSampling } from './fields/clients.ts'
import { type Field, fieldsByName, type RunConfig } from './fields/index.ts'
import { usesCompressor } from './rounds.ts'
import { countRunSteps, countStepsPerEpoch } from './run-length.ts'

interface Period {
  path: string
  value: number
  steps: number
  stepsPerUnit: number
}

/** `.default()` wraps a schema, and the wrapper has metadata of its own. */
const findUnit = ({ schema }: Field) =>
  schema.meta()?.period ?? (schema as { unwrap?(): Field['schema'] }).unwrap?.().meta()?.period

const periodUnits = new Map(
  [...fieldsByName.values()]
    .flatMap((field) => [field, ...(field.variants?.values() ?? [])].flat())
    .filter(findUnit)
    .map((field) => [field.path, findUnit(field)]),
)
export const periodPaths = [...periodUnits.keys()]

/** Lists the periods that a run has. */
function listPeriods(run: RunConfig): Period[] {
  const getValue = (path: string) =>
    Number(path.split('.').reduce<unknown>((parent, key) => Object(parent)[key], run))
  const isInUse = (path: string) =>
    !(path === 'algorithm.localSteps' && usesClientSampling(run)) &&
    !(path.startsWith('compressor.') && !usesCompressor(run))
  return periodPaths
    .filter((path) => getValue(path) > 0 && isInUse(path))
    .map((path) => {
      const value = getValue(path)
      const stepsPerUnit = periodUnits.get(path) === 'epochs' ? countStepsPerEpoch(run) : 1
      return { path, value, steps: Math.round(value * stepsPerUnit), stepsPerUnit }
    })
}

/** `maxValue` makes a period as long as the run. It is rounded down, so that it ends within it. */
export function listOverlongPeriods(run: RunConfig) {
  const runSteps = countRunSteps(run)
  return listPeriods(run)
    .filter(({ steps }) => steps > runSteps)
    .map(({ path, value, stepsPerUnit }) => ({
      path,
      value,
      maxValue: Math.floor((1_000 * runSteps) / stepsPerUnit) / 1_000,
    }))
}

/** Returns the K of a typed rule's “every K steps”, which is no setting; otherwise 1. */
export function getRulePeriod({ algorithm }: RunConfig): number {
  const compilation = typeof algorithm.rule === 'string' && compileRule(algorithm.rule)
  return compilation && 'rule' in compilation ? compilation.rule.program.stepsPerRound : 1
}

/** Returns the fewest steps in which a run has a round, and each of its other periods. */
export const countStepsOfLongestPeriod = (run: RunConfig): number =>
  Math.max(stepsPerRound(run), ...listPeriods(run).map(({ steps }) => steps))

/** The fewest epochs with which a schedule that changes between them takes all its steps down. */
const MIN_SCHEDULE_EPOCHS: Partial<Record<RunConfig['schedule'], number>> = { cosine: 2, step: 4 }

/** Whether the learning rate changes between epochs, and not with every step. */
export const changesBetweenEpochs = (
  { schedule, steps }: Pick<RunConfig, 'schedule' | 'steps'>,
  stepsPerEpoch: number,
): boolean => steps >= (MIN_SCHEDULE_EPOCHS[schedule] ?? Number.POSITIVE_INFINITY) * stepsPerEpoch
