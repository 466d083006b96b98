// @module-tag long

import { readFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import {
  createWorkersFromModel,
  readSafetensors,
  toTrainedModel,
  writeSafetensors,
} from '../../cluster/index.ts'
import { buildRunModel } from '../../cluster/worker/run-model.ts'
import {
  type BackendName,
  buildBaseModel,
  buildNormalizationTable,
  chooseBackend,
  getErrorMessage,
  type Lora,
  listTensors,
  openBackend,
  parseRunConfig,
  resolveInputFormat,
  sum,
} from '../../engine/index.ts'
import { writeOnnx } from '../../extras/models/export/onnx.ts'
import { createPeftFiles } from '../../extras/models/export/peft.ts'
import { openBackbone } from '../../extras/own-data/embeddings/embed.ts'
import { classify } from '../../extras/own-data/inference/classify.ts'
import { ensureBackbone } from '../datasets/backbone.ts'

const packed = await ensureBackbone().catch(
  (error) =>
    void console.warn(`Tests of LoRA against PyTorch are skipped. ${getErrorMessage(error)}`),
)
const load = async () => packed as Uint8Array
const cases: { settings: Lora; logits: string; gradients: Record<string, string> }[] = JSON.parse(
  await readFile(new URL('lora.fixture.json', import.meta.url), 'utf8'),
)

const numbers = (text: string) => text.split(' ').map(Number)
const wave = (k: number, name = '') =>
  0.05 * Math.sin(k * k * 0.37 + sum(new TextEncoder().encode(name)))
const bytes = Uint8Array.from({ length: 2 * 3_072 }, (_, i) => {
  const [c, x, y, n] = [
    i % 3,
    Math.floor(i / 3) % 32,
    Math.floor(i / 96) % 32,
    Math.floor(i / 3_072),
  ]
  return Math.floor((((x - 20) ** 2 + (2 + n) * y * y) * (c + 1)) / 32) % 256
})

function madeUp(settings: Lora) {
  const config = parseRunConfig({ dataset: 'cifar10', model: 'dinov2-small', ...settings })
  const plain = buildBaseModel(config)
  const weights = new Float32Array(plain.size)
  for (const { name, values } of listTensors(plain, weights))
    if (name !== 'head.bias') values.set(values.map((_, k) => wave(k, name)))
  return { config, plain, weights, trained: toTrainedModel(config, weights) }
}

describe.skipIf(!packed)('with the published weights', () => {
  it.each<[BackendName, number, number]>([
    ['simd', 0, 1e-3],
    ['simd', 1, 1e-3],
    ['wasm', 1, 1e-3],
    ['int16', 0, 0.03],
  ])('%s has the logits and gradients of PyTorch in case %i', async (name, index, tolerance) => {
    const { settings, logits, gradients } = cases[index]
    const { config, plain, weights } = madeUp(settings)
    const { model } = await buildRunModel(config, plain, weights, load)
    const runner = (await openBackend(await chooseBackend(name))).runner(model)
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(weights)
    const batch = {
      images: {
        bytes,
        crops: new Int8Array(6),
        table: buildNormalizationTable(resolveInputFormat(config)),
      },
      labels: Uint8Array.of(3, 7),
    }
    const found = await runner.logits(x, batch, 'evaluation')
    const errors = numbers(logits).map((logit, k) => Math.abs(found[k] - logit))
    await runner.gradient(x, batch, g)
    const tensors = listTensors(model, await g.read()).slice(0, -1)
    expect(tensors.map(({ name }) => name)).toEqual(Object.keys(gradients))
    for (const { name, values } of tensors) {
      const [norm, product] = numbers(gradients[name])
      errors.push(
        Math.abs(Math.hypot(...values) / norm - 1),
        Math.abs(sum(values.map((value, k) => value * wave(k))) - product) / (0.05 * norm),
      )
    }
    expect(Math.max(...errors)).toBeLessThan(tolerance)
    runner.dispose()
  })

  it('a file has the adapters alone, and classifies as PyTorch does', async () => {
    const file = writeSafetensors(madeUp(cases[1].settings).trained)
    expect(file.length).toBeLessThan(100_000)
    const [first, second] = await classify(readSafetensors(file), bytes, load)
    const logits = numbers(cases[1].logits)
    expect(Math.log(first / second)).toBeCloseTo(logits[0] - logits[1], 3)
  })

  it('embeds an image in a batch bitwise as alone', async () => {
    const embed = await openBackbone(await load())
    expect((await embed(bytes, [32, 32, 3])).subarray(384)).toEqual(
      await embed(bytes.subarray(3_072), [32, 32, 3]),
    )
  })
})

it('PEFT gets transposed factors, and a head that ignores the patch tokens', () => {
  const files = createPeftFiles(madeUp(cases[1].settings).trained)
  expect(JSON.parse(Buffer.from(files['adapter_config.json']).toString())).toMatchObject({
    r: 3,
    lora_alpha: 6,
  })
  const file = Buffer.from(files['adapter_model.safetensors'])
  const start = 8 + file.readUInt32LE(0)
  const header = JSON.parse(file.subarray(8, start).toString())
  const at = (name: string, row: number, column: number) => {
    const { shape, data_offsets } = header[`base_model.model.${name}.weight`]
    return file.readFloatLE(start + data_offsets[0] + 4 * (row * shape[1] + column))
  }
  expect(at('dinov2.encoder.layer.10.mlp.fc1.lora_B', 7, 2)).toBe(
    Math.fround(wave(2 * 1_536 + 7, '10.fc1.lora_B.weight')),
  )
  for (const name of ['attention.key', 'k_proj'])
    expect(at(`dinov2.encoder.layer.11.attention.${name}.lora_A`, 0, 1)).toBe(
      Math.fround(wave(3, '11.key.lora_A.weight')),
    )
  expect([at('classifier', 4, 5), at('classifier', 4, 384)]).toEqual([
    Math.fround(wave(54, 'head.weight')),
    0,
  ])
})

it('says what does not go with a fine-tuned model', () => {
  const { trained, config } = madeUp(cases[1].settings)
  expect(() => writeOnnx(trained)).toThrow('needs the pretrained backbone')
  expect(() => createPeftFiles({ ...trained, loraRank: 0 })).toThrow('has no adapters')
  expect(() => createWorkersFromModel(trained, { ...config, loraRank: 8 })).toThrow(
    'loraRank: got 8; allowed: that of the file, 3',
  )
  expect(() => parseRunConfig({ ...config, inputSize: 100 })).toThrow(
    'inputSize: got 100; allowed: multiples of 14',
  )
  expect(() => parseRunConfig({ ...config, loraTargets: 'q' })).toThrow('query, key, value, fc1')
  const damaged = Buffer.from(writeSafetensors(trained))
  damaged.write('"loraRank":"x"', damaged.indexOf('"loraRank"'))
  expect(() => readSafetensors(damaged)).toThrow('no valid loraRank')
})
