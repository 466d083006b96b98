/*
 * Constraints of Byzantine attacks, robust aggregation, secure aggregation and differential
 * privacy.
 */

import { userDataOf } from '../../modalities/index.ts'
import { modelsWithBatchNorm } from '../../models/index.ts'
import { robustTopologies, weaknessOf } from '../../protection/attacks.ts'
import {
  differentialPrivacyOf,
  dpSgdOf,
  hasSecureAggregation,
  MIN_SECURE_AGGREGATION_WORKERS,
  shareOfNoise,
} from '../../protection/privacy.ts'
import { hasClients } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import { isCompressed } from '../rounds.ts'
import { type Constraint, doubtful, inert, type Judged, refused, tolerated } from './row.ts'

const isAttacked = (run: Judged) => run.attack !== 'none'
const isRobust = (run: Judged) => run.defence !== 'none'
const isGossip = (run: Judged) => run.definition.partners === 'neighbors'
const isMasked = (run: Judged) => hasSecureAggregation(run) && !hasClients(run)
const nobodySends = ({ definition }: Judged) =>
  definition.partners === 'nobody' &&
  `allowed: none, for with ${definition.title} nobody sends anything`

/** Whether robust aggregation must withstand the attackers, on a graph on which it can. */
const isChecked = (run: Judged) =>
  isRobust(run) &&
  run.defendAgainst === 'attackers' &&
  (!isGossip(run) || robustTopologies.includes(run.topology))
const needsAllNeighbors = (run: Judged, value: number) =>
  isChecked(run) &&
  isGossip(run) &&
  run.topology !== 'complete' &&
  `allowed with robust aggregation on ${run.topology}: ${value}. A worker that hears only some of its neighbors cannot tell which of them are wrong; with the topology complete, it can`

/** Makes rows that say what a protection allows of a setting, and why. */
const beside =
  (protection: string, isOn: (run: Judged) => unknown) =>
  (name: keyof RunConfig, isWrong: (run: Judged) => boolean, allowed: string) =>
    refused(
      name,
      (run) => Boolean(isOn(run)) && isWrong(run) && `allowed with ${protection}: ${allowed}`,
    )
const withRobust = beside('robust aggregation', isRobust)
const withDp = beside('differential privacy', differentialPrivacyOf)
const withMasks = beside('secure aggregation', isMasked)

const WHOLE_NUMBERS = 'Masks need whole numbers, of 64 bits a value'
const whyNoMasks = {
  neighbors:
    'Its workers have to read what each neighbor sends. Secure aggregation needs global averages, as FedAvg and GMC make them',
  everybody: undefined,
  nobody: 'Nobody sends anything that masks could hide',
}

