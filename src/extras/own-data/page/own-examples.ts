/*
 * Turns the images, texts or table that the user has added to the page into the examples of a run,
 * and divides them among simulated workers. "Friends" are simulated workers whose images are
 * generated drawings. An owner is the person or site that an example comes from.
 */

import type { LaunchRequest } from '../../../app/api/lab.ts'
import { addToLog, pastRunTexts, useLab } from '../../../app/api/lab.ts'
import { RunRefused, type Tab } from '../../../cluster/index.ts'
import {
  canSplitAnew,
  type Examples,
  findContentSplit,
  findDifferentialPrivacy,
  findParentOnSameData,
  findUserData,
  getDataNouns,
  getModality,
  type ImageShape,
  keepsGivenTestSet,
  parseChoices,
  parseRunConfig,
  type RunConfig,
  sum,
  tryResolveConfig,
  type UserData,
} from '../../../engine/index.ts'
import { getStoredImageShape } from '../images/own-images.ts'
import { EXAMPLE_USE } from '../pipeline/given-split.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { chooseHeldOutPositions, createUnknownSplitError } from '../pipeline/split.ts'
import { measureImageStatistics } from '../pipeline/statistics.ts'
import { getTableSums } from '../room/table-sums.ts'
import { buildFriendShards } from './images/friends.ts'
import { noteRunSplit } from './images/learned-images.ts'
import {
  buildOwnImageExamples,
  hasGivenTestImages,
  isStandardImageSize,
  listLabeledImages,
  ownerByImage,
  sampleTrainingImages,
} from './images/own-images.ts'
import { teachTexts } from './images/texts.ts'
import { buildOwnRowExamples } from './tables/own-table.ts'
import { agreeOnLayout, getWorkerTables } from './tables/room-tables.ts'
import { protectLaunch } from './terms/protect-launch.ts'
import { buildOwnTextExamples } from './text/own-texts.ts'

interface ModalityHandler {
  /** Returns this tab's examples for a run. */
  buildExamples(config: RunConfig): Examples
  /** Returns the shard of each simulated worker, or null if the examples have no known owners. */
  buildOwnerShards(config: RunConfig): Examples[] | null
}

const handlerByModality: Readonly<Record<UserData['presenceField'], ModalityHandler>> = {
  pictures: {
    buildExamples: buildOwnImageExamples,
    buildOwnerShards(config) {
      const friendShards = buildFriendShards(useLab.getState().room, config)
      // Friends have their own images, so this tab's images stay one shard. If this tab has too few
      // to be a worker, the run has one worker less, and the slice drops its shard.
      return friendShards.length > 0 && config.workers <= friendShards.length + 1
        ? [offerTabExamples(config, 0), ...friendShards].slice(-config.workers)
        : null
    },
  },
  table: {
    buildExamples: buildOwnRowExamples,
    buildOwnerShards: (config) =>
      getWorkerTables(config.workers)?.map((table) => buildOwnRowExamples(config, table)) ?? null,
  },
  passages: { buildExamples: buildOwnTextExamples, buildOwnerShards: () => null },
}

const getHandler = (config: RunConfig) =>
  handlerByModality[getModality(config).userData.presenceField]

/** Returns this tab's examples for a run with own data: its images, its texts or its rows. */
const buildTabExamples = (config: RunConfig): Examples => getHandler(config).buildExamples(config)

/** Returns the examples of this tab's worker in a run that begins. */
export function offerTabExamples(config: RunConfig, worker: number): Examples {
  const examples = buildTabExamples(config)
  noteImageSplit(config, () => chooseHeldOutPositions(examples, config, worker))
  return examples
}

function noteImageSplit(config: RunConfig, getTestPositions: () => Set<number>): void {
  if (config.dataset !== 'own') return
  const images = listLabeledImages(config.classNames).map(({ bytes }) => bytes)
  noteRunSplit({ parent: config.parent, images, getTestPositions })
}

/** Returns all examples from which the simulated workers of a run learn. */
export const buildSimulatedExamples = (config: RunConfig): Examples[] =>
  getHandler(config).buildOwnerShards(config) ?? [buildTabExamples(config)]

/**
 * Returns the shard of each simulated worker. The partition `owners` falls back to IID if the
 * examples have no owners.
 */
export function buildSimulatedShards(config: RunConfig): Examples[] | undefined {
  if (!findUserData(config)) return undefined
  const ownerShards = getHandler(config).buildOwnerShards(config)
  if (ownerShards) return ownerShards
  const owners = config.dataset === 'own' ? listImageOwners(config) : undefined
  const examples = buildTabExamples(config)
  const uses = examples.isTest?.map((isTest) => (isTest ? EXAMPLE_USE.test : EXAMPLE_USE.train))
  const { shards, notes, getTestPositions } = partitionExamples(
    { parts: [examples], areShards: false, owners, uses },
    config.partition === 'owners' && !owners ? { ...config, partition: 'iid' } : config,
  )
  noteImageSplit(config, getTestPositions)
  for (const note of notes) addToLog('warning', note)
  return shards
}

