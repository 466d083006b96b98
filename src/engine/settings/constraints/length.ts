/* The constraints on a run's length, and on the target accuracy that may end it. */

import { stepsPerRound } from '../../algorithms/index.ts'
import { hasDpOnOwnData } from '../../protection/own-data.ts'
import { isTimeVarying } from '../../topology/graphs.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { MAX_STEPS } from '../fields/training.ts'
import { usesCompressor } from '../rounds.ts'
import { countRunSteps, countStepsInBudget } from '../run-length.ts'
import { createUploadPredictor } from '../upload.ts'
import { type CheckedRun, type Constraint, noteNoEffectIf, refuseIf } from './constraint.ts'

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
