/* The constraints on a run's length, on the periods in it, and on the accuracy that may end it. */

import { stepsPerRound } from '../../algorithms/index.ts'
import { hasDpOnOwnData } from '../../protection/own-data.ts'
import { isTimeVarying } from '../../topology/graphs.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { MAX_STEPS } from '../fields/training.ts'
import { listOverlongPeriods, periodPaths } from '../periods.ts'
import { usesCompressor } from '../rounds.ts'
import { countRunSteps, countStepsInBudget, describeLength } from '../run-length.ts'
import { createUploadPredictor } from '../upload.ts'
import { type CheckedRun, type Constraint, noteNoEffectIf, refuseIf, warnIf } from './constraint.ts'

/** The share of a run that may follow its last exchange without a warning. */
const MAX_LEFTOVER_SHARE = 0.1

export const lengthConstraints: Constraint[] = [
  noteNoEffectIf(
    ['steps', 'epochs'],
    (run) =>
      usesClientSampling(run) &&
      run.rounds > 0 &&
      `${run.formatName('rounds')} says how long the run is`,
  ),
  noteNoEffectIf(
    ['steps', 'epochs'],
    (run) => run.megabytes > 0 && `${run.formatName('megabytes')} says how long the run is`,
  ),
  noteNoEffectIf(
    'steps',
    (run) => run.epochs > 0 && `${run.formatName('epochs')} says how long the run is`,
  ),
  refuseIf('megabytes', (run) => run.megabytes > 0 && explainUnfitBudget(run)),
  refuseIf(
    'epochs',
    (run) =>
      run.megabytes === 0 &&
      countRunSteps(run) > MAX_STEPS &&
      `these are ${countRunSteps(run)} steps, and at most ${MAX_STEPS} are allowed`,
  ),
  ...(periodPaths as `algorithm.${string}`[]).map((path) =>
    refuseIf(path, (run) => {
      const period = run.isTyped(path) && listOverlongPeriods(run).find((one) => one.path === path)
      return period && `allowed: at most ${period.maxValue}, which is ${describeLength(run)}`
    }),
  ),
  refuseIf(
    'algorithm.rule',
    (run) =>
      run.isTyped('algorithm.rule') &&
      stepsPerRound(run) > countRunSteps(run) &&
      `its “every ${stepsPerRound(run)} steps” would never come; allowed: at most ${describeLength(run)}`,
  ),
  warnIf(['algorithm.localSteps', 'algorithm.rule'], (run) => {
    const steps = countRunSteps(run)
    const leftoverSteps = steps % stepsPerRound(run)
    return (
      !usesClientSampling(run) &&
      leftoverSteps > MAX_LEFTOVER_SHARE * steps &&
      leftoverSteps < steps &&
      `no exchange follows the last ${leftoverSteps} of the run’s ${steps} steps`
    )
  }),
  warnIf(
    'evaluateEvery',
    (run) =>
      run.evaluateEvery > countRunSteps(run) &&
      `that is more than ${describeLength(run)}, so it is evaluated only at its end`,
  ),
  refuseIf(
    'targetAccuracy',
    (run) =>
      run.targetAccuracy > 0 &&
      run.modality.getTask(run) === 'language-modeling' &&
      'allowed with texts: 0; their result is bits per character',
  ),
  refuseIf('stopAtTarget', (run) => run.stopAtTarget && explainImpossibleStop(run)),
]

function explainUnfitBudget(run: CheckedRun): string | false {
  const advice = `allowed: 0, with ${run.formatName('steps')} or ${run.formatName('epochs')} as the length`
  if (run.workers === 1 || run.algorithmDefinition.partners === 'nobody')
    return `${advice}, because a worker that trains alone sends nothing`
  const gossips = run.algorithmDefinition.partners === 'neighbors'
  if (usesClientSampling(run) || run.participation < 1)
    return `${advice}, because the upload depends on who is sampled`
  if (gossips && usesCompressor(run) && isTimeVarying(run.topology))
    return `${advice}, because the upload of compressed gossip depends on when neighbors last met`
  const steps = countStepsInBudget(run)
  if (steps === null) return false
  if (steps > MAX_STEPS) return `these are more steps than the ${MAX_STEPS} that are allowed`
  const roundKilobytes = Math.ceil(createUploadPredictor(run)(stepsPerRound(run)) / 1e3)
  return steps === 0 && `allowed: at least ${roundKilobytes / 1e3}, which one round sends`
}

/** All workers must see the same accuracy after the same step, on examples that are no test set. */
function explainImpossibleStop(run: CheckedRun): string | false {
  const needs = (path: string, value: string) => `it needs ${run.formatName(path)} ${value}`
  if (run.targetAccuracy === 0) return needs('targetAccuracy', 'above 0')
  if (run.evaluateEvery === 0) return needs('evaluateEvery', 'above 0')
  if (run.heldOutImages === 0)
    return `${needs('heldOutImages', 'above 0')}, because the test set must not decide when a run ends`
  if (hasDpOnOwnData(run))
    return 'allowed with differential privacy on your own data: false, because accuracies stay in their tabs'
  return run.quickEvaluations && needs('quickEvaluations', 'false')
}
