/*
 * Times whole rounds of simulated workers: gradients, compression, gossip and the optimizer. The
 * settings are those of the README's figures, but the images are generated, so nothing is downloaded.
 */

import { simulate } from '../../../cluster/index.ts'
import {
  type BackendName,
  BackendSelector,
  getWorkload,
  parseChoices,
  type RunConfig,
  resolveConfig,
} from '../../../engine/index.ts'

const settingsByTitle = {
  'the CIFAR-10 run, 4 workers': { workers: 4 },
  'Table 2 with low rank, 8 workers': { workers: 8, compressor: 'low-rank', batchSize: 86 },
}

/** The first steps also compile formulas, and draw the images. */
const WARM_UP_STEPS = 30
/** More than any GPU takes in a measurement. BatchNorm stays unfrozen, which is slower. */
const MAX_STEPS = 100_000

interface RoundSpeed {
  title: string
  roundMs: number
}

export async function measureRounds(engine: BackendName, seconds: number): Promise<RoundSpeed[]> {
  const speeds: RoundSpeed[] = []
  for (const [title, settings] of Object.entries(settingsByTitle)) {
    const { config: recipe } = resolveConfig(
      parseChoices({ recipe: 'cifar10-resnet20', ...settings }),
    )
    const config: RunConfig = {
      ...recipe,
      ...{ dataset: 'shapes10', trainImages: 4_000, testImages: 10 },
      ...{ steps: MAX_STEPS, evaluateEvery: 0, freezeBatchNorm: 0 },
    }
    const selector = new BackendSelector()
    // A workload of one step is not worth autotuning.
    const backend = await selector.open(engine, {
      ...getWorkload(config, config.workers),
      gradients: 1,
    })
    const timesMs: number[] = []
    const end = new AbortController()
    await simulate({
      run: 'bench',
      config,
      backend,
      signal: end.signal,
      onEvent(event) {
        if (event.type !== 'step' || event.rank !== 0 || event.step < WARM_UP_STEPS) return
        if (!end.signal.aborted) timesMs.push(performance.now())
        if (performance.now() - timesMs[0] > 1_000 * seconds && timesMs.length > 1) end.abort()
      },
    }).finally(() => selector.close())
    speeds.push({
      title,
      roundMs: (timesMs[timesMs.length - 1] - timesMs[0]) / (timesMs.length - 1),
    })
  }
  return speeds
}
