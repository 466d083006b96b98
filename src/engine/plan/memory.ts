/*
 * Assigns the regions of a plan, which are its tensors, to reusable slots of memory, as a compiler
 * allocates registers.
 */

import { listRegions, type Operation, type Region } from './operations.ts'
import { pairFusableOperations } from './pairs.ts'

/** Where regions are stored. A slot of memory can hold several regions one after the other. */
export interface PlanMemory {
  /** size of each slot in floats */
  slots: number[]
  /** the slot of each region, by its id */
  slotByRegion: Map<number, number>
}

/**
 * Gives each region a slot from its first to its last operation, where a fused pair counts as one
 * operation. A region takes the free slot that fits best, if it is at most twice its size, and
 * otherwise a new one. Regions in `outputRegions` keep their slot to the end.
 */
export function assignMemorySlots(operations: Operation[], outputRegions: Region[]): PlanMemory {
  const steps = pairFusableOperations(operations).map((step) => step.flatMap(listRegions))
  const lastUse = new Map<number, number>()
  steps.forEach((regions, stepIndex) => {
    for (const { id } of regions) lastUse.set(id, stepIndex)
  })
  for (const { id } of outputRegions) lastUse.set(id, steps.length)

  const slotSizes: number[] = []
  const slotByRegion = new Map<number, number>()
  const freeSlots = new Set<number>()
  steps.forEach((regions, stepIndex) => {
    for (const region of regions) {
      if (slotByRegion.has(region.id)) continue
      let slot = findBestFit(slotSizes, freeSlots, region.size)
      if (slot === null) slot = slotSizes.push(region.size) - 1
      freeSlots.delete(slot)
      slotByRegion.set(region.id, slot)
    }
    for (const { id } of regions)
      if (lastUse.get(id) === stepIndex) freeSlots.add(slotByRegion.get(id) as number)
  })
  return { slots: slotSizes, slotByRegion }
}

function findBestFit(slotSizes: number[], freeSlots: Set<number>, size: number): number | null {
  let bestSlot: number | null = null
  for (const slot of freeSlots)
    if (
      slotSizes[slot] >= size &&
      slotSizes[slot] <= 2 * size &&
      (bestSlot === null || slotSizes[slot] < slotSizes[bestSlot])
    )
      bestSlot = slot
  return bestSlot
}
