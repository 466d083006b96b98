import { expect, it } from 'vitest'
import { chooseBackend, openBackend, readPastConfig } from '../../../engine/index.ts'
import { openOwnData } from './loader.ts'

const backend = await openBackend(await chooseBackend('simd'))

/** Loads ten images for a checkpoint of this version, which had other pixels in `count` images. */
function continueWithOtherPixels(version: number, count: number) {
  const config = readPastConfig({ version, dataset: 'own', classNames: ['a', 'b'], workers: 1 })
  const labels = Uint8Array.from({ length: 10 }, (_, i) => i % 2)
  const images = Uint8Array.from({ length: 10 * 32 * 32 * 3 }, (_, i) => i % 251)
  const { load } = openOwnData({ config, backend, userExamples: [{ images, labels }] }, {})
  return load({ config, worker: 0, expectedIdentity: { count, fingerprint: 'other' } })
}

it('refuses to continue a checkpoint with other images', async () => {
  await expect(continueWithOtherPixels(10, 10)).rejects.toThrow('has other ones now')
})

it('compares only the number of images if the checkpoint’s release scaled them in another way', async () => {
  expect((await continueWithOtherPixels(5, 10)).identity?.count).toBe(10)
  await expect(continueWithOtherPixels(5, 11)).rejects.toThrow('had 11, and has 10 now')
})
