/* Constraints on the model, its optimizer, the length of a run and its evaluations. */

import { optimizerOf, stepsPerRound } from '../../algorithms/index.ts'
import { LabError } from '../../base/errors.ts'
import { modalities, userDataOf } from '../../modalities/index.ts'
import { isPretrained } from '../../models/dinov2.ts'
import { tensorsChosenBy } from '../../models/groups.ts'
import { isImported } from '../../models/imported.ts'
import { layersOfUser, modelsWithBatchNorm } from '../../models/index.ts'
import type { Group, Model } from '../../models/types.ts'
import { optimizers } from '../../optimizers/index.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { listedBatchSizes } from '../batch-sizes.ts'
import { hasClients } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import { canLearn, hasTrainedStart, partsOfModel, plainModelOf } from '../fields/model.ts'
import { MAX_STEPS, stepsOf } from '../fields/training.ts'
import {
  algorithmsWith,
  type Constraint,
  doubtful,
  ignored,
  inapplicable,
  inert,
  refused,
  tolerated,
  unlessAlgorithm,
  unlessImages,
} from './row.ts'

const WITH_CLIENTS = 'with clients, which keep no model between their rounds'
const NO_TRAINED_START =
  'a trained model is there for own images only, with the model cnn, 32 x 32 pixels and no whitening'

export const whyEqualBatches = (run: RunConfig) =>
  hasClients(run)
    ? 'a client’s batch must not depend on who plays it'
    : differentialPrivacyOf(run) && 'differential privacy needs equal batches'

