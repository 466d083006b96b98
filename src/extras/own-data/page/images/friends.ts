/*
 * "Friends" are simulated workers with generated drawings. They join a user who is alone in a room
 * (a group of tabs that train together), so that nobody needs a second person to see what federated
 * training adds.
 */

import type { ShownRoom, ShownTab } from '../../../../app/api/base.ts'
import type { Examples, RunConfig } from '../../../../engine/index.ts'
import { resolveOwnImageFormat } from '../../../../engine/index.ts'
import { generateSketches } from './drawings.ts'
import { getOwnImageCounts, reshapeStoredImage } from './own-images.ts'
import { teachTexts } from './texts.ts'

/** A tab or a friend that has images. */
export type Participant = Pick<
  ShownTab,
  'id' | 'name' | 'self' | 'pictures' | 'busy' | 'sitsOut' | 'largePicturesSeconds'
>

interface Friend extends Participant {
  /** the name of the class that the friend has drawn */
  className: string
}

/** The classes that friends draw. "Fish" is left for the user. */
const FRIEND_CLASSES = ['Sun', 'House']
const DRAWINGS_PER_FRIEND = 20

/**
 * Returns one friend for each class that friends can draw and this tab has no images of, or none if
 * the room has other tabs.
 */
export function listSimulatedFriends({
  tabs,
  classes,
}: Pick<ShownRoom, 'tabs' | 'classes'>): Friend[] {
  const [ownTab, ...otherTabs] = tabs
  if (!ownTab || otherTabs.length > 0) return []
  const ownCounts = getOwnImageCounts({ tabs, classes })
  return classes
    .filter(
      ({ key, name }) =>
        FRIEND_CLASSES.includes(name) &&
        !ownCounts.some((classCount) => classCount.key === key && classCount.count > 0),
    )
    .map(({ key, name }, i) => ({
      id: `friend ${name}`,
      name: teachTexts.friend(i + 1),
      className: name,
      self: false,
      pictures: [{ key, count: DRAWINGS_PER_FRIEND }],
      busy: false,
      sitsOut: false,
      largePicturesSeconds: null,
    }))
}

/** Returns the shard of each friend for a run. */
export const buildFriendShards = (
  room: Pick<ShownRoom, 'tabs' | 'classes'>,
  { classNames, ...formatSettings }: RunConfig,
): Examples[] =>
  listSimulatedFriends(room).map(({ className }) => {
    const drawings = generateSketches(className, DRAWINGS_PER_FRIEND).map((image) =>
      reshapeStoredImage(image, resolveOwnImageFormat(formatSettings).imageShape),
    )
    const images = new Uint8Array(drawings.length * drawings[0].length)
    drawings.forEach((drawing, i) => images.set(drawing, i * drawing.length))
    return { images, labels: new Uint8Array(drawings.length).fill(classNames.indexOf(className)) }
  })
