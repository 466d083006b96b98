/*
 * What the tabs of a room say about the amount of their data, and the protection that follows from
 * their terms. A tab says only a rounded total, because any device may enter the room and read it.
 */

import {
  type About,
  type DataKind,
  findStrictestTerms,
  listTrainingTabs,
  type Proposal,
  type Tab,
} from '../../../cluster/index.ts'
import { MIN_EXAMPLES, roundDownCount, sum } from '../../../engine/index.ts'
import { ALL_CLASSES_KEY, type ImageCounts } from './taught-classes.ts'

/** Returns the number of examples of one kind that a tab says it has. */
export function countExamples(
  { pictures, passages, table }: Pick<About, DataKind>,
  kind: DataKind,
): number {
  if (kind === 'pictures') return sum(pictures.map(({ count }) => count))
  return (kind === 'passages' ? passages : table?.outline.rows) ?? 0
}

/** Returns what a tab may publish of its number of images in each class. */
export function toPublicImageCounts(counts: ImageCounts): ImageCounts {
  const count = roundDownCount(sum(counts.map(({ count }) => count)))
  return count > 0 ? [{ key: ALL_CLASSES_KEY, count }] : []
}

/** Returns the strictest terms of the tabs that would train on data of this kind. */
export function proposeForRoom(
  { room, coordinator }: Pick<Tab, 'room' | 'coordinator'>,
  kind: DataKind,
): Proposal {
  const { tabs: aboutByTab, assignment } = coordinator.getState()
  const owners = listTrainingTabs(room.getState().tabs, assignment).flatMap(({ id, self }) => {
    const published = aboutByTab.get(id)
    if (!published || published.busy) return []
    // What this tab's user has just chosen may still be on its way to the host.
    const about = self ? { ...published, ...coordinator.terms.getState() } : published
    return countExamples(about, kind) >= MIN_EXAMPLES ? [about] : []
  })
  return findStrictestTerms(kind, owners, coordinator.terms.listDevicesInRoom())
}

/** A simulation sends nothing, but its model may be passed on, so it gets the DP of the terms. */
export function proposeForSimulation({ coordinator }: Tab, kind: DataKind): Proposal {
  const { differentialPrivacy, maxEpsilon } = coordinator.terms.get(kind)
  return { secureAggregation: false, targetEpsilon: differentialPrivacy ? maxEpsilon : undefined }
}