export const ofTraining: Constraint[] = [
  refused('model', (run) => {
    const own = Object.values(modalities).find(({ models }) => models.includes(run.model))
    return (
      !canLearn(run.model, run) &&
      `allowed with ${run.modality.title}: ${run.modality.models.join(', ')}. ${run.model} learns from ${own?.title}`
    )
  }),
  inapplicable(
    'layers',
    (run) =>
      run.model !== 'own-layers' &&
      `only ${run.name('model')} own-layers has layers that you describe`,
  ),
  refused(
    'model',
    (run) =>
      isImported(run) &&
      unlessImages(run) &&
      `an imported model learns from images, and this run has ${run.modality.title}`,
  ),
  ...(['whitening', 'identityStart'] as const).map((name) =>
    refused(
      name,
      (run) =>
        run[name] &&
        isImported(run) &&
        'allowed with an imported model: false; its layers and weights are those of its file',
    ),
  ),
  refused('layers', (run) => {
    const model = layersOf(run)
    if (typeof model === 'string') return model
    return (
      model?.normalizes &&
      differentialPrivacyOf(run) &&
      'allowed with differential privacy: no batch-norm, which mixes the images of a batch'
    )
  }),
  inapplicable(
    'whitening',
    (run) =>
      run.modality.needsBackbone && 'the rows of the pretrained backbone have no pixels to whiten',
  ),
  ignored(['whitening', 'identityStart', 'testViews', 'biasRate', 'ownModelTests'], unlessImages),
  ignored(
    'labelSmoothing',
    (run) => run.modality.taskOf(run) !== 'classification' && 'this run has no class labels',
  ),
  refused(
    'whitening',
    (run) =>
      run.whitening &&
      isPretrained(run.model) &&
      `allowed with ${run.model}: false; it was trained without`,
  ),
  inapplicable(
    'startFrom',
    (run) => run.startFrom !== 'photos' && !hasTrainedStart(run) && NO_TRAINED_START,
  ),
  refused(
    'startFrom',
    ({ startFrom, dataset, modality: { whyNot } }) =>
      startFrom === 'photos' &&
      whyNot.backbone &&
      `allowed with ${dataset}: scratch; ${whyNot.backbone}`,
  ),
  ignored(
    ['loraRank', 'loraAlpha', 'loraTargets', 'loraBlocks', 'inputSize'],
    (run) => !isPretrained(run.model) && `this is for ${run.name('model')} dinov2-small`,
  ),
  ignored(
    ['loraAlpha', 'loraTargets', 'loraBlocks'],
    (run) => run.loraRank === 0 && `${run.named('loraRank')} has no adapters`,
  ),
  refused('personal', (run) =>
    run.personal !== 'none' && hasClients(run)
      ? `allowed: none ${WITH_CLIENTS}`
      : wrongGroup('personal', run),
  ),
  refused('frozen', (run) => wrongGroup('frozen', run)),
  refused(
    'fineTuneSteps',
    (run) => run.fineTuneSteps > 0 && hasClients(run) && `allowed: 0 ${WITH_CLIENTS}`,
  ),
  ignored('fineTuneRate', (run) => run.fineTuneSteps === 0 && `${run.name('fineTuneSteps')} is 0`),

  inapplicable('batchSizes', whyEqualBatches),
  tolerated(
    'batchSizesMeasured',
    (run) => listedBatchSizes(run).length === 0 && `${run.name('batchSizes')} is no list`,
  ),
  refused('batchSizes', (run) => {
    const sizes = listedBatchSizes(run)
    const isWrong =
      sizes.length > 0 && (sizes.length !== run.workers || Math.max(...sizes) > run.batchSize)
    return (
      isWrong &&
      `allowed: equal, by-speed, or ${run.workers} numbers, one for each worker, and none above ${run.named('batchSize')}`
    )
  }),

  inert(
    ['steps', 'epochs'],
    (run) => hasClients(run) && run.rounds > 0 && `${run.name('rounds')} says how long the run is`,
  ),
  inert(
    'quickEvaluations',
    (run) => run.evaluateEvery === 0 && `${run.named('evaluateEvery')} evaluates only at the end`,
  ),
  inert('steps', (run) => run.epochs > 0 && `${run.name('epochs')} says how long the run is`),
  refused(
    'epochs',
    (run) =>
      stepsOf(run) > MAX_STEPS &&
      `these are ${stepsOf(run)} steps, and at most ${MAX_STEPS} are allowed`,
  ),
  inapplicable(
    'optimizer',
    unlessAlgorithm(
      ({ takesOptimizer }) => takesOptimizer,
      `has a step of its own (these take any optimizer: ${algorithmsWith('takesOptimizer')})`,
    ),
  ),
  refused(
    'optimizer',
    (run) =>
      isPretrained(run.model) &&
      run.optimizer.id === 'muon-sgd' &&
      'allowed with LoRA: all others. This one scales matrices to a fixed norm, and adapters must begin at zero',
  ),
  ignored(
    ['algorithm.beta', 'algorithm.nesterov'],
    (run) =>
      run.definition.takesOptimizer &&
      run.optimizer.id !== 'sgd' &&
      `${run.named('optimizer.id')} takes the place of the algorithm’s own momentum`,
  ),
  inert(
    'biasRate',
    (run) =>
      optimizers[optimizerOf(run).id].isAdaptive &&
      `${optimizerOf(run).id} gives every weight a learning rate of its own`,
  ),
  doubtful('schedule', (run) => {
    const isFlat =
      ['cosine', 'step'].includes(run.schedule) &&
      stepsOf(run) <= stepsOf({ ...run, epochs: 1, rounds: 0 })
    return (
      isFlat &&
      'it changes between epochs, so the learning rate of this single one stays constant; linear and triangle change with every step'
    )
  }),

  ignored(
    ['freezeBatchNorm', 'calibrationImages', 'calibrateEvaluations'],
    (run) =>
      ![...modelsWithBatchNorm, 'own-layers'].includes(run.model) &&
      `${run.named('model')} has no BatchNorm`,
  ),
  ignored(
    'calibrateEvaluations',
    (run) => run.calibrationImages === 0 && `${run.name('calibrationImages')} is 0`,
  ),
  inert(
    ['freezeBatchNorm', 'calibrationImages', 'calibrateEvaluations'],
    (run) => layersLackBatchNorm(run) && 'these layers have no BatchNorm',
  ),
  refused(
    'calibrationImages',
    (run) =>
      run.calibrationImages > 0 &&
      hasClients(run) &&
      'allowed with clients: 0, because it takes a round of everybody for each layer',
  ),
  doubtful(
    'identityStart',
    (run) =>
      run.identityStart &&
      lacks(run, (layer) => layer.op === 'conv' && layer.weight.shape[0] === 3) &&
      `${run.named('model')} has no 3x3 convolutions`,
  ),
  doubtful(
    'biasRate',
    (run) =>
      run.biasRate > 1 &&
      lacks(run, (layer) => 'scale' in layer) &&
      `${run.named('model')} has no normalization layers`,
  ),
  doubtful(
    'ownModelTests',
    (run) =>
      (hasClients(run) || run.ownModelTests >= (run.heldOutImages || run.testImages)) &&
      'every model is tested on all examples',
  ),
  tolerated(
    'splitLocalTests',
    (run) =>
      (hasClients(run) ||
        Boolean(userDataOf(run)) ||
        !(run.ownModelTests || run.quickEvaluations)) &&
      'every local model is tested on all of its test examples',
  ),
  doubtful(
    'evaluateBetweenRounds',
    (run) =>
      (hasClients(run) ||
        run.evaluateEvery % stepsPerRound(run) === 0 ||
        run.evaluateEvery < stepsPerRound(run)) &&
      'no evaluation of this run would be postponed',
  ),
  doubtful('evaluateAveraged', (run) => {
    const isCommon =
      run.definition.partners === 'everybody' &&
      (run.evaluateBetweenRounds || run.definition.commonModel || hasClients(run))
    return (
      (isCommon || run.workers === 1 || run.evaluateEvery === 0) &&
      'it only matters for evaluations before the last, at which the workers’ models differ'
    )
  }),
  ignored('preferInt16', (run) => run.backend !== 'auto' && `${run.name('backend')} is not auto`),
]

