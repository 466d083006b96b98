import { describeTestSets, type RunResult } from '../../cluster/index.ts'
import { getTask, type RunConfig } from '../../engine/index.ts'
import { formatRunScore } from './past-runs/stored-run.ts'

const scoreNames = {
  classification: 'an accuracy',
  regression: 'an R²',
  'language-modeling': 'a test loss',
}

/**
 * Describes a result of which a protection leaves only the averaged model's score. Returns null if
 * that model has not been tested yet.
 */
export function describeAveragedResult(config: RunConfig, result: RunResult): string | null {
  const score = formatRunScore(config, result)
  const testSet = describeTestSets(result.tested, config).averaged
  if (score === null || testSet === null) return null
  return `The averaged model has ${scoreNames[getTask(config)]} of ${score} on ${testSet}.`
}
