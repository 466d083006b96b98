import type { RunConfigInput } from '../src/engine/index.ts'
import { expect, quickRun, test } from './lab-fixture.ts'

const block = [{ op: 'conv', out: 96, stride: 2 }, { op: 'batch-norm' }, { op: 'relu' }]
const compressed: RunConfigInput = {
  ...quickRun,
  ...{
    model: 'own-layers',
    layers: JSON.stringify([...block, ...block, ...block, { op: 'mean-pool' }]),
    backend: 'simd',
    workers: 3,
    steps: 4,
    batchSize: 2,
    testImages: 12,
    calibrationImages: 12,
  },
  compressUpdates: true,
  compressor: { id: 'chunk-top-k', ratio: 0.05 },
}

test('tabs with compressed updates and a calibration end as the simulation does, and WebRTC counts the same bytes', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(3, '', 1)
  const ended = async (config: RunConfigInput, simulated: boolean) => {
    await tab.showsNextRun(() => tab.start({ ...compressed, ...config }, { simulated }))
    await tab.waitForPhase('finished')
    const summary = await tab.summary()
    return {
      hash: summary?.parametersSha256,
      accuracy: summary?.accuracy,
      payload: summary?.sentBytes.payload,
    }
  }
  for (const config of [
    {
      algorithm: { id: 'd-muon' },
      steps: 2,
      freezeBatchNorm: 0.5,
      valueBits: 1,
      aggregation: 'server',
      compressDownlink: true,
    },
    {
      algorithm: { id: 'diloco', localSteps: 2 },
      valueBits: 1,
      aggregation: 'server',
      compressDownlink: true,
    },
    { algorithm: { id: 'qg-dsum', localSteps: 2 }, valueBits: 2 },
    { algorithm: { id: 'gt-muon' }, compressor: { id: 'low-rank', modelPeriod: 2 } },
  ] as RunConfigInput[]) {
    const inTabs = await ended(config, false)
    // A single dense model has 680 kB. Low-rank trackers go over six links in each of four steps.
    expect(inTabs.payload).toBeLessThan(config.compressor ? 24 * 68_000 : 136_000)
    const uncounted = async () =>
      (await tab.links()).map(
        ({ sent, measured }) => (measured?.sent ?? 0) - sent.payload - sent.framing - sent.control,
      )
    await expect.poll(uncounted).toEqual([0, 0])
    expect(await ended(config, true)).toEqual(inTabs)
  }
})
