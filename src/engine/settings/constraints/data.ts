/* Constraints on the data, its partition, and sampled clients. */

import { quoteValue } from '../../base/errors.ts'
import { readLayout } from '../../data/layout.ts'
import { ownIndicesOf } from '../../data/own-indices.ts'
import { partitionNames } from '../../data/partition.ts'
import { dealtImages, userDataOf, WHY_NO_CLIENTS } from '../../modalities/index.ts'
import type { UserSetting } from '../../modalities/modality.ts'
import { canHoldCanary } from '../../modalities/text-runs.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { MAX_CLASSES } from '../../text/class-names.ts'
import { hasClients } from '../fields/clients.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import { ownedDatasets } from '../fields/data.ts'
import { stepsOf } from '../fields/training.ts'
import { behaviorOf } from '../versions/behavior.ts'
import {
  algorithmsWith,
  type Constraint,
  doubtful,
  ignored,
  inapplicable,
  inert,
  type Judged,
  refused,
  tolerated,
  unlessImages,
} from './row.ts'

/** Most clients times rounds for which a page can count in a second who took part. */
const MAX_COUNTED = 20_000_000

const has = (run: Judged, setting: UserSetting) =>
  Boolean(userDataOf(run)?.settings.includes(setting))

/** What clients cannot be combined with, as the value that a run must have instead. */
const withClients = {
  participation: 1,
  speedRatio: 1,
  attack: 'none',
  defence: 'none',
  shift: 'none',
  secret: 'none',
} as const
const samplers = algorithmsWith('samplesWorkers')

function unlessOneForEachShard(
  run: Judged,
  count: number,
  most = Number.POSITIVE_INFINITY,
): string | false {
  const shards = ownIndicesOf(run)?.shards.length ?? count
  return (
    shards !== count && shards <= most && `allowed: ${shards}, one for each shard of the partition`
  )
}

