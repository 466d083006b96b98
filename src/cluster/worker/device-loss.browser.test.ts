// @module-tag long

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { chooseBackend, type MetricEvent, openBackend, parseRunConfig } from '../../engine/index.ts'
import { simulate } from '../simulation/simulation.ts'

const { requestDevice } = GPUAdapter.prototype
const devices: GPUDevice[] = []
beforeAll(() => {
  GPUAdapter.prototype.requestDevice = async function (...given) {
    const device = await requestDevice.apply(this, given)
    devices.push(device)
    return device
  }
})
afterAll(() => {
  GPUAdapter.prototype.requestDevice = requestDevice
})

const config = parseRunConfig({
  backend: 'wgsl',
  model: 'cnn-tiny',
  topology: 'ring',
  algorithm: { id: 'gt-dsum' },
  workers: 2,
  trainImages: 20,
  testImages: 10,
  batchSize: 4,
  steps: 16,
  evaluateEvery: 0,
  learningRate: 0.01,
})

/**
 * Runs two workers on one device. The accident happens after the fourth step of the first worker,
 * and `times` - 1 more times after its first step on the next device. `events` is filled even if
 * the run fails.
 */
async function runWith(
  accident: (device: GPUDevice) => void,
  times: number,
  events: MetricEvent[],
  personal = 'none',
): Promise<void> {
  let due: number | null = 3
  await simulate({
    run: 'device-loss',
    config: { ...config, personal },
    backend: await openBackend(await chooseBackend('wgsl')),
    onEvent(event) {
      events.push(event)
      if (event.rank !== 0) return
      if (event.type === 'view' && --times > 0) due = 0
      if (event.type !== 'step' || due === null || event.step < due) return
      due = null
      accident(devices[devices.length - 1])
    },
  })
}

/** Expects that both workers continued on another device and reported this reason. */
function expectAnother(events: MetricEvent[], reason: RegExp): void {
  const views = events.filter((event) => event.type === 'view')
  expect(views.map(({ rank, view, members }) => [rank, view, members])).toEqual([
    [0, 2, 2],
    [1, 2, 2],
  ])
  expect(views[0].message).toMatch(reason)
}

describe('training on a WebGPU device', () => {
  it('goes on with another when it refuses a command', async () => {
    const events: MetricEvent[] = []
    await runWith((device) => device.createBuffer({ size: 4, usage: 0 }), 1, events)
    expect(devices).toHaveLength(2)
    expectAnother(events, /the GPU reports/)
    const finished = events.filter((event) => event.type === 'finished')
    expect(finished.map(({ steps }) => steps)).toEqual([16, 16])
    expect(finished[0].parametersSha256).toBe(finished[1].parametersSha256)
  })

  it('goes on with personal tensors too', async () => {
    const events: MetricEvent[] = []
    await runWith((device) => device.destroy(), 1, events, 'fedper')
    expectAnother(events, /the GPU was lost/)
    expect(events.filter((event) => event.type === 'finished')).toHaveLength(2)
  })

  it('goes on with another when it is lost, and stops when that is lost within a minute, and says so', async () => {
    const events: MetricEvent[] = []
    await expect(runWith((device) => device.destroy(), 2, events)).rejects.toThrow(
      /the GPU was lost .*Device lost twice within a minute/,
    )
    expectAnother(events, /the GPU was lost/)
  })
})
