import { deal, type Examples, modalityOf, type RunConfig, type UserData, userDataOf } from '../../../engine/index.ts'
import { addToLog, useLab } from '../store.ts'
import { picturesOfFriends } from './friends.ts'
import { ownPicturesFor } from './own-pictures.ts'
import { ownRowsFor } from './own-table.ts'
import { ownPassages } from './own-texts.ts'
import { tablesIn } from './room-tables.ts'

/** How the page handles a kind of own data. */
interface OwnKind {
  /** the screen on which people add it and follow its runs */
  screen: 'teach' | 'table' | 'dashboard'
  /** what this tab brings to a run */
  examplesFor(config: RunConfig): Examples
  /** the shard of each simulated worker, if the page knows whose the examples are */
  ownedShards(config: RunConfig): Examples[] | null
}

const kinds: Readonly<Record<UserData['brought'], OwnKind>> = {
  pictures: {
    screen: 'teach',
    examplesFor: ownPicturesFor,
    ownedShards(config) {
      const friends = picturesOfFriends(useLab.getState().room, config)
      // Friends have pictures of their own, so those of this tab need not be dealt. With too few of them, this tab only watches.
      return friends.length > 0 && config.workers <= friends.length + 1 ? [ownPicturesFor(config), ...friends].slice(-config.workers) : null
    },
  },
  table: {
    screen: 'table',
    examplesFor: ownRowsFor,
    ownedShards: (config) => tablesIn(config.workers)?.map((table) => ownRowsFor(config, table)) ?? null,
  },
  passages: { screen: 'dashboard', examplesFor: ownPassages, ownedShards: () => null },
}

const kindOf = (config: RunConfig) => kinds[modalityOf(config).user.brought]

export const screenOf = (config: RunConfig): OwnKind['screen'] => (userDataOf(config) ? kindOf(config).screen : 'dashboard')

/** What this tab brings to a run with own data: its pictures, its texts or its rows. */
export const ownExamplesFor = (config: RunConfig): Examples => kindOf(config).examplesFor(config)

/** All examples from which the simulated workers of a run learn. */
export const simulatedExamplesFor = (config: RunConfig): Examples[] => kindOf(config).ownedShards(config) ?? [ownExamplesFor(config)]

/** What each simulated worker gets of them. If nobody says whose they are, they cannot be divided by owner. */
export function dealtShards(config: RunConfig): Examples[] | undefined {
  if (!userDataOf(config)) return undefined
  const owned = kindOf(config).ownedShards(config)
  if (owned) return owned
  const { shards, notes } = deal(
    { parts: [ownExamplesFor(config)], areShards: false },
    config.partition === 'owners' ? { ...config, partition: 'iid' } : config,
  )
  for (const note of notes) addToLog('warning', note)
  return shards
}
