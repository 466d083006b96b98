import type { LaunchRequest } from '../../../app/api/lab.ts'
import { addToLog, pastRunTexts, useLab } from '../../../app/api/lab.ts'
import { RunRefused, type Tab } from '../../../cluster/index.ts'
import {
  type Examples,
  findUserData,
  getDataNouns,
  getModality,
  parseRunConfig,
  type RunConfig,
  sum,
  type UserData,
} from '../../../engine/index.ts'
import { getStoredImageShape } from '../images/own-images.ts'
import { partitionExamples } from '../pipeline/partition-examples.ts'
import { measureImageStatistics, sampleForStatistics } from '../pipeline/statistics.ts'
import { picturesOfFriends } from './images/friends.ts'
import { inShape, isUsualSize, ownerOf, ownPicturesFor, picturesOf } from './images/own-images.ts'
import { teachTexts } from './images/texts.ts'
import { ownRowsFor } from './tables/own-table.ts'
import { layoutFor, tablesIn } from './tables/room-tables.ts'
import { ownPassages } from './text/own-texts.ts'

/** How the page handles a kind of own data. */
interface OwnKind {
  /** what this tab brings to a run */
  examplesFor(config: RunConfig): Examples
  /** the shard of each simulated worker, if the page knows whose the examples are */
  ownedShards(config: RunConfig): Examples[] | null
}

const kinds: Readonly<Record<UserData['presenceField'], OwnKind>> = {
  pictures: {
    examplesFor: ownPicturesFor,
    ownedShards(config) {
      const friends = picturesOfFriends(useLab.getState().room, config)
      // Friends have pictures of their own, so those of this tab need not be dealt. With too few of
      // them, this tab only watches.
      return friends.length > 0 && config.workers <= friends.length + 1
        ? [ownPicturesFor(config), ...friends].slice(-config.workers)
        : null
    },
  },
  table: {
    examplesFor: ownRowsFor,
    ownedShards: (config) =>
      tablesIn(config.workers)?.map((table) => ownRowsFor(config, table)) ?? null,
  },
  passages: { examplesFor: ownPassages, ownedShards: () => null },
}

const kindOf = (config: RunConfig) => kinds[getModality(config).user.presenceField]

/** What this tab brings to a run with own data: its pictures, its texts or its rows. */
export const ownExamplesFor = (config: RunConfig): Examples => kindOf(config).examplesFor(config)

/** All examples from which the simulated workers of a run learn. */
export const simulatedExamplesFor = (config: RunConfig): Examples[] =>
  kindOf(config).ownedShards(config) ?? [ownExamplesFor(config)]

/**
 * What each simulated worker gets of them. If nobody says whose they are, they cannot be divided by
 * owner.
 */
export function dealtShards(config: RunConfig): Examples[] | undefined {
  if (!findUserData(config)) return undefined
  const owned = kindOf(config).ownedShards(config)
  if (owned) return owned
  const owners = config.dataset === 'own' ? ownersOfPictures(config) : undefined
  const { shards, notes } = partitionExamples(
    { parts: [ownExamplesFor(config)], areShards: false, owners },
    config.partition === 'owners' && !owners ? { ...config, partition: 'iid' } : config,
  )
  for (const note of notes) addToLog('warning', note)
  return shards
}

function ownersOfPictures({ classNames }: RunConfig): Uint32Array | undefined {
  const names = picturesOf(classNames).map(({ bytes }) => ownerOf.get(bytes))
  const numbers = new Map([...new Set(names)].map((name, number) => [name, number]))
  return numbers.size > 1 ? Uint32Array.from(names, (name) => numbers.get(name) ?? 0) : undefined
}

/** Settings go to everybody in a room, so only a simulation measures this tab's pictures. */
async function formatOfPictures(
  { classNames = [], pictureSize = 32, imageStatistics }: LaunchRequest['config'],
  simulated: boolean,
) {
  const pictures = picturesOf(classNames).map(({ bytes }) => bytes)
  const others = isUsualSize(pictureSize)
    ? 0
    : pictures.filter((bytes) => getStoredImageShape(bytes)[0] !== pictureSize).length
  if (others > 0) addToLog('warning', teachTexts.scaledTwice(others, pictureSize))
  if (imageStatistics !== 'auto') return {}
  if (!simulated) addToLog('info', teachTexts.notMeasured)
  const measured = simulated ? sampleForStatistics(pictures) : []
  return {
    imageStatistics: await measureImageStatistics(
      (shape) => measured.map((bytes) => inShape(bytes, shape)),
      pictureSize,
    ),
  }
}

/**
 * As `beforeRun` of a PageExtra, for a run with own data. @throws RunRefused, LabError `dataset`
 */
export async function withOwnData(launch: LaunchRequest, tab: Tab): Promise<LaunchRequest> {
  const { simulated, kind, earlierShards } = launch
  let { config } = launch
  if (config.dataset === 'own-table' && kind === 'new' && (simulated || !tab.haveShards))
    config = {
      ...config,
      table: JSON.stringify(
        await layoutFor(tab, simulated ? parseRunConfig(config).workers : null),
      ),
    }
  if (config.dataset === 'own' && kind === 'new' && !tab.haveShards)
    config = { ...config, ...(await formatOfPictures(config, simulated)) }
  if (!simulated) return { ...launch, config }
  const whole = parseRunConfig(config)
  if (earlierShards) refuseOtherData(whole, sum(earlierShards.flat()))
  return { ...launch, config, userExamples: dealtShards(whole) }
}

/**
 * @throws RunRefused if this page has other data than that from which the workers of an interrupted
 * run learned
 */
function refuseOtherData(config: RunConfig, before: number): void {
  const now = sum(simulatedExamplesFor(config).map(({ labels }) => labels.length))
  if (now !== before)
    throw new RunRefused(
      pastRunTexts.interrupted.dataMissing(getDataNouns(config.dataset).examples, before, now),
    )
}
