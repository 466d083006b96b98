// @module-tag long

import { expect, it } from 'vitest'
import { getTargetBackend } from '../../../engine/backends/contract/target.fixture.ts'
import { buildBaseModel, resolveConfig, withGroups } from '../../../engine/index.ts'
import { measureErrorsAgainstPytorch } from './cases.fixture.ts'
import { importOnnx } from './index.ts'

const urls = import.meta.glob<string>(['./cases/*', './kinds/*'], {
  query: '?url',
  import: 'default',
  eager: true,
})
const read = async (name: string, folder = 'cases') =>
  new Uint8Array(await (await fetch(urls[`./${folder}/${name}`])).arrayBuffer())

it.each(['mixed', 'vit'])(
  '%s has PyTorch’s logits, gradients and running statistics on WebGPU',
  async (name) => {
    const errors = await measureErrorsAgainstPytorch(
      await read(`${name}.good.onnx`),
      await read(`${name}.safetensors`),
      await getTargetBackend('wgsl'),
    )
    expect(Math.max(...Object.values(errors)), JSON.stringify(errors)).toBeLessThan(1e-3)
  },
)

it.each(['fine-tuned', 'tied', 'norms'])(
  '%s agrees with its witness on WebGPU, and passes the self-test with its frozen tensors',
  async (name) => {
    const backend = await getTargetBackend('wgsl')
    const { settings, listNotes } = await importOnnx(await read(`${name}.onnx`, 'kinds'), {
      name,
      backend,
    })
    const { config } = resolveConfig(settings)
    expect(listNotes(config).join()).toMatch(/e-[4-9] in the worst gradient/)
    expect(
      (await backend.runner(withGroups(buildBaseModel(config), config)).prepare(10))?.gradient,
    ).toBeLessThan(1e-3)
  },
)
