import { expect, it } from 'vitest'
import { backendOf } from '../../../engine/backends/contract/target.fixture.ts'
import { errorsAgainstPytorch } from './cases.fixture.ts'

const urls = import.meta.glob<string>('./cases/*', { query: '?url', import: 'default', eager: true })
const read = async (name: string) => new Uint8Array(await (await fetch(urls[`./cases/${name}`])).arrayBuffer())

it.each(['mixed', 'vit'])('%s has PyTorch’s logits, gradients and running statistics on WebGPU', async (name) => {
  const errors = await errorsAgainstPytorch(await read(`${name}.good.onnx`), await read(`${name}.safetensors`), await backendOf('wgsl'))
  expect(Math.max(...Object.values(errors)), JSON.stringify(errors)).toBeLessThan(1e-3)
})
