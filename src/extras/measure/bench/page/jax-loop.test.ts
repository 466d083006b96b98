import { expect, it } from 'vitest'
import {
  buildModel,
  buildNormalizationTable,
  type ModelName,
  type StoredImages,
  shapes10,
} from '../../../../engine/index.ts'
import { type EngineName, openEngineLoop } from './port.ts'

/** A batch of one image. */
const images: StoredImages = {
  bytes: Uint8Array.from(
    { length: 32 * 32 * 3 },
    (_, i) => 128 + 60 * Math.sin(i * 0.013) + 60 * Math.cos(i * 0.7),
  ),
  crops: new Int8Array(3),
  table: buildNormalizationTable({ mean: [0.5, 0.5, 0.5], std: [0.25, 0.25, 0.25] }),
}
const open = (engine: EngineName, name: ModelName) =>
  openEngineLoop(engine, buildModel(name, shapes10.manifest), { images, labels: Uint8Array.of(3) })

// ResNet20 is not here, because it has the same layers as cnn. The bench also compares the losses
// of every model that it measures.
it.each(['cnn', 'vit'] as const)(
  'jax-js trains the same %s as tfjs',
  { tags: 'long' },
  async (name) => {
    const [jax, tfjs] = [await open('jax-js-wasm', name), await open('tfjs-wasm', name)]
    for (let step = 0; step < 3; step++) {
      const expected = await tfjs.step()
      expect(Math.abs((await jax.step()) - expected) / expected).toBeLessThan(1e-3)
    }
  },
)

it('says which layer is missing in jax-js', async () => {
  const loop = await open('jax-js-wasm', 'resnet20-bn')
  await expect(loop.step()).rejects.toThrow(
    'jax-js: the layer batch-norm of this model is not written for it',
  )
})
