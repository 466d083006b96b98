import { deal, type Examples, modalityOf, type RunConfig, userDataOf } from '../../../engine/index.ts'
import { addToLog, useLab } from '../store.ts'
import { picturesOfFriends } from './friends.ts'
import { ownPicturesFor } from './own-pictures.ts'
import { ownRowsFor } from './own-table.ts'
import { ownPassages } from './own-texts.ts'
import { tablesIn } from './room-tables.ts'

/** What this tab brings to a run with own data: its pictures, its texts or its rows. */
export const ownExamplesFor = (config: RunConfig): Examples =>
  ({ pictures: ownPicturesFor, table: ownRowsFor, passages: ownPassages })[modalityOf(config).user.brought](config)

/** What each simulated worker gets of them. Nobody says whose they are, so they cannot be divided by owner. */
export function dealtShards(config: RunConfig): Examples[] | undefined {
  if (!userDataOf(config)) return undefined
  const owners = config.dataset === 'own-table' ? tablesIn(config.workers) : null
  if (owners) return owners.map((table) => ownRowsFor(config, table))
  const friends = config.dataset === 'own' ? picturesOfFriends(useLab.getState().room, config) : []
  // Friends have pictures of their own, so those of this tab need not be dealt. With too few of them, this tab only watches.
  if (friends.length > 0 && config.workers <= friends.length + 1) return [ownExamplesFor(config), ...friends].slice(-config.workers)
  const { shards, notes } = deal(
    { parts: [ownExamplesFor(config)], areShards: false },
    config.partition === 'owners' ? { ...config, partition: 'iid' } : config,
  )
  for (const note of notes) addToLog('warning', note)
  return shards
}
