/*
 * Constraints on the data, its partition, and client sampling. Each names settings, and has a
 * function that returns the reason why it applies to a run, or a falsy value. To drop a setting is
 * to reset it to its default. `dropStrictlyIf` makes that an error for flags, files and programs,
 * `dropIf` only for flags, and `dropLenientlyIf` never (constraint.ts). "Own" data is what the user
 * brings.
 */

import { quoteValue } from '../../base/errors.ts'
import { parseTableLayout } from '../../data/layout.ts'
import { getOwnIndices } from '../../data/own-indices.ts'
import { hasUnequalGroups, partitionNames } from '../../data/partition.ts'
import {
  computeAssignedClassShare,
  countAssignedExamples,
  findUserData,
  WHY_NO_CLIENTS,
} from '../../modalities/index.ts'
import type { UserSetting } from '../../modalities/modality.ts'
import { canHoldCanary } from '../../modalities/text-runs.ts'
import { findDifferentialPrivacy } from '../../protection/privacy.ts'
import { MAX_CLASSES } from '../../text/class-names.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import { datasetsWithOwners } from '../fields/data.ts'
import { countRunSteps } from '../run-length.ts'
import {
  type CheckedRun,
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

/**
 * With differential privacy, epsilon depends on how often each client takes part. Counting that
 * takes a browser about a second when clients times rounds reach this number.
 */
const MAX_CLIENT_ROUNDS = 20_000_000

/** Whether the run is on the user's own data, of a kind to which this setting applies. */
const hasUserDataSetting = (run: CheckedRun, setting: UserSetting) =>
  Boolean(findUserData(run)?.settings.includes(setting))

/**
 * The settings that client sampling does not support, each with the value that it must then have.
 */
const requiredWithClients = {
  participation: 1,
  speedRatio: 1,
  attack: 'none',
  robustAggregation: 'none',
  featureSkew: 'none',
  canary: 'none',
} as const
const algorithmsWithSampling = listAlgorithmsWith('samplesWorkers')

/**
 * Returns an error if the user's partition has another number of shards than `workerOrClientCount`.
 * A partition with more than `maxShards` is refused by the constraint on `indices`.
 */
function explainShardMismatch(
  run: CheckedRun,
  workerOrClientCount: number,
  maxShards = Number.POSITIVE_INFINITY,
): string | false {
  const shardCount = getOwnIndices(run)?.shards.length ?? workerOrClientCount
  return (
    shardCount !== workerOrClientCount &&
    shardCount <= maxShards &&
    `allowed: ${shardCount}, one for each shard of the partition`
  )
}

export const dataConstraints: Constraint[] = [
  dropStrictlyIf(
    'classNames',
    (run) =>
      !hasUserDataSetting(run, 'classNames') &&
      'only own images and texts have classes of their own',
  ),
  refuseIf('classNames', (run) => {
    if (hasUserDataSetting(run, 'classNames') && run.classNames.length < run.modality.minClasses)
      return `allowed with own images: 2 to ${MAX_CLASSES} names`
    const duplicateName = run.classNames.find((name, i, names) => names.indexOf(name) < i)
    return (
      duplicateName && `allowed: different names, and ${quoteValue(duplicateName)} is there twice`
    )
  }),
  dropStrictlyIf('table', (run) => !hasUserDataSetting(run, 'table') && 'only tables have columns'),
  refuseIf(
    'table',
    ({ table }) =>
      table &&
      !parseTableLayout(table) &&
      'allowed: what an earlier run of these tables has written. Leave it out, and the lab works it out',
  ),
  dropStrictlyIf(
    'imageSize',
    (run) =>
      !hasUserDataSetting(run, 'imageSize') &&
      'only own images are scaled, and not the images of other data sets',
  ),
  dropStrictlyIf(
    'imageStatistics',
    (run) =>
      (!hasUserDataSetting(run, 'imageSize') || run.modality.needsBackbone) &&
      'they are for own images, without embeddings',
  ),
  refuseIf(
    'imageStatistics',
    (run) =>
      run.imageStatistics === 'auto' &&
      findDifferentialPrivacy(run) &&
      'allowed with differential privacy: cifar10 or MEAN/STD, because epsilon would not cover a measurement',
  ),
  dropIf(
    'testImages',
    (run) =>
      findUserData(run) &&
      !hasUserDataSetting(run, 'testImages') &&
      `of own ${run.modality.nouns.data} up to a fifth is set aside to evaluate on, or the given test set is used whole`,
  ),
  dropLenientlyIf('testSplit', (run) => !findUserData(run) && 'only your own data is split'),
  noteNoEffectIf(
    'testImages',
    (run) =>
      run.heldOutImages > 0 &&
      !findUserData(run) &&
      `${run.formatName('heldOutImages')} takes the place of the test set`,
  ),
  refuseIf(
    'heldOutImages',
    (run) =>
      run.heldOutImages > run.trainImages / 2 &&
      `allowed: at most half of the ${run.trainImages} training examples`,
  ),
  refuseIf('partition', ({ dataset, partition }) => {
    if (partition !== 'owners' || datasetsWithOwners.includes(dataset)) return null
    const otherPartitions = partitionNames.filter((name) => name !== partition).join(', ')
    return `allowed with ${dataset}: ${otherPartitions}. Nothing says whose its images are; owners are known for ${datasetsWithOwners.join(', ')}`
  }),
  refuseIf(
    'partition',
    (run) =>
      run.partition === 'own-indices' &&
      findUserData(run) &&
      run.dataset !== 'own' &&
      `allowed with own ${run.modality.nouns.data}: the others. Indices are for data sets and own images; give each worker a file of its own instead`,
  ),
  dropStrictlyIf(
    'indices',
    (run) =>
      run.partition !== 'own-indices' && `they are for ${run.formatName('partition')} own-indices`,
  ),
  refuseIf('indices', (run) => {
    if (run.partition !== 'own-indices') return null
    const shardCount = getOwnIndices(run)?.shards.length
    if (!shardCount)
      return 'allowed with own-indices: a list of indices for each worker, such as [[0, 1], [2, 3]]'
    const hasTooManyShards = shardCount > MAX_WORKERS && !usesClientSampling(run)
    return (
      hasTooManyShards &&
      `these are ${shardCount} shards; allowed: ${MAX_WORKERS} for workers. For more, set ${run.formatName('clients')} to their number`
    )
  }),
  warnIf('indices', (run) => {
    const { sharedCount, leakedCount, tests: testSplits } = getOwnIndices(run) ?? {}
    const ignoresTestSplits =
      usesClientSampling(run) || (run.modality.needsBackbone && !findUserData(run))
    return [
      sharedCount && `the shards overlap: ${sharedCount} indices are in several of them`,
      leakedCount &&
        `${leakedCount} test indices are also learned from, so they are left out of the test splits`,
      testSplits &&
        ignoresTestSplits &&
        'with clients or embeddings, the test splits are only kept out of training',
    ]
      .filter(Boolean)
      .join('; ')
  }),
  refuseIf(
    'workers',
    (run) => !usesClientSampling(run) && explainShardMismatch(run, run.workers, MAX_WORKERS),
  ),
  refuseIf('clients', (run) => usesClientSampling(run) && explainShardMismatch(run, run.clients)),
  refuseIf('trainImages', (run) => {
    const minTrainImages = getOwnIndices(run)?.end ?? 0
    return (
      !findUserData(run) &&
      minTrainImages > run.trainImages &&
      `allowed: at least ${minTrainImages}, because the partition has the index ${minTrainImages - 1}`
    )
  }),
  warnIf('heldOutImages', (run) => {
    const lostCount = findUserData(run)
      ? 0
      : (getOwnIndices(run)?.count ?? 0) - countAssignedExamples(run)
    return (
      lostCount > 0 &&
      run.heldOutImages > 0 &&
      `these are the last of ${run.formatWithValue('trainImages')}, so the shards lose their ${lostCount} indices from ${run.trainImages - run.heldOutImages} on`
    )
  }),
  noteNoEffectIf(
    'alpha',
    (run) =>
      !['dirichlet', 'dirichlet-uneven'].includes(run.partition) &&
      `${run.formatWithValue('partition')} has no Dirichlet skew`,
  ),
  dropLenientlyIf(
    'dirichletGroups',
    (run) =>
      !hasUnequalGroups(run.partition, run.clients || run.workers) &&
      'both values give this run the same shards',
  ),
  noteNoEffectIf(
    'classesPerWorker',
    (run) => run.partition !== 'classes' && `it is for ${run.formatName('partition')} classes`,
  ),
  warnIf('partition', (run) => {
    const percent = Math.round(100 * computeAssignedClassShare(run))
    return (
      percent < 100 &&
      `the shards have ${percent} % of the classes. The others are never learned, and an epoch is that share of the examples`
    )
  }),
  noteNoEffectIf(
    'sizeAlpha',
    (run) =>
      !['iid', 'dirichlet'].includes(run.partition) &&
      `${run.formatWithValue('partition')} has sizes of its own`,
  ),
  /**
   * `whyNot` has the reason why a kind of data lacks a feature, or null.
   */
  dropStrictlyIf('featureSkew', ({ modality }) => modality.whyNot.featureSkew),
  refuseIf(
    'featureSkew',
    (run) =>
      run.featureSkew !== 'none' &&
      run.modality.needsBackbone &&
      findUserData(run) &&
      'allowed with own images and the pretrained backbone: none; it sees them before they are divided',
  ),
  dropStrictlyIf(
    'canary',
    (run) =>
      !canHoldCanary(run.dataset) &&
      `only the texts of ${run.formatName('dataset')} speeches can contain a canary`,
  ),
  dropIf(
    'canaryShare',
    (run) => run.canary === 'none' && `there is no ${run.formatName('canary')} to put into texts`,
  ),
  dropIf('augment', ({ modality }) =>
    modality.whyNot.pixelSettings?.concat(', so nothing is cropped or mirrored'),
  ),
  dropLenientlyIf(
    ['cropPadding', 'paddingMode', 'horizontalFlip'],
    (run) =>
      explainNonImageData(run) ??
      (!run.augment && `${run.formatWithValue('augment')} leaves images as they are`),
  ),
  noteNoEffectIf(
    'paddingMode',
    (run) => run.cropPadding === 0 && `${run.formatWithValue('cropPadding')} adds no padding`,
  ),

  dropIf(
    ['clientsPerRound', 'candidates', 'localEpochs', 'clientClipNorm'],
    (run) => !usesClientSampling(run) && `it is for runs with ${run.formatName('clients')}`,
  ),
  dropStrictlyIf(
    'rounds',
    (run) =>
      !usesClientSampling(run) &&
      `it is for runs with ${run.formatName('clients')}; others have steps or epochs`,
  ),
  dropStrictlyIf(
    'clientClipNorm',
    (run) =>
      findDifferentialPrivacy(run) &&
      `differential privacy has a limit of its own, ${run.formatName('privacy.dpClipNorm')}`,
  ),
  dropIf(
    'algorithm.localSteps',
    (run) =>
      usesClientSampling(run) &&
      `${run.formatName('clients')} lets each client go through its images, ${run.formatName('localEpochs')} times, however many steps that takes`,
  ),
  refuseIf('clients', (run) => {
    const { title, samplesWorkers } = run.algorithmDefinition
    const imageCount = run.trainImages - run.heldOutImages
    if (!usesClientSampling(run)) return null
    if (findUserData(run))
      return `allowed with your own ${run.modality.nouns.data}: 0; ${WHY_NO_CLIENTS}. To sample among workers, use ${run.formatName('participation')}`
    if (!samplesWorkers)
      return `allowed: 0 with ${title}, which needs every worker in each round. Clients go with: ${algorithmsWithSampling}`
    return (
      run.clients > imageCount && `allowed: at most ${imageCount}, the number of training images`
    )
  }),
  ...(Object.keys(requiredWithClients) as (keyof typeof requiredWithClients)[]).map((name) =>
    refuseIf(
      name,
      (run) =>
        usesClientSampling(run) &&
        run[name] !== requiredWithClients[name] &&
        `allowed: ${requiredWithClients[name]} with clients`,
    ),
  ),
  refuseIf(
    'clientsPerRound',
    (run) =>
      usesClientSampling(run) &&
      run.clientsPerRound > run.clients &&
      `allowed: at most ${run.clients}, the number of clients`,
  ),
  refuseIf('candidates', ({ clients, clientsPerRound, candidates, privacy }) => {
    if (clients === 0 || candidates === 0) return null
    if (candidates < clientsPerRound || candidates > clients)
      return `allowed: 0, or ${clientsPerRound} to ${clients}: at least as many as learn in a round, and at most all clients`
    return (
      privacy.id !== 'none' &&
      'allowed with differential privacy: 0. Who is chosen would say something about the losses, which get no noise'
    )
  }),
  refuseIf('steps', (run) => {
    const maxRounds = Math.floor(MAX_CLIENT_ROUNDS / run.clients)
    if (run.privacy.id === 'none' || countRunSteps(run) <= maxRounds) return null
    return `allowed with differential privacy and ${run.clients} clients: at most ${maxRounds} rounds. For epsilon, the lab counts how often each client takes part`
  }),
]
