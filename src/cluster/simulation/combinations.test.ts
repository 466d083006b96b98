// @module-tag long
/* Random combinations of features. TABSWARM_COMBINATIONS says how many each algorithm gets. */

import { expect, it } from 'vitest'
import {
  algorithms,
  loadEvaluationSet,
  parseChoices,
  type RunConfig,
  randomStream,
  shapes10,
  tryResolveConfig,
} from '../../engine/index.ts'
import { classify } from '../../extras/own-data/inference/classify.ts'
import { packWorker, unpackWorker } from '../checkpoint/checkpoint.ts'
import { toModelWithProvenance } from '../model-files/models-of-runs.ts'
import { readSafetensors, writeSafetensors } from '../model-files/safetensors.ts'
import { simd, smallNetwork } from '../worker/cluster.fixture.ts'
import { createSimulation, saveAllWorkers } from './simulation.ts'
import type { SimulatedWorkerState } from './types.ts'

const features: object[] = [
  smallNetwork,
  { ...smallNetwork, calibrationImages: 16, freezeBatchNorm: 0.5 },
  { valueBits: 4 },
  { compressUpdates: true, compressor: 'top-k', valueBits: 1 },
  { aggregation: 'server', compressDownlink: true },
  { optimizer: 'adamw', learningRate: 0.002 },
  { optimizer: 'muon', learningRate: 0.002 },
  { personal: 'fedper' },
  { secureAggregation: true },
  { differentialPrivacy: true, repeatableNoise: true },
  { participation: 0.5 },
  { speedRatio: 2 },
  { dropRate: 0.2 },
  { topology: 'one-peer-exponential' },
  { partition: 'dirichlet-uneven' },
  { float16: true },
  { clipNorm: 1 },
  { fineTuneSteps: 2 },
  { robustAggregation: 'median', topology: 'complete' },
  { clients: 20, clientsPerRound: 4 },
]

/** Runs to the end, or to the first end of a round from step `until` on. */
async function trained(config: RunConfig, saved?: SimulatedWorkerState[], until?: number) {
  const found = { hash: '', accuracy: 0, weights: new Float32Array() as Float32Array }
  const simulation = await createSimulation({
    run: 'combined',
    config,
    saved,
    backend: simd,
    onPaused: () => simulation.stop(),
    onEvent(event) {
      if (event.type === 'finished') found.hash = event.parametersSha256
      if (event.type === 'evaluation') found.accuracy = Number(event.averagedAccuracy)
    },
    onInsight(insight) {
      if (insight.type === 'models' && insight.rank === 0) found.weights = insight.averaged
    },
  })
  simulation.runUntil(until ?? null)
  await simulation.run()
  const workers = await Promise.all(
    (await saveAllWorkers(simulation)).map(async (worker) =>
      unpackWorker(new Blob(await packWorker(worker))),
    ),
  )
  await simulation.dispose()
  return { ...found, workers }
}

it.each(algorithms.map(({ id }, index) => [id, index] as const))(
  '%s resumes and grows longer bitwise, and its file has the reported accuracy',
  async (algorithm, index) => {
    const random = randomStream(index, 'losses')
    for (let trial = 0; trial < Number(process.env.TABSWARM_COMBINATIONS ?? 2); trial++) {
      const plain = {
        algorithm,
        steps: 13,
        trainImages: 80,
        testImages: 20,
        batchSize: 2,
        evaluateEvery: 0,
        schedule: 'constant',
      }
      let chosen = parseChoices(algorithm === 'relay-sgd' ? { ...plain, topology: 'chain' } : plain)
      for (let tries = 0; tries < 6; tries++) {
        const more = { ...chosen, ...parseChoices(features[random.integer(features.length)]) }
        if (tryResolveConfig(more).issues.length === 0) chosen = more
      }
      const { config } = tryResolveConfig(chosen)
      const cut = 1 + random.integer(8)
      const about = JSON.stringify({ ...chosen, cut })
      const whole = await trained(config)
      expect(
        (await trained(config, (await trained(config, undefined, cut)).workers)).hash,
        about,
      ).toBe(whole.hash)
      // These follow from the length of a run.
      if (config.freezeBatchNorm === 0 && !('averagingEnd' in config.algorithm))
        expect(
          (await trained(config, (await trained({ ...config, steps: cut })).workers)).hash,
          `longer: ${about}`,
        ).toBe(whole.hash)
      const { images, labels } = await loadEvaluationSet(shapes10, config)
      const all = await classify(
        readSafetensors(writeSafetensors(toModelWithProvenance(config, whole.weights))),
        images,
      )
      const right = labels.filter(
        (label, k) =>
          all.indexOf(Math.max(...all.subarray(10 * k, 10 * k + 10)), 10 * k) === 10 * k + label,
      )
      expect(right.length / labels.length, about).toBe(whole.accuracy)
    }
  },
  600_000,
)
