/*
 * Constraints on the model, its optimizer, the length of a run and its evaluations. Each names
 * settings, and has a function that returns the reason why it applies to a run, or a falsy value.
 * To drop a setting is to reset it to its default; constraint.ts says for which front ends that is
 * an error.
 */

import { getEffectiveOptimizer, stepsPerRound } from '../../algorithms/index.ts'
import { catchLabError } from '../../base/errors.ts'
import { findUserData, modalities } from '../../modalities/index.ts'
import { isPretrained } from '../../models/dinov2.ts'
import { selectTensorNames } from '../../models/groups.ts'
import { hasStandardizedWeights, isImported } from '../../models/imported.ts'
import { buildUserModel, modelsWithBatchNorm } from '../../models/index.ts'
import type { Group, Model } from '../../models/types.ts'
import { optimizers } from '../../optimizers/index.ts'
import { findDifferentialPrivacy } from '../../protection/privacy.ts'
import { parseBatchSizeList } from '../batch-sizes.ts'
import { usesClientSampling } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import {
  buildBaseModel,
  canModelLearnFrom,
  canStartFromCifarWeights,
  getModelBuildOptions,
} from '../fields/model.ts'
import {
  algorithmLacks,
  type Constraint,
  dropIf,
  dropLenientlyIf,
  dropStrictlyIf,
  explainNonImageData,
  listAlgorithmsWith,
  noteNoEffectIf,
  refuseIf,
  warnIf,
} from './constraint.ts'

const STATELESS_CLIENTS_REASON = 'with clients, which keep no model between their rounds'
const NO_CIFAR_WEIGHTS_REASON =
  'a trained model is there for own images only, with the model cnn, 32 x 32 pixels and no whitening'

/** Returns why all workers must have the same batch size, or a falsy value if they need not. */
export const explainEqualBatches = (run: RunConfig) =>
  usesClientSampling(run)
    ? 'a client’s batch must not depend on who plays it'
    : findDifferentialPrivacy(run) && 'differential privacy needs equal batches'

