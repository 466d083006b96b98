import { type Operation, type Region, regionsOf } from './operations.ts'
import { pairUp } from './pairs.ts'

/** Where regions are stored. A slot of memory can hold several regions one after the other. */
export interface PlanMemory {
  /** size of each slot in floats */
  slots: number[]
  /** the slot of each region, by its id */
  slotOf: Map<number, number>
}

/**
 * Gives each region a slot from its first to its last operation, where a pair counts as one
 * operation. A region takes the free slot that fits best, if it is at most twice its size, and
 * otherwise a new one. Regions in `kept` keep their slot to the end.
 */
export function layOut(operations: Operation[], kept: Region[]): PlanMemory {
  const steps = pairUp(operations).map((step) => step.flatMap(regionsOf))
  const lastUse = new Map<number, number>()
  steps.forEach((regions, at) => {
    for (const { id } of regions) lastUse.set(id, at)
  })
  for (const { id } of kept) lastUse.set(id, steps.length)

  const slots: number[] = []
  const slotOf = new Map<number, number>()
  const free = new Set<number>()
  steps.forEach((regions, at) => {
    for (const region of regions) {
      if (slotOf.has(region.id)) continue
      let slot = bestFit(slots, free, region.size)
      if (slot === null) slot = slots.push(region.size) - 1
      free.delete(slot)
      slotOf.set(region.id, slot)
    }
    for (const { id } of regions) if (lastUse.get(id) === at) free.add(slotOf.get(id) as number)
  })
  return { slots, slotOf }
}

function bestFit(slots: number[], free: Set<number>, size: number): number | null {
  let best: number | null = null
  for (const slot of free)
    if (
      slots[slot] >= size &&
      slots[slot] <= 2 * size &&
      (best === null || slots[slot] < slots[best])
    )
      best = slot
  return best
}
