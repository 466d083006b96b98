import type { ShownRoom, ShownTab } from '../../../../app/api/base.ts'
import type { Examples, RunConfig } from '../../../../engine/index.ts'
import { resolveOwnImageFormat } from '../../../../engine/index.ts'
import { drawingsOf } from './drawings.ts'
import { inShape } from './own-images.ts'
import { teachTexts } from './texts.ts'

/** What a room needs to know of somebody who brings pictures. */
export type Person = Pick<
  ShownTab,
  'id' | 'name' | 'self' | 'pictures' | 'busy' | 'sitsOut' | 'largePicturesSeconds'
>

interface Friend extends Person {
  /** name of the class that it has drawn */
  draws: string
}

/** What friends draw. Something must be left for the person who is alone. */
const KNOWN = ['Sun', 'House']
/** How many drawings each friend has made. */
const DRAWINGS = 20

/**
 * Whoever is alone in a room has simulated friends, so that nobody needs a second person to see
 * what others contribute: one for each class that a friend can draw and this tab has no pictures
 * of.
 */
export function friendsIn({ tabs, classes }: Pick<ShownRoom, 'tabs' | 'classes'>): Friend[] {
  const [self, ...others] = tabs
  if (!self || others.length > 0) return []
  return classes
    .filter(
      ({ key, name }) =>
        KNOWN.includes(name) && !self.pictures.some((own) => own.key === key && own.count > 0),
    )
    .map(({ key, name }, i) => ({
      id: `friend ${name}`,
      name: teachTexts.friend(i + 1),
      draws: name,
      self: false,
      pictures: [{ key, count: DRAWINGS }],
      busy: false,
      sitsOut: false,
      largePicturesSeconds: null,
    }))
}

/** The pictures of the friends in a run, one after the other. */
export const picturesOfFriends = (
  room: Pick<ShownRoom, 'tabs' | 'classes'>,
  { classNames, ...format }: RunConfig,
): Examples[] =>
  friendsIn(room).map(({ draws }) => {
    const drawings = drawingsOf(draws, DRAWINGS).map((picture) =>
      inShape(picture, resolveOwnImageFormat(format).imageShape),
    )
    const images = new Uint8Array(drawings.length * drawings[0].length)
    drawings.forEach((drawing, i) => images.set(drawing, i * drawing.length))
    return { images, labels: new Uint8Array(drawings.length).fill(classNames.indexOf(draws)) }
  })
