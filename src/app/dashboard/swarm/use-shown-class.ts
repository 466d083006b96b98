import { useEffect } from 'react'
import { create } from 'zustand'
import { sum } from '../../../engine/index.ts'
import { useLab } from '../../lab/store.ts'

/** Names of classes: the one that the user has chosen, and the one that the last run showed. */
const useClassNames = create(() => ({ chosen: '', ofLastRun: '' }))

export const chooseClass = (chosen: string): void => useClassNames.setState({ chosen })

/**
 * The label of the class that the swarm's figures are about. Runs that are compared keep that of
 * the first one, because figures about different classes would look like an effect.
 * @param isOfRun the shards are those of the run on screen, and not of the next one
 */
export function useShownClass(classes: string[], shards: number[][], isOfRun: boolean): number {
  const { chosen, ofLastRun } = useClassNames()
  const isCompared = useLab(({ earlier }) => earlier.length > 0)
  const isKept = isCompared && classes.includes(ofLastRun)
  const usual = isKept ? ofLastRun : classes[findMostUnevenClass(shards)]
  useEffect(() => {
    if (isOfRun && usual) useClassNames.setState({ ofLastRun: usual })
  }, [isOfRun, usual])
  return classes.indexOf(classes.includes(chosen) ? chosen : usual)
}

/**
 * The class of which a single worker has the largest share, so that the others can learn it only by
 * gossip.
 */
function findMostUnevenClass(shards: number[][]): number {
  const shares = (shards[0] ?? [])
    .map((_, label) => shards.map((own) => own[label]))
    .map((counts) => Math.max(...counts) / sum(counts) || 0)
  return shares.lastIndexOf(Math.max(...shares))
}