export const ofProtection: Constraint[] = [
  refused(
    'attack',
    ({ attack, dataset, modality: { whyNot } }) =>
      attack === 'wrong-labels' &&
      whyNot.labelFlip &&
      `allowed with ${dataset}: all but label-flip; ${whyNot.labelFlip}`,
  ),
  refused('attack', (run) => isAttacked(run) && nobodySends(run)),
  inert(
    'attackers',
    (run) =>
      !isAttacked(run) &&
      !isRobust(run) &&
      `it is for runs with ${run.name('attack')} or ${run.name('defence')}`,
  ),
  inert('defendAgainst', (run) => !isRobust(run) && `it is for runs with ${run.name('defence')}`),
  doubtful(
    ['attackers', 'defendAgainst'],
    (run) =>
      !isAttacked(run) &&
      run.defence === 'median' &&
      'the median is the same for any number of attackers, so this only decides whether a run may begin',
  ),
  doubtful(
    'defence',
    (run) =>
      run.defence === 'median' &&
      isCompressed(run) &&
      'ratio' in run.compressor &&
      run.compressor.id !== 'block' &&
      'workers send different positions, so most medians are zero',
  ),
  refused('attackers', (run) => {
    const most = Math.ceil(run.workers / 2) - 1
    const limit = most > 0 ? `, so at most ${most}` : '; an attack takes at least 3'
    return (
      isAttacked(run) &&
      run.attackers > most &&
      `allowed: fewer than half of the ${run.workers} workers${limit}`
    )
  }),
  beside('an attack or robust aggregation', (run) => isAttacked(run) || isRobust(run))(
    'aggregation',
    (run) => run.definition.partners === 'everybody' && run.aggregation === 'ring',
    'all-gather, server. Ring all-reduce passes on partial sums, in which nobody sees what a single worker sent',
  ),
  withMasks(
    'defence',
    isRobust,
    'none. Robust aggregation compares what single workers send, which masks hide',
  ),
  refused('defence', (run) => {
    const { title, whyNoRobustAggregation: why } = run.definition
    return (
      isRobust(run) &&
      (nobodySends(run) ||
        (why && `allowed with ${title}: none. ${why}`) ||
        (isChecked(run) && weaknessOf(run)))
    )
  }),
  withRobust(
    'topology',
    (run) => isGossip(run) && run.topology === 'own-graph',
    `${robustTopologies.join(', ')}. Most of its rules would ignore the weights of your own graph`,
  ),
  withRobust(
    'topology',
    (run) =>
      isGossip(run) &&
      !run.definition.whyNoRobustAggregation &&
      !robustTopologies.includes(run.topology),
    `${robustTopologies.join(', ')}. In the others some workers hear a single one, and cannot compare`,
  ),
  withRobust(
    'compressUpdates',
    (run) => run.compressUpdates,
    'false, because it compares whole models',
  ),
  refused('participation', (run) => run.participation < 1 && needsAllNeighbors(run, 1)),
  refused('dropRate', (run) => run.dropRate > 0 && needsAllNeighbors(run, 0)),

  withDp(
    'model',
    (run) => modelsWithBatchNorm.includes(run.model),
    'models without batch normalization, which mixes the images of a batch',
  ),
  withDp(
    'whitening',
    (run) => run.whitening,
    'false. Its filters follow from the images, and get no noise',
  ),
  withDp(
    'calibrationImages',
    (run) => run.calibrationImages > 0,
    '0. The sums follow from the images, and get no noise',
  ),
  withDp('fineTuneSteps', (run) => run.fineTuneSteps > 0, '0, because these steps get no noise'),
  refused('privacy', (run) => {
    const {
      title,
      partners,
      clientsSendMore,
      whyNoSecureAggregation: why = whyNoMasks[partners],
    } = run.definition
    if (!hasClients(run)) return isMasked(run) && why && `allowed with ${title}: none, dp. ${why}`
    if (hasSecureAggregation(run))
      return 'allowed with clients: none, dp. Workers add up what clients send before they send it'
    return (
      differentialPrivacyOf(run) &&
      clientsSendMore &&
      `allowed with ${title} and clients: none. Its clients send more than a model, which gets no noise`
    )
  }),
  withMasks(
    'workers',
    (run) => run.workers < MIN_SECURE_AGGREGATION_WORKERS,
    'at least 3. Of two workers each could subtract its own part from the sum',
  ),
  doubtful(
    'participation',
    (run) =>
      isMasked(run) &&
      Math.round(run.participation * run.workers) < MIN_SECURE_AGGREGATION_WORKERS &&
      'with secure aggregation, at least 3 workers take part in each round, because a sum of fewer would reveal them',
  ),
  inert(
    'clipNorm',
    (run) =>
      dpSgdOf(run) &&
      shareOfNoise(run, run.workers) < 1 &&
      'each gradient has only a share of the noise, so clipping it again would break the guarantee',
  ),
  tolerated(
    'repeatableNoise',
    (run) =>
      !(differentialPrivacyOf(run) && userDataOf(run)) &&
      'it is for differential privacy on your own data',
  ),
  inert(
    'repeatableNoise',
    (run) => run.isSimulated === false && 'real tabs always have secret noise',
  ),
  tolerated(
    'parent',
    (run) =>
      !run.hasParent &&
      `settings do not contain the model from which their run began. This run starts without it, unless ${/\.onnx"/i.test(run.parent) ? '--model' : '--from'} names its file`,
  ),
  withMasks('aggregation', (run) => run.aggregation === 'ring', 'all-gather, server'),
  ...(['float16', 'compressUpdates', 'compressDownlink'] as const).map((name) =>
    withMasks(name, (run) => run[name], `false. ${WHOLE_NUMBERS}`),
  ),
  withMasks('valueBits', (run) => run.valueBits < 32, `32. ${WHOLE_NUMBERS}`),
  withMasks(
    'compressor',
    (run) => run.definition.compressors > 0 && !['block', 'identity'].includes(run.compressor.id),
    'block, identity. With the others each worker sends other positions, which also tell something',
  ),
]
