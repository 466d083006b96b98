/* A room normalizes images with the pooled statistics of its tabs, on their owners' terms. */

import { expect, it, vi } from 'vitest'
import { useLab } from '../../../app/api/lab.ts'
import { freshDevices } from '../../../cluster/terms/terms.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { prepareOwnDataLaunch } from '../page/own-examples.ts'
import { ownDataInRoom } from './index.ts'
import { waitForAgreement } from './table-sums.fixture.ts'
import { getTableSums } from './table-sums.ts'

const { world, enterAll } = freshDevices(ownDataInRoom)
useLab.setState(({ room }) => ({ room: { ...room, classes: [] } }))

/** Each device has 20 images of one dark shade: 0, 10 or 20. */
async function enterWithImages(devices: string[]) {
  const pages = await enterAll(devices)
  const samples = pages.map((page, i) => {
    const sample = vi.fn(() => [new Uint8Array(3_072).fill(10 * i)])
    getTableSums(page).setImages(sample)
    page.coordinator.updateAbout({ pictures: [{ key: 'a', count: 20 }] })
    return sample
  })
  await world.settle(3_000)
  const launch = async () => {
    const config = {
      dataset: 'own',
      classNames: ['a', 'b'],
      model: 'cnn-tiny',
      workers: pages.length,
    }
    const prepared = prepareOwnDataLaunch({ config, simulated: false, kind: 'new' }, pages[0])
    return parseRunConfig((await waitForAgreement(world, prepared)).config).imageStatistics
  }
  return { pages, samples, launch }
}

it('three devices pool the mean and standard deviation of their images', {
  tags: 'long',
}, async () => {
  const { launch } = await enterWithImages(['ada', 'ben', 'eva'])
  expect(await launch()).toBe('0.0392,0.0392,0.0392/0.032,0.032,0.032')
})

it('two devices, which cannot mask them, do so only once both have agreed', async () => {
  const { pages, samples, launch } = await enterWithImages(['ada', 'ben'])
  expect(await launch()).toBe('cifar10')
  for (const sample of samples) expect(sample).not.toHaveBeenCalled()
  for (const { coordinator } of pages) coordinator.terms.agree('pictures')
  await world.settle(3_000)
  expect(await launch()).toBe('0.0196,0.0196,0.0196/0.0196,0.0196,0.0196')
})

it('an owner with differential privacy answers no request for them', async () => {
  const { pages, samples, launch } = await enterWithImages(['ada', 'ben', 'eva'])
  pages[1].coordinator.terms.choose('pictures', { differentialPrivacy: true })
  await world.settle(3_000)
  expect(await launch()).toBe('cifar10')
  // A modified tab asks although it knows the terms.
  const requester = getTableSums(pages[0])
  vi.spyOn(requester, 'countObjectors').mockReturnValue(0)
  expect(await waitForAgreement(world, requester.measureImages())).toBeNull()
  expect(samples[1]).not.toHaveBeenCalled()
})
