import type { Base } from '../../models/types.ts'
import type { NetworkPlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { holdBase, valuesOfBase } from '../base-weights.ts'
import type { Heap } from './heap.ts'
import { type BoundOperation, type Layout, stepOf } from './steps.ts'

/** A plan with its own memory. Running it allocates nothing. */
export interface PlanInMemory {
  plan: NetworkPlan
  layout: Layout
  steps: (BoundOperation & { operation: Operation })[]
  scratch: number
  /** size of its memory */
  bytes: number
  /** set while a run of it waits for other threads; no other run may begin then */
  inUse?: Promise<boolean>
  destroy(): void
}

/** Allocates the memory of a plan. @throws LabError `backend` if there is not enough */
export function compileForCpu(plan: NetworkPlan, heap: Heap): PlanInMemory {
  const taken: number[] = []
  let bytes = 0
  const take = (floats: number) => {
    const address = heap.allocate(floats)
    taken.push(address)
    bytes += floats * 4
    return address
  }
  const base = plan.model.base && baseIn(heap, plan.model.base)
  const destroy = () => {
    base?.release()
    for (const address of taken) heap.release(address)
  }
  try {
    const labelBytes = plan.batch * plan.model.positions * (plan.model.extras.regression ? 4 : 1)
    const slots = plan.memory.slots.map(take)
    const layout: Layout = {
      of: ({ id }) => slots[plan.memory.slotOf.get(id) as number],
      labels: take(Math.ceil(labelBytes / 4)),
      pixels: take(plan.images.size / 4),
      crops: take(plan.batch),
      seeds: take(plan.batch),
      table: take(plan.model.imageShape[2] * 256),
      base: base?.copy,
      folded: plan.operations.some(({ op }) => op === 'fold') ? take(plan.model.size) : undefined,
    }
    // A plan can run with fewer images than it has room for, and the labels of the others must be
    // valid.
    heap.bytes(layout.labels, labelBytes).fill(0)
    const steps = plan.operations.map((operation) => ({
      operation,
      ...stepOf(operation, heap.kernels, layout),
    }))
    const scratch = take(Math.max(0, ...steps.map((step) => step.scratch ?? 0)))
    return { plan, layout, steps, scratch, bytes, destroy }
  } catch (error) {
    destroy()
    throw error
  }
}

const baseIn = (heap: Heap, base: Base) =>
  holdBase(heap, base, () => {
    const address = heap.allocate(base.size)
    valuesOfBase(base, heap.floats(address, base.size))
    return { copy: address, release: () => heap.release(address) }
  })
