/*
 * Constraints on Byzantine attacks, robust aggregation (the setting `robustAggregation`), secure aggregation
 * and differential privacy. Each names settings, and has a function that returns the reason why it
 * applies to a run, or a falsy value. constraint.ts explains the actions.
 */

import { findUserData } from '../../modalities/index.ts'
import { modelsWithBatchNorm } from '../../models/index.ts'
import { explainWeakDefense, robustTopologies } from '../../protection/attacks.ts'
import {
  computeNoiseShare,
  findDifferentialPrivacy,
  findDpSgd,
  hasSecureAggregation,
  MIN_SECURE_AGGREGATION_WORKERS,
} from '../../protection/privacy.ts'
import { usesClientSampling } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import { hasGlobalAverages, usesCompressor } from '../rounds.ts'
import {
  type CheckedRun,
  type Constraint,
  dropLenientlyIf,
  noteNoEffectIf,
  refuseIf,
  warnIf,
} from './constraint.ts'

const hasAttack = (run: CheckedRun) => run.attack !== 'none'
const hasRobustAggregation = (run: CheckedRun) => run.robustAggregation !== 'none'
const isGossip = (run: CheckedRun) => run.algorithmDefinition.partners === 'neighbors'
const usesSecureAggregation = (run: CheckedRun) =>
  hasSecureAggregation(run) && !usesClientSampling(run)
const explainNoCommunication = ({ algorithmDefinition }: CheckedRun) =>
  algorithmDefinition.partners === 'nobody' &&
  `allowed: none, for with ${algorithmDefinition.title} nobody sends anything`

/**
 * Whether the run must be checked to withstand its number of attackers. Topologies on which robust
 * aggregation cannot work at all are refused by another constraint.
 */
const mustWithstandAttackers = (run: CheckedRun) =>
  hasRobustAggregation(run) &&
  run.byzantineBound === 'attackers' &&
  (!isGossip(run) || robustTopologies.includes(run.topology))
const explainNeedForAllNeighbors = (run: CheckedRun, allowedValue: number) =>
  mustWithstandAttackers(run) &&
  isGossip(run) &&
  run.topology !== 'complete' &&
  `allowed with robust aggregation on ${run.topology}: ${allowedValue}. A worker that hears only some of its neighbors cannot tell which of them are wrong; with the topology complete, it can`

/** Returns a factory of constraints that refuse a setting's value while a protection is on. */
const createRefusalFactory =
  (protection: string, isOn: (run: CheckedRun) => unknown) =>
  (name: keyof RunConfig, isWrong: (run: CheckedRun) => boolean, allowedText: string) =>
    refuseIf(
      name,
      (run) => Boolean(isOn(run)) && isWrong(run) && `allowed with ${protection}: ${allowedText}`,
    )
const refuseWithRobustAggregation = createRefusalFactory('robust aggregation', hasRobustAggregation)
const refuseWithDp = createRefusalFactory('differential privacy', findDifferentialPrivacy)
const refuseWithSecureAggregation = createRefusalFactory(
  'secure aggregation',
  usesSecureAggregation,
)

const MASKS_NEED_INTEGERS = 'Masks need whole numbers, of 64 bits a value'
/**
 * Why secure aggregation is impossible, by the algorithm's `partners`: those with whom a worker
 * exchanges vectors.
 */
const noSecureAggregationReasons = {
  neighbors:
    'Its workers have to read what each neighbor sends. Secure aggregation needs global averages, as FedAvg and GMC make them',
  everybody: undefined,
  nobody: 'Nobody sends anything that masks could hide',
}

const refuseWithAttackOrRobustAggregation = createRefusalFactory(
  'an attack or robust aggregation',
  (run) => hasAttack(run) || hasRobustAggregation(run),
)