export const trainingConstraints: Constraint[] = [
  refuseIf('model', (run) => {
    const modalityOfModel = Object.values(modalities).find(({ models }) =>
      models.includes(run.model),
    )
    return (
      !canModelLearnFrom(run.model, run) &&
      `allowed with ${run.modality.title}: ${run.modality.models.join(', ')}. ${run.model} learns from ${modalityOfModel?.title}`
    )
  }),
  dropStrictlyIf(
    'layers',
    (run) =>
      run.model !== 'own-layers' &&
      `only ${run.formatName('model')} own-layers has layers that you describe`,
  ),
  refuseIf(
    'model',
    (run) =>
      isImported(run) &&
      explainNonImageData(run) &&
      `an imported model learns from images, and this run has ${run.modality.title}`,
  ),
  ...(['whitening', 'identityInit'] as const).map((name) =>
    refuseIf(
      name,
      (run) =>
        run[name] &&
        isImported(run) &&
        'allowed with an imported model: false; its layers and weights are those of its file',
    ),
  ),
  refuseIf('layers', (run) => {
    const model = tryBuildOwnLayers(run)
    if (typeof model === 'string') return model
    return (
      model?.batchNormScope &&
      findDifferentialPrivacy(run) &&
      'allowed with differential privacy: no batch-norm, which mixes the images of a batch'
    )
  }),
  dropStrictlyIf(
    'whitening',
    (run) =>
      run.modality.needsBackbone && 'the rows of the pretrained backbone have no pixels to whiten',
  ),
  dropIf(
    [
      'whitening',
      'identityInit',
      'weightStandardization',
      'testTimeAugmentation',
      'biasRate',
      'ownModelTests',
    ],
    explainNonImageData,
  ),
  dropIf(
    'labelSmoothing',
    (run) => run.modality.getTask(run) !== 'classification' && 'this run has no class labels',
  ),
  refuseIf(
    'whitening',
    (run) =>
      run.whitening &&
      isPretrained(run.model) &&
      `allowed with ${run.model}: false; it was trained without`,
  ),
  dropStrictlyIf(
    'startFrom',
    (run) =>
      run.startFrom !== 'backbone' && !canStartFromCifarWeights(run) && NO_CIFAR_WEIGHTS_REASON,
  ),
  refuseIf(
    'startFrom',
    ({ startFrom, dataset, modality: { whyNot } }) =>
      startFrom === 'backbone' &&
      whyNot.backbone &&
      `allowed with ${dataset}: scratch; ${whyNot.backbone}`,
  ),
  dropIf(
    ['loraRank', 'loraAlpha', 'loraTargets', 'loraBlocks', 'inputSize'],
    (run) => !isPretrained(run.model) && `this is for ${run.formatName('model')} dinov2-small`,
  ),
  dropIf(
    ['loraAlpha', 'loraTargets', 'loraBlocks'],
    (run) => run.loraRank === 0 && `${run.formatWithValue('loraRank')} has no adapters`,
  ),
  refuseIf('personal', (run) =>
    run.personal !== 'none' && usesClientSampling(run)
      ? `allowed: none ${STATELESS_CLIENTS_REASON}`
      : explainInvalidTensorGroup('personal', run),
  ),
  refuseIf('frozen', (run) => explainInvalidTensorGroup('frozen', run)),
  refuseIf(
    'fineTuneSteps',
    (run) =>
      run.fineTuneSteps > 0 && usesClientSampling(run) && `allowed: 0 ${STATELESS_CLIENTS_REASON}`,
  ),
  dropIf(
    'fineTuneRate',
    (run) => run.fineTuneSteps === 0 && `${run.formatName('fineTuneSteps')} is 0`,
  ),

  dropStrictlyIf('batchSizes', explainEqualBatches),
  dropLenientlyIf(
    'batchSizesMeasured',
    (run) => parseBatchSizeList(run).length === 0 && `${run.formatName('batchSizes')} is no list`,
  ),
  refuseIf('batchSizes', (run) => {
    const sizes = parseBatchSizeList(run)
    const isWrong =
      sizes.length > 0 && (sizes.length !== run.workers || Math.max(...sizes) > run.batchSize)
    return (
      isWrong &&
      `allowed: equal, by-speed, or ${run.workers} numbers, one for each worker, and none above ${run.formatWithValue('batchSize')}`
    )
  }),

  noteNoEffectIf(
    'quickEvaluations',
    (run) =>
      run.evaluateEvery === 0 &&
      `${run.formatWithValue('evaluateEvery')} evaluates only at the end`,
  ),
  dropStrictlyIf(
    'optimizer',
    algorithmLacks(
      ({ takesOptimizer }) => takesOptimizer,
      `has a step of its own (these take any optimizer: ${listAlgorithmsWith('takesOptimizer')})`,
    ),
  ),
  refuseIf(
    'optimizer',
    (run) =>
      isPretrained(run.model) &&
      run.optimizer.id === 'muon-sgd' &&
      'allowed with LoRA: all others. This one scales matrices to a fixed norm, and adapters must begin at zero',
  ),
  dropIf(
    ['algorithm.beta', 'algorithm.nesterov'],
    (run) =>
      run.algorithmDefinition.takesOptimizer &&
      run.optimizer.id !== 'sgd' &&
      `${run.formatWithValue('optimizer.id')} takes the place of the algorithm’s own momentum`,
  ),
  noteNoEffectIf(
    'biasRate',
    (run) =>
      optimizers[getEffectiveOptimizer(run).id].isAdaptive &&
      `${getEffectiveOptimizer(run).id} gives every weight a learning rate of its own`,
  ),

  dropIf(
    ['freezeBatchNorm', 'calibrationImages', 'calibrateEvaluations'],
    (run) =>
      ![...modelsWithBatchNorm, 'own-layers'].includes(run.model) &&
      `${run.formatWithValue('model')} has no BatchNorm`,
  ),
  dropIf(
    'calibrateEvaluations',
    (run) => run.calibrationImages === 0 && `${run.formatName('calibrationImages')} is 0`,
  ),
  noteNoEffectIf(
    ['freezeBatchNorm', 'calibrationImages', 'calibrateEvaluations'],
    (run) => hasOwnLayersWithoutBatchNorm(run) && 'these layers have no BatchNorm',
  ),
  refuseIf(
    'calibrationImages',
    (run) =>
      run.calibrationImages > 0 &&
      usesClientSampling(run) &&
      'allowed with clients: 0, because it takes a round of everybody for each layer',
  ),
  refuseIf(
    'weightStandardization',
    (run) =>
      run.weightStandardization !== 'none' &&
      (isPretrained(run.model) || hasStandardizedWeights(run.layers)) &&
      'allowed with this model: none, because its file says how it uses its weights',
  ),
  noteNoEffectIf(
    'weightStandardization',
    (run) =>
      modelLacksLayer(run, (layer) => layer.op === 'conv') &&
      `${run.formatWithValue('model')} has no convolutions`,
  ),
  warnIf(
    'identityInit',
    (run) =>
      run.identityInit &&
      modelLacksLayer(run, (layer) => layer.op === 'conv' && layer.weight.shape[0] === 3) &&
      `${run.formatWithValue('model')} has no 3x3 convolutions`,
  ),
  warnIf(
    'biasRate',
    (run) =>
      run.biasRate > 1 &&
      modelLacksLayer(run, (layer) => 'scale' in layer) &&
      `${run.formatWithValue('model')} has no normalization layers`,
  ),
  warnIf(
    'ownModelTests',
    (run) =>
      (usesClientSampling(run) || run.ownModelTests >= (run.heldOutImages || run.testImages)) &&
      'every model is tested on all examples',
  ),
  dropLenientlyIf(
    'splitLocalTests',
    (run) =>
      (usesClientSampling(run) ||
        Boolean(findUserData(run)) ||
        !(run.ownModelTests || run.quickEvaluations)) &&
      'every local model is tested on all of its test examples',
  ),
  warnIf(
    'evaluateBetweenRounds',
    (run) =>
      (usesClientSampling(run) ||
        run.evaluateEvery % stepsPerRound(run) === 0 ||
        run.evaluateEvery < stepsPerRound(run)) &&
      'no evaluation of this run would be postponed',
  ),
  warnIf('evaluateAveraged', (run) => {
    const hasCommonModel =
      run.algorithmDefinition.partners === 'everybody' &&
      (run.evaluateBetweenRounds || run.algorithmDefinition.commonModel || usesClientSampling(run))
    return (
      (hasCommonModel || run.workers === 1 || run.evaluateEvery === 0) &&
      'it only matters for evaluations before the last, at which the workers’ models differ'
    )
  }),
  dropIf(
    'preferInt16',
    (run) => run.backend !== 'auto' && `${run.formatName('backend')} is not auto`,
  ),
]

