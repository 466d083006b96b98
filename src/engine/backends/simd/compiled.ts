/*
 * Prepares a plan (the list of operations of a model's passes) for the CPU: allocates memory for
 * its values, and binds each operation to its kernel and its addresses.
 */

import type { Base } from '../../models/types.ts'
import type { NetworkPlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { acquireBaseWeights, unpackBaseWeights } from '../base-weights.ts'
import type { Heap } from './heap.ts'
import { type BoundOperation, bindOperation, type PlanAddresses } from './steps.ts'

/** A plan with its own memory. Running it allocates nothing. */
export interface CpuPlan {
  plan: NetworkPlan
  layout: PlanAddresses
  steps: (BoundOperation & { operation: Operation })[]
  scratchAddress: number
  /** The size of its memory. */
  bytes: number
  /** Set while a run of this plan waits for other threads. No other run may begin then. */
  pendingRun?: Promise<boolean>
  destroy(): void
}

/** Allocates the memory of a plan. @throws LabError `backend` if there is not enough */
export function compileForCpu(plan: NetworkPlan, heap: Heap): CpuPlan {
  const allocatedAddresses: number[] = []
  let bytes = 0
  const allocate = (floats: number) => {
    const address = heap.allocate(floats)
    allocatedAddresses.push(address)
    bytes += floats * 4
    return address
  }
  const baseWeights = plan.model.base && acquireBaseInHeap(heap, plan.model.base)
  const destroy = () => {
    baseWeights?.release()
    for (const address of allocatedAddresses) heap.release(address)
  }
  try {
    const labelBytes = plan.batch * plan.model.positions * (plan.model.extras.regression ? 4 : 1)
    const slotAddresses = plan.memory.slots.map(allocate)
    const layout: PlanAddresses = {
      addressOf: ({ id }) => slotAddresses[plan.memory.slotByRegion.get(id) as number],
      labels: allocate(Math.ceil(labelBytes / 4)),
      /**
       * Stored images have one byte for each value. `table` maps each byte of each channel to its
       * normalized value.
       */
      pixels: allocate(plan.images.size / 4),
      crops: allocate(plan.batch),
      seeds: allocate(plan.batch),
      table: allocate(plan.model.imageShape[2] * 256),
      base: baseWeights?.copy,
      folded: plan.operations.some(({ op }) => op === 'fold')
        ? allocate(plan.model.size)
        : undefined,
    }
    // A plan can run with fewer images than it has room for, and the labels of the unused places
    // must be valid too.
    heap.bytes(layout.labels, labelBytes).fill(0)
    const steps = plan.operations.map((operation) => ({
      operation,
      ...bindOperation(operation, heap.kernels, layout),
    }))
    const scratch = allocate(Math.max(0, ...steps.map((step) => step.scratch ?? 0)))
    return { plan, layout, steps, scratchAddress: scratch, bytes, destroy }
  } catch (error) {
    destroy()
    throw error
  }
}

/** Copies a pretrained model's frozen weights into the heap, unless another plan has done so. */
const acquireBaseInHeap = (heap: Heap, baseWeights: Base) =>
  acquireBaseWeights(heap, baseWeights, () => {
    const address = heap.allocate(baseWeights.size)
    unpackBaseWeights(baseWeights, heap.floats(address, baseWeights.size))
    return { copy: address, release: () => heap.release(address) }
  })