export const protectionConstraints: Constraint[] = [
  refuseIf(
    'attack',
    ({ attack, dataset, modality: { whyNot } }) =>
      attack === 'label-flip' &&
      whyNot.labelFlip &&
      `allowed with ${dataset}: all but label-flip; ${whyNot.labelFlip}`,
  ),
  refuseIf('attack', (run) => hasAttack(run) && explainNoCommunication(run)),
  refuseWithSecureAggregation(
    'attack',
    (run) => run.attack === 'nan',
    `all but nan. ${MASKS_NEED_INTEGERS}`,
  ),
  noteNoEffectIf(
    'attackers',
    (run) =>
      !hasAttack(run) &&
      !hasRobustAggregation(run) &&
      `it is for runs with ${run.formatName('attack')} or ${run.formatName('robustAggregation')}`,
  ),
  noteNoEffectIf(
    'byzantineBound',
    (run) =>
      !hasRobustAggregation(run) && `it is for runs with ${run.formatName('robustAggregation')}`,
  ),
  warnIf(
    ['attackers', 'byzantineBound'],
    (run) =>
      !hasAttack(run) &&
      run.robustAggregation === 'median' &&
      'the median is the same for any number of attackers, so this only decides whether a run may begin',
  ),
  warnIf(
    'robustAggregation',
    (run) =>
      run.robustAggregation === 'median' &&
      usesCompressor(run) &&
      'ratio' in run.compressor &&
      run.compressor.id !== 'block' &&
      'workers send different positions, so most medians are zero',
  ),
  refuseIf('attackers', (run) => {
    const maxAttackers = Math.ceil(run.workers / 2) - 1
    const limitText =
      maxAttackers > 0 ? `, so at most ${maxAttackers}` : '; an attack takes at least 3'
    return (
      hasAttack(run) &&
      run.attackers > maxAttackers &&
      `allowed: fewer than half of the ${run.workers} workers${limitText}`
    )
  }),
  refuseWithAttackOrRobustAggregation(
    'aggregation',
    (run) => hasGlobalAverages(run) && run.aggregation === 'ring',
    'all-gather, server. Ring all-reduce passes on partial sums, in which nobody sees what a single worker sent',
  ),
  refuseWithSecureAggregation(
    'robustAggregation',
    hasRobustAggregation,
    'none. Robust aggregation compares what single workers send, which masks hide',
  ),
  refuseIf('robustAggregation', (run) => {
    const { title, whyNoRobustAggregation: reason } = run.algorithmDefinition
    return (
      hasRobustAggregation(run) &&
      (explainNoCommunication(run) ||
        (reason && `allowed with ${title}: none. ${reason}`) ||
        (mustWithstandAttackers(run) && explainWeakDefense(run)))
    )
  }),
  refuseWithRobustAggregation(
    'topology',
    (run) => isGossip(run) && run.topology === 'own-graph',
    `${robustTopologies.join(', ')}. Most of its rules would ignore the weights of your own graph`,
  ),
  refuseWithRobustAggregation(
    'topology',
    (run) =>
      isGossip(run) &&
      !run.algorithmDefinition.whyNoRobustAggregation &&
      !robustTopologies.includes(run.topology),
    `${robustTopologies.join(', ')}. In the others some workers hear a single one, and cannot compare`,
  ),
  refuseWithRobustAggregation(
    'compressUpdates',
    (run) => run.compressUpdates,
    'false, because it compares whole models',
  ),
  refuseIf('participation', (run) => run.participation < 1 && explainNeedForAllNeighbors(run, 1)),
  refuseIf('dropRate', (run) => run.dropRate > 0 && explainNeedForAllNeighbors(run, 0)),

  refuseWithDp(
    'model',
    (run) => modelsWithBatchNorm.includes(run.model),
    'models without batch normalization, which mixes the images of a batch',
  ),
  refuseWithDp(
    'whitening',
    (run) => run.whitening,
    'false. Its filters follow from the images, and get no noise',
  ),
  refuseWithDp(
    'calibrationImages',
    (run) => run.calibrationImages > 0,
    '0. The sums follow from the images, and get no noise',
  ),
  refuseWithDp(
    'fineTuneSteps',
    (run) => run.fineTuneSteps > 0,
    '0, because these steps get no noise',
  ),
  refuseIf('privacy', (run) => {
    const {
      title,
      partners,
      clientsSendMore,
      whyNoSecureAggregation: reason = noSecureAggregationReasons[partners],
    } = run.algorithmDefinition
    if (!usesClientSampling(run))
      return usesSecureAggregation(run) && reason && `allowed with ${title}: none, dp. ${reason}`
    if (hasSecureAggregation(run))
      return 'allowed with clients: none, dp. Workers add up what clients send before they send it'
    return (
      findDifferentialPrivacy(run) &&
      clientsSendMore &&
      `allowed with ${title} and clients: none. Its clients send more than a model, which gets no noise`
    )
  }),
  refuseWithSecureAggregation(
    'workers',
    (run) => run.workers < MIN_SECURE_AGGREGATION_WORKERS,
    'at least 3. Of two workers each could subtract its own part from the sum',
  ),
  warnIf(
    'participation',
    (run) =>
      usesSecureAggregation(run) &&
      Math.round(run.participation * run.workers) < MIN_SECURE_AGGREGATION_WORKERS &&
      'with secure aggregation, at least 3 workers take part in each round, because a sum of fewer would reveal them',
  ),
  noteNoEffectIf(
    'clipNorm',
    (run) =>
      findDpSgd(run) &&
      computeNoiseShare(run, run.workers) < 1 &&
      'each gradient has only a share of the noise, so clipping it again would break the guarantee',
  ),
  dropLenientlyIf(
    ['repeatableNoise', 'repeatableOnPublicData'],
    (run) => !findDifferentialPrivacy(run) && 'it is for differential privacy',
  ),
  dropLenientlyIf('repeatableOnPublicData', (run) => findUserData(run) && 'the data is your own'),
  noteNoEffectIf(
    'repeatableNoise',
    (run) => run.isSimulated === false && 'real tabs always have secret noise',
  ),
  dropLenientlyIf(
    'parent',
    (run) =>
      !run.hasParent &&
      `settings do not contain the model from which their run began. This run starts without it, unless ${/\.onnx"/i.test(run.parent) ? '--model' : '--from'} names its file`,
  ),
  refuseWithSecureAggregation(
    'aggregation',
    (run) => run.aggregation === 'ring',
    'all-gather, server',
  ),
  ...(['float16', 'compressUpdates', 'compressDownlink'] as const).map((name) =>
    refuseWithSecureAggregation(name, (run) => run[name], `false. ${MASKS_NEED_INTEGERS}`),
  ),
  refuseWithSecureAggregation(
    'valueBits',
    (run) => run.valueBits < 32,
    `32. ${MASKS_NEED_INTEGERS}`,
  ),
  refuseWithSecureAggregation(
    'compressor',
    (run) =>
      run.algorithmDefinition.compressorCount > 0 &&
      !['block', 'identity'].includes(run.compressor.id),
    'block, identity. With the others each worker sends other positions, which also tell something',
  ),
]
