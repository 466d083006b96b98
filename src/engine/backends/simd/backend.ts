import type { NetworkPlan } from '../../plan/compile.ts'
import { Plans } from '../plans.ts'
import type { Backend, BackendChoice, BackendName } from '../types.ts'
import { compileForCpu, type PlanInMemory } from './compiled.ts'
import { type Heap, openHeap } from './heap.ts'
import { Helper } from './helpers.ts'
import { simdRunner } from './runner.ts'
import { simdVectors } from './vector.ts'

/**
 * Starts the compiled engine on the CPU. @throws LabError `backend` if its kernels cannot be loaded
 */
export async function openSimd(choice: BackendChoice): Promise<Backend> {
  const { heap, plans } = await openParts(choice.name)
  let helpers: Helper[] = []
  return {
    choice,
    vectors: (size) => simdVectors(size, heap),
    runner: (model) => simdRunner(model, heap, plans, () => helpers),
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
 * Creates the parts of a backend on the CPU, with memory of their own.
 * @throws LabError `backend` if the kernels cannot be loaded
 */
export async function openParts(
  name: BackendName,
): Promise<{ heap: Heap; plans: Plans<PlanInMemory> }> {
  const heap = await openHeap(name)
  return { heap, plans: new Plans((plan: NetworkPlan) => compileForCpu(plan, heap)) }
}