function listImageOwners({ classNames }: RunConfig): Uint32Array | undefined {
  const ownerNames = listLabeledImages(classNames).map(({ bytes }) => ownerByImage.get(bytes))
  const indexByName = new Map([...new Set(ownerNames)].map((name, index) => [name, index]))
  return indexByName.size > 1
    ? Uint32Array.from(ownerNames, (name) => indexByName.get(name) ?? 0)
    : undefined
}

function warnOfRescaling({ classNames = [], imageSize = 32 }: LaunchRequest['config']): void {
  if (isStandardImageSize(imageSize)) return
  const rescaledCount = listLabeledImages(classNames).filter(
    ({ bytes }) => getStoredImageShape(bytes)[0] !== imageSize,
  ).length
  if (rescaledCount > 0) addToLog('warning', teachTexts.scaledTwice(rescaledCount, imageSize))
}

/**
 * Resolves `imageStatistics: 'auto'`. A simulation measures this tab's images, and a room those of
 * all its tabs.
 * @param config the launch's settings with their protection
 */
async function resolveImageStatistics(
  launch: LaunchRequest,
  config: LaunchRequest['config'],
  tab: Tab,
): Promise<{ imageStatistics?: string }> {
  if (launch.simulated) {
    const { classNames = [], imageSize = 32, imageStatistics } = config
    if (imageStatistics !== 'auto') return {}
    const sample = (shape: ImageShape) => sampleTrainingImages(classNames, shape)
    return { imageStatistics: await measureImageStatistics(sample, imageSize) }
  }
  // The screen "Teach it together" names only some settings, and leaves this one to its default.
  const { imageStatistics } = tryResolveConfig(parseChoices(launch.config)).config
  if (imageStatistics !== 'auto' || findDifferentialPrivacy(parseRunConfig(config))) return {}
  const measured = await getTableSums(tab).measureImages()
  if (!measured) addToLog('info', teachTexts.notMeasured)
  return { imageStatistics: measured ?? 'cifar10' }
}

/**
 * Completes the launch of a run with own data: adds the table layout or the image statistics to its
 * settings, and the shards if it is simulated.
 * @throws RunRefused, LabError `dataset`
 */
export async function prepareOwnDataLaunch(
  launch: LaunchRequest,
  tab: Tab,
): Promise<LaunchRequest> {
  const { simulated: isSimulated, kind, earlierShards: earlierClassCounts } = launch
  let config =
    kind === 'new' && !tab.doAllTabsHaveShards ? protectLaunch(launch, tab) : launch.config
  if (config.dataset === 'own-table' && kind === 'new' && (isSimulated || !tab.doAllTabsHaveShards))
    config = {
      ...config,
      table: JSON.stringify(await agreeOnLayout(tab, parseRunConfig(config), isSimulated)),
    }
  if (config.dataset === 'own' && kind === 'new' && !tab.doAllTabsHaveShards) {
    warnOfRescaling(config)
    config = { ...config, ...(await resolveImageStatistics(launch, config, tab)) }
    // The model's file must not claim a split by content, and follows from the settings alone.
    if (keepsGivenTestSet(config.testSplit))
      config = { ...config, testSplit: hasGivenTestImages(config.classNames) ? 'given' : 'auto' }
  }
  if (!isSimulated) return { ...launch, config }
  const fullConfig = parseRunConfig(config)
  if (earlierClassCounts) checkSameExampleCount(fullConfig, sum(earlierClassCounts.flat()))
  return { ...launch, config, userExamples: buildSimulatedShards(fullConfig) }
}

/** @throws LabError `dataset` if the run's first model may have learned from any of the images */
export function refuseUnknownSplit(config: RunConfig): void {
  const parent = findParentOnSameData(config)
  if (!parent || canSplitAnew(parent, config)) return
  const { isTest, labels } = buildOwnImageExamples(config)
  // The command line reads other pixels from the same files, which then fall on other sides.
  const isKnown = isTest || (findContentSplit(config) && !parent.decoder)
  if (!isKnown && labels.length > 0) throw createUnknownSplitError(config)
}

/**
 * @throws RunRefused if this page has other data than that from which the workers of an interrupted
 * run learned
 */
function checkSameExampleCount(config: RunConfig, earlierCount: number): void {
  const currentCount = sum(buildSimulatedExamples(config).map(({ labels }) => labels.length))
  if (currentCount !== earlierCount)
    throw new RunRefused(
      pastRunTexts.interrupted.dataMissing(
        getDataNouns(config.dataset).examples,
        earlierCount,
        currentCount,
      ),
    )
}