function lacks(
  run: RunConfig,
  isWanted: (layer: Model['nodes'][number]['layer']) => boolean,
): boolean {
  const model = canLearn(run.model, run) && orRefusal(() => plainModelOf(run))
  return typeof model === 'object' && !model.nodes.some(({ layer }) => isWanted(layer))
}

/** The model of a run's own layers, or what is wrong with them; null for other models. */
function layersOf(run: RunConfig): Model | string | null {
  if (run.model !== 'own-layers') return null
  // Layers that are being typed stay out of the cache of models.
  return orRefusal(() =>
    isImported(run)
      ? plainModelOf(run)
      : layersOfUser(partsOfModel(run).data, partsOfModel(run).extras),
  )
}

export const layersLackBatchNorm = (run: RunConfig): boolean =>
  run.model === 'own-layers' && !(layersOf(run) as Model).normalizes

/** Returns the message instead if the lab refuses. */
function orRefusal<T>(make: () => T): T | string {
  try {
    return make()
  } catch (error) {
    if (error instanceof LabError) return error.message
    throw error
  }
}

function wrongGroup(group: Group, run: RunConfig): string | null {
  if (run[group] === 'none') return null
  // What is wrong with the model or the other group is told there.
  const model: Model | string = orRefusal(() => plainModelOf(run))
  if (typeof model === 'string') return null
  const [own, other] = [run[group], run[group === 'frozen' ? 'personal' : 'frozen']].map((one) =>
    orRefusal(() => tensorsChosenBy(model, one)),
  )
  if (typeof own === 'string') return own
  if (typeof other === 'string') return null
  const both = [...own].find((name) => other.has(name))
  if (both) return `${both} cannot be both personal and frozen`
  const { fixed = [] } = model
  if (group === 'personal' && [...own].every((name) => fixed.includes(name)))
    return 'the imported model freezes all of these tensors'
  return new Set([...own, ...other, ...fixed]).size < model.parameters.length
    ? null
    : 'allowed: a choice that leaves a tensor shared. To share nothing, take the algorithm local'
}