export const ofData: Constraint[] = [
  inapplicable(
    'classNames',
    (run) => !has(run, 'classNames') && 'only own images and texts have classes of their own',
  ),
  refused('classNames', (run) => {
    if (has(run, 'classNames') && run.classNames.length < run.modality.minClasses)
      return `allowed with own images: 2 to ${MAX_CLASSES} names`
    const repeated = run.classNames.find((name, i, all) => all.indexOf(name) < i)
    return repeated && `allowed: different names, and ${quoteValue(repeated)} is there twice`
  }),
  inapplicable('table', (run) => !has(run, 'table') && 'only tables have columns'),
  refused(
    'table',
    ({ table }) =>
      table &&
      !readLayout(table) &&
      'allowed: what an earlier run of these tables has written. Leave it out, and the lab works it out',
  ),
  inapplicable(
    'pictureSize',
    (run) =>
      !has(run, 'pictureSize') &&
      'only own images are scaled, and not the images of other data sets',
  ),
  inapplicable(
    'imageStatistics',
    (run) =>
      (!has(run, 'pictureSize') || run.modality.needsBackbone) &&
      'they are for own images, without embeddings',
  ),
  refused(
    'imageStatistics',
    (run) =>
      run.imageStatistics === 'auto' &&
      differentialPrivacyOf(run) &&
      'allowed with differential privacy: cifar10 or MEAN/STD, because epsilon would not cover a measurement',
  ),
  ignored(
    'testImages',
    (run) =>
      userDataOf(run) &&
      !has(run, 'testImages') &&
      `of own ${run.modality.nouns.data} ${behaviorOf(run).keepsGivenSplit ? 'the given test set is used whole' : 'up to a fifth is set aside to evaluate on'}`,
  ),
  inert(
    'testImages',
    (run) =>
      run.heldOutImages > 0 &&
      !userDataOf(run) &&
      `${run.name('heldOutImages')} takes the place of the test set`,
  ),
  refused(
    'heldOutImages',
    (run) =>
      run.heldOutImages > run.trainImages / 2 &&
      `allowed: at most half of the ${run.trainImages} training examples`,
  ),
  refused('partition', ({ dataset, partition }) => {
    if (partition !== 'owners' || ownedDatasets.includes(dataset)) return null
    const others = partitionNames.filter((name) => name !== partition).join(', ')
    return `allowed with ${dataset}: ${others}. Nothing says whose its images are; owners are known for ${ownedDatasets.join(', ')}`
  }),
  refused(
    'partition',
    (run) =>
      run.partition === 'own-indices' &&
      userDataOf(run) &&
      run.dataset !== 'own' &&
      `allowed with own ${run.modality.nouns.data}: the others. Indices are for data sets and own images; give each worker a file of its own instead`,
  ),
  inapplicable(
    'indices',
    (run) => run.partition !== 'own-indices' && `they are for ${run.name('partition')} own-indices`,
  ),
  refused('indices', (run) => {
    if (run.partition !== 'own-indices') return null
    const shards = ownIndicesOf(run)?.shards.length
    if (!shards)
      return 'allowed with own-indices: a list of indices for each worker, such as [[0, 1], [2, 3]]'
    const isTooMany = shards > MAX_WORKERS && !hasClients(run)
    return (
      isTooMany &&
      `these are ${shards} shards; allowed: ${MAX_WORKERS} for workers. For more, set ${run.name('clients')} to their number`
    )
  }),
  doubtful('indices', (run) => {
    const { shared, leaked, tests } = ownIndicesOf(run) ?? {}
    const lacksTests = hasClients(run) || (run.modality.needsBackbone && !userDataOf(run))
    return [
      shared && `the shards overlap: ${shared} indices are in several of them`,
      leaked && `${leaked} test indices are also learned from, so results on them are too good`,
      tests &&
        lacksTests &&
        'with clients or embeddings, the test splits are only kept out of training',
    ]
      .filter(Boolean)
      .join('; ')
  }),
  refused(
    'workers',
    (run) => !hasClients(run) && unlessOneForEachShard(run, run.workers, MAX_WORKERS),
  ),
  refused('clients', (run) => hasClients(run) && unlessOneForEachShard(run, run.clients)),
  refused('trainImages', (run) => {
    const end = ownIndicesOf(run)?.end ?? 0
    return (
      !userDataOf(run) &&
      end > run.trainImages &&
      `allowed: at least ${end}, because the partition has the index ${end - 1}`
    )
  }),
  doubtful('heldOutImages', (run) => {
    const lost = userDataOf(run) ? 0 : (ownIndicesOf(run)?.count ?? 0) - dealtImages(run)
    return (
      lost > 0 &&
      run.heldOutImages > 0 &&
      `these are the last of ${run.named('trainImages')}, so the shards lose their ${lost} indices from ${run.trainImages - run.heldOutImages} on`
    )
  }),
  inert(
    'alpha',
    (run) =>
      !['dirichlet', 'dirichlet-uneven'].includes(run.partition) &&
      `${run.named('partition')} has no Dirichlet skew`,
  ),
  inert(
    'classesPerWorker',
    (run) => run.partition !== 'classes' && `it is for ${run.name('partition')} classes`,
  ),
  inert(
    'sizeAlpha',
    (run) =>
      !['iid', 'dirichlet'].includes(run.partition) &&
      `${run.named('partition')} has sizes of its own`,
  ),
  inapplicable('shift', ({ modality }) => modality.whyNot.featureSkew),
  refused(
    'shift',
    (run) =>
      run.shift !== 'none' &&
      run.modality.needsBackbone &&
      userDataOf(run) &&
      'allowed with own images and the pretrained backbone: none; it sees them before they are divided',
  ),
  inapplicable(
    'secret',
    (run) =>
      !canHoldCanary(run.dataset) &&
      `only the texts of ${run.name('dataset')} speeches can contain a canary`,
  ),
  ignored(
    'secretShare',
    (run) => run.secret === 'none' && `there is no ${run.name('secret')} to put into texts`,
  ),
  ignored('augment', ({ modality }) =>
    modality.whyNot.pixelSettings?.concat(', so nothing is cropped or mirrored'),
  ),
  tolerated(
    ['cropBy', 'cropFill', 'mirroring'],
    (run) =>
      unlessImages(run) ?? (!run.augment && `${run.named('augment')} leaves images as they are`),
  ),
  inert('cropFill', (run) => run.cropBy === 0 && `${run.named('cropBy')} adds no padding`),

  ignored(
    ['clientsPerRound', 'candidates', 'localEpochs', 'clipClients'],
    (run) => !hasClients(run) && `it is for runs with ${run.name('clients')}`,
  ),
  inapplicable(
    'rounds',
    (run) =>
      !hasClients(run) && `it is for runs with ${run.name('clients')}; others have steps or epochs`,
  ),
  inapplicable(
    'clipClients',
    (run) =>
      differentialPrivacyOf(run) &&
      `differential privacy has a limit of its own, ${run.name('privacy.clip')}`,
  ),
  ignored(
    'algorithm.localSteps',
    (run) =>
      hasClients(run) &&
      `${run.name('clients')} lets each client go through its images, ${run.name('localEpochs')} times, however many steps that takes`,
  ),
  refused('clients', (run) => {
    const { title, samplesWorkers } = run.definition
    const images = run.trainImages - run.heldOutImages
    if (!hasClients(run)) return null
    if (userDataOf(run))
      return `allowed with your own ${run.modality.nouns.data}: 0; ${WHY_NO_CLIENTS}. To sample among workers, use ${run.name('participation')}`
    if (!samplesWorkers)
      return `allowed: 0 with ${title}, which needs every worker in each round. Clients go with: ${samplers}`
    return run.clients > images && `allowed: at most ${images}, the number of training images`
  }),
  ...(Object.keys(withClients) as (keyof typeof withClients)[]).map((name) =>
    refused(
      name,
      (run) =>
        hasClients(run) &&
        run[name] !== withClients[name] &&
        `allowed: ${withClients[name]} with clients`,
    ),
  ),
  refused(
    'clientsPerRound',
    (run) =>
      hasClients(run) &&
      run.clientsPerRound > run.clients &&
      `allowed: at most ${run.clients}, the number of clients`,
  ),
  refused('candidates', ({ clients, clientsPerRound, candidates, privacy }) => {
    if (clients === 0 || candidates === 0) return null
    if (candidates < clientsPerRound || candidates > clients)
      return `allowed: 0, or ${clientsPerRound} to ${clients}: at least as many as learn in a round, and at most all clients`
    return (
      privacy.id !== 'none' &&
      'allowed with differential privacy: 0. Who is chosen would say something about the losses, which get no noise'
    )
  }),
  refused('steps', (run) => {
    const most = Math.floor(MAX_COUNTED / run.clients)
    if (run.privacy.id === 'none' || stepsOf(run) <= most) return null
    return `allowed with differential privacy and ${run.clients} clients: at most ${most} rounds. For epsilon, the lab counts how often each client takes part`
  }),
]