/** Whether the run's model can be built, and has no layer that matches. */
function modelLacksLayer(
  run: RunConfig,
  matches: (layer: Model['nodes'][number]['layer']) => boolean,
): boolean {
  const model = canModelLearnFrom(run.model, run) && catchLabError(() => buildBaseModel(run))
  return typeof model === 'object' && !model.nodes.some(({ layer }) => matches(layer))
}

/**
 * Builds the model `own-layers`, or returns what is wrong with its layers. Returns null for other
 * models.
 */
function tryBuildOwnLayers(run: RunConfig): Model | string | null {
  if (run.model !== 'own-layers') return null
  // Typed layers change with every keystroke, so they bypass the model cache of `buildBaseModel`.
  return catchLabError(() =>
    isImported(run)
      ? buildBaseModel(run)
      : buildUserModel(getModelBuildOptions(run).data, getModelBuildOptions(run).extras),
  )
}

const hasOwnLayersWithoutBatchNorm = (run: RunConfig): boolean =>
  run.model === 'own-layers' && !(tryBuildOwnLayers(run) as Model).batchNormScope

/**
 * Returns what is wrong with the tensors that the setting `personal` or `frozen` selects, or null.
 */
function explainInvalidTensorGroup(group: Group, run: RunConfig): string | null {
  if (run[group] === 'none') return null
  // Errors in the model or in the other group are reported by their own constraints.
  const model: Model | string = catchLabError(() => buildBaseModel(run))
  if (typeof model === 'string') return null
  const otherGroup = group === 'frozen' ? 'personal' : 'frozen'
  const [tensors, otherTensors] = [run[group], run[otherGroup]].map((selector) =>
    catchLabError(() => selectTensorNames(model, selector)),
  )
  if (typeof tensors === 'string') return tensors
  if (typeof otherTensors === 'string') return null
  const tensorInBoth = [...tensors].find((name) => otherTensors.has(name))
  if (tensorInBoth) return `${tensorInBoth} cannot be both personal and frozen`
  const { alwaysFrozen: frozenByImport = [] } = model
  if (group === 'personal' && [...tensors].every((name) => frozenByImport.includes(name)))
    return 'the imported model freezes all of these tensors'
  return new Set([...tensors, ...otherTensors, ...frozenByImport]).size < model.parameters.length
    ? null
    : 'allowed: a choice that leaves a tensor shared. To share nothing, take the algorithm local'
}

export const freezesBatchNorm = (run: RunConfig): boolean =>
  run.freezeBatchNorm > 0 && !hasOwnLayersWithoutBatchNorm(run)
