/* Decides whether the runs of a sweep compute on the GPU or on the CPU. */

import { nodeBackendOptions } from '../../../../cli/system/tunings.ts'
import {
  type BackendChoice,
  BackendSelector,
  getSpeedKey,
  getWorkload,
  isOnGpu,
  type RunConfig,
} from '../../../../engine/index.ts'

/**
 * Returns a function that chooses the backend of a run. Runs side by side share one GPU, but each
 * has cores of its own, so with `auto` the GPU has to beat all `threads`. Runs that differ only in
 * their seed or learning rate get the same verdict.
 */
export function createSweepBackendChooser(
  threads: number,
  backends = new BackendSelector(nodeBackendOptions),
): (config: RunConfig) => Promise<BackendChoice> {
  const verdicts = new Map<string, BackendChoice>()
  return async (config) => {
    const choice = await backends.choose(config.backend, config)
    if (config.backend !== 'auto' || !isOnGpu(choice.name)) return choice
    const workload = getWorkload(config, config.workers)
    const key = `${getSpeedKey(config)} ${config.preferInt16} ${config.workers} ${workload.gradients}`
    try {
      const verdict =
        verdicts.get(key) ?? (await backends.open('auto', workload, { cores: threads })).choice
      verdicts.set(key, verdict)
      return verdict
    } finally {
      // A run opens its own device, in its own thread.
      backends.close()
    }
  }
}
