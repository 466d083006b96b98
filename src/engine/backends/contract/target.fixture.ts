import type { NetworkPlan } from '../../plan/compile.ts'
import type { Region } from '../../plan/operations.ts'
import { chooseBackend } from '../choose.ts'
import { openBackend } from '../index.ts'
import type { Backend, BackendName, CompiledBackendName } from '../types.ts'

/** The memory of a plan, before or after it runs. */
export interface Contents {
  /** the values of each region and of the guard behind it */
  regions: Map<Region, Float32Array>
  parameters: Float32Array
  gradient: Float32Array
  state: Float32Array
  labels: number[]
}

const backends = new Map<BackendName, Promise<Backend>>()

/**
 * Opens a backend once for all contracts, because a GPU would compile its kernels again for each.
 */
export function getTargetBackend(name: BackendName): Promise<Backend> {
  const backend = backends.get(name) ?? chooseBackend(name).then(openBackend)
  backends.set(name, backend)
  return backend
}

/**
 * A device that runs compiled plans. All devices of the engine must pass the tests in this folder.
 */
export interface Target {
  name: CompiledBackendName
  /**
   * Runs a plan twice with the same contents, so that the memory that kernels share is dirty the
   * second time.
   * @param variant selects one of the ways in which a device can compute; 0 is the usual one
   */
  run(plan: NetworkPlan, contents: Contents, variant: number): Promise<Contents>
}
