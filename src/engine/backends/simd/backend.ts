import type { NetworkPlan } from '../../plan/compile.ts'
import { PlanCache } from '../plans.ts'
import type { Backend, BackendChoice, BackendName } from '../types.ts'
import { type CpuPlan, compileForCpu } from './compiled.ts'
import { createSimdVectorSpace } from './device.ts'
import { type Heap, openHeap } from './heap.ts'
import { Helper } from './helpers.ts'
import { createSimdRunner } from './runner.ts'

/**
 * Starts the compiled engine on the CPU. @throws LabError `backend` if its kernels cannot be loaded
 */
export async function openSimdBackend(choice: BackendChoice): Promise<Backend> {
  const { heap, plans } = await openHeapAndPlans(choice.name)
  let helpers: Helper[] = []
  return {
    choice,
    vectors: (size) => createSimdVectorSpace(size, heap),
    runner: (model) => createSimdRunner(model, heap, plans, () => helpers),
    shareBatches(ports) {
      for (const helper of helpers) if (!ports.includes(helper.port)) helper.end()
      helpers = ports.map(
        (port) => helpers.find((helper) => helper.port === port) ?? new Helper(port),
      )
    },
    usable: () => true,
    allocations: () => heap.blocks,
  }
}

/**
 * Creates a WebAssembly memory, and the cache of the plans that are compiled for it.
 * @throws LabError `backend` if the kernels cannot be loaded
 */
export async function openHeapAndPlans(
  name: BackendName,
): Promise<{ heap: Heap; plans: PlanCache<CpuPlan> }> {
  const heap = await openHeap(name)
  return { heap, plans: new PlanCache((plan: NetworkPlan) => compileForCpu(plan, heap)) }
}
