import { useEffect } from 'react'
import { create } from 'zustand'
import { sum } from '../../../engine/index.ts'
import { useLab } from '../../lab/store.ts'

/** Names of classes: the one that the user has chosen, and the one that the last run showed. */
const useClassNames = create(() => ({ userClass: '', lastRunClass: '' }))

export const chooseClass = (userClass: string): void => useClassNames.setState({ userClass })

/**
 * Returns the index of the class whose accuracy the workers' tiles show. Unless the user chooses a
 * class, runs that are compared all use the same one, because a different class would look like a
 * difference between the runs.
 * @param shards the number of examples, as `[worker][class]`
 * @param isRunOnScreen the shards are those of the run on screen, and not of the next one
 */
export function useShownClass(
  classes: string[],
  shards: number[][],
  isRunOnScreen: boolean,
): number {
  const { userClass, lastRunClass } = useClassNames()
  const isCompared = useLab(({ earlierRuns }) => earlierRuns.length > 0)
  const keepsLastClass = isCompared && classes.includes(lastRunClass)
  const defaultClass = keepsLastClass ? lastRunClass : classes[findMostUnevenClass(shards)]
  useEffect(() => {
    if (isRunOnScreen && defaultClass) useClassNames.setState({ lastRunClass: defaultClass })
  }, [isRunOnScreen, defaultClass])
  return classes.indexOf(classes.includes(userClass) ? userClass : defaultClass)
}

/**
 * Returns the class of which a single worker has the largest share, so that the others can learn it
 * only through gossip.
 */
function findMostUnevenClass(shards: number[][]): number {
  const largestShares = (shards[0] ?? [])
    .map((_, label) => shards.map((shard) => shard[label]))
    .map((counts) => Math.max(...counts) / sum(counts) || 0)
  return largestShares.lastIndexOf(Math.max(...largestShares))
}
