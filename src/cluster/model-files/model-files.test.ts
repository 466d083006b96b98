// @module-tag long

import { InferenceSession, Tensor } from 'onnxruntime-web'
import { afterAll, describe, expect, it } from 'vitest'
import {
  buildModel,
  chooseBackend,
  cifarFormats,
  initialParameters,
  initialState,
  listTensors,
  buildTrainedModel as modelFor,
  openBackend,
  parseRunConfig,
  randomStream,
  resolveInputFormat,
  shapes10,
  speeches,
  type TrainedModel,
} from '../../engine/index.ts'
import { modelsWithEveryLayer } from '../../engine/models/every-layer.fixture.ts'
import { writeOnnx } from '../../extras/models/export/onnx.ts'
import { OnnxGraph } from '../../extras/models/export/onnx-graph.ts'
import { writeOnnxLayers } from '../../extras/models/export/onnx-layers.ts'
import { classify } from '../../extras/own-data/inference/classify.ts'
import { writeClassifierPage } from '../../extras/own-data/inference/write-page.ts'
import { continueText } from '../../extras/own-data/text/continue-text.ts'
import { loadCifar10Model } from './cifar10-model.ts'
import { createWorkersFromModel, toTrainedModel } from './models-of-runs.ts'
import { readSafetensors, writeSafetensors } from './safetensors.ts'

const IMAGES = 6
const images = await shapes10.testImages(IMAGES)

/**
 * Returns a model in which every parameter differs from its start, so that the test would notice a
 * forgotten scale.
 */
function modelOf(
  model: TrainedModel['model'],
  classNames = ['cat', 'dog', 'a mouse'],
): TrainedModel {
  const { uniform } = randomStream(1, 'weights')
  const whitening = model === 'fast-bn'
  const built = buildModel(
    model,
    { ...shapes10.manifest, classes: classNames.length },
    { whitening },
  )
  // Running variances of 10 keep the values of a deep network small. Filters that whiten begin as
  // zeros, with which all images would look the same.
  const state = initialState(built).map((value) =>
    whitening ? Math.max(value / 10, uniform()) : 10 * value,
  )
  const start = [...initialParameters(built, 1), ...state]
  const weights = Float32Array.from(
    start,
    (value) => (value + 0.05 * (uniform() - 0.5)) * (1 + 0.2 * (uniform() - 0.5)),
  )
  return toTrainedModel({ dataset: 'own', model, classNames, imageSize: 32, whitening }, weights)
}

describe('a model as safetensors', () => {
  it.each(['cnn-tiny', 'fast-bn', 'cnn-niid'] as const)(
    '%s survives a round trip, and takes half the bytes in float16',
    (name) => {
      const trained = modelOf(name)
      const file = writeSafetensors(trained)
      // A Buffer, as Node reads it from a disk.
      expect(readSafetensors(Buffer.concat([file]))).toEqual(trained)
      const half = writeSafetensors(trained, true)
      expect(half.length).toBeLessThan(0.6 * file.length)
      const { weights } = readSafetensors(half)
      expect(
        weights.every(
          (value, i) => Math.abs(value - trained.weights[i]) < 1e-3 * Math.abs(value) + 1e-6,
        ),
      ).toBe(true)
    },
  )

  it('keeps class names that contain commas or quotes', () => {
    const named = (classNames: string[]) =>
      readSafetensors(writeSafetensors(modelOf('cnn-tiny', classNames))).classNames
    for (const names of [
      ['cat, tabby', 'dog'],
      ['"a', 'b"', '12" disk'],
    ])
      expect(named(names)).toEqual(names)
    // Files without a version have no quotes around names, so quotes in them belong to the names of
    // these three classes.
    const file = Buffer.from(writeSafetensors(modelOf('cnn-tiny', ['xxcat', 'tabbyxx', 'dog'])))
    file.write('\\"cat,tabby\\"', file.indexOf('xxcat'))
    expect(readSafetensors(file).classNames).toEqual(['"cat', 'tabby"', 'dog'])
  })

  it('keeps the shape of its images, and a run with another shape refuses it', () => {
    const gray: Omit<TrainedModel, 'weights'> = {
      model: 'vit',
      classNames: ['a', 'b'],
      imageShape: [16, 8, 1],
      mean: [0.5],
      std: [0.2],
    }
    const trained = { ...gray, weights: new Float32Array(modelFor(gray).size) }
    expect(readSafetensors(writeSafetensors(trained))).toEqual(trained)
    expect(() => readSafetensors(writeSafetensors({ ...trained, mean: [0.5, 0.5] }))).toThrow(
      'is not a model of this lab',
    )
    expect(() =>
      createWorkersFromModel(trained, parseRunConfig({ model: 'vit', whitening: false })),
    ).toThrow('takes images of 16 x 8 x 1, not 32 x 32 x 3')
    const own = parseRunConfig({ dataset: 'own', classNames: ['a', 'b'], imageSize: 64 })
    const large = modelFor({ ...own, ...resolveInputFormat(own) })
    expect(() =>
      createWorkersFromModel(toTrainedModel(own, initialParameters(large, 1)), {
        ...own,
        imageSize: 32,
      }),
    ).toThrow('takes images of 64 x 64 x 3, not 32 x 32 x 3; take imageSize 64')
  })

  it('says what is wrong with another file', () => {
    const file = writeSafetensors(modelOf('cnn-tiny'))
    expect(() => readSafetensors(new Uint8Array(100))).toThrow('is no safetensors file')
    expect(() => readSafetensors(file.subarray(0, -1))).toThrow(
      'is damaged, or of another version: expected head.bias with 3 values',
    )
    const foreign = new TextEncoder().encode(
      'xxxxxxxx{"a":{"dtype":"F32","shape":[1],"data_offsets":[0,4]}}',
    )
    new DataView(foreign.buffer).setBigUint64(0, BigInt(foreign.length - 8), true)
    expect(() => readSafetensors(foreign)).toThrow('is not a model of this lab')
  })
})

it('a run with other classes starts from the CIFAR-10 model, with a new last layer', async () => {
  const cifarModel = await loadCifar10Model()
  expect(cifarModel).toMatchObject({ model: 'cnn', classNames: cifarFormats.cifar10.classNames })
  const config = parseRunConfig({
    dataset: 'own',
    classNames: ['cat', 'dog', 'mouse'],
    model: 'cnn',
    workers: 2,
  })
  expect(config.startFrom).toBe('cifar10')
  const [{ algorithm }] = createWorkersFromModel(cifarModel, config)
  const { parameters, size } = buildModel('cnn', { ...shapes10.manifest, classes: 3 })
  const head = parameters.find(({ name }) => name === 'head.weight')?.offset ?? 0
  expect(algorithm.vectors.model.subarray(0, head)).toEqual(cifarModel.weights.subarray(0, head))
  expect(algorithm.vectors.model.subarray(head)).toEqual(
    initialParameters(
      buildModel('cnn', { ...shapes10.manifest, classes: 3 }),
      config.seed,
    ).subarray(head),
  )
  expect(algorithm.vectors.model).toHaveLength(size)
})

/** onnxruntime puts Node's workers here, which other libraries then mistake for a browser's. */
const { Worker } = globalThis
afterAll(() => Object.assign(globalThis, { Worker }))

it('a language model generates the same text after a round trip, and its page keeps the credit for its training data', async () => {
  const trained = toTrainedModel(
    { dataset: 'speeches', model: 'gpt-tiny', classNames: [], imageSize: 32 },
    modelOf('gpt-tiny').weights,
  )
  const written = async (by: TrainedModel) => {
    let text = ''
    for await (const character of continueText(by, 'We must ')) {
      text += character
      if (text.length === 20) return text
    }
  }
  expect(await written(readSafetensors(writeSafetensors(trained)))).toBe(await written(trained))
  // People's own texts are one class, of which a model of pictures could learn nothing.
  const ofOwn = toTrainedModel(
    { dataset: 'own-texts', model: 'gpt-tiny', classNames: [], imageSize: 32 },
    trained.weights,
  )
  expect(readSafetensors(writeSafetensors(ofOwn))).toMatchObject({
    model: 'gpt-tiny',
    classNames: ['own texts'],
  })
  expect(() => readSafetensors(writeSafetensors(modelOf('cnn-tiny', ['cat'])))).toThrow(
    'is not a model of this lab',
  )

  const place = (content: string) =>
    `<script type="application/json" id="model">${content}</script>`
  const [, json] = writeClassifierPage(place(''), trained).match(new RegExp(place('(.*)'))) ?? []
  const { learnedFrom, weights } = JSON.parse(json)
  expect(learnedFrom).toEqual({ title: 'Presidents’ speeches', credit: speeches.credit })
  expect(new Float32Array(Uint8Array.from(Buffer.from(weights, 'base64')).buffer)).toEqual(
    trained.weights,
  )
  expect(writeClassifierPage(place(''), modelOf('cnn-tiny'))).toContain('"learnedFrom":null')
})

it('only models of images can classify them and be written as ONNX', async () => {
  await expect(classify(modelOf('gpt-tiny'), images)).rejects.toThrow(
    'gpt-tiny learns text; only a model of images',
  )
  expect(() => writeOnnx(modelOf('gpt-tiny'))).toThrow(
    'the model learns text, and an ONNX file would lack',
  )
})

it.each(modelsWithEveryLayer)('$name gives the same logits in onnxruntime', async (model) => {
  const { uniform } = randomStream(1, 'weights')
  const [height, width, channels] = model.imageShape
  const weights = Float32Array.from(
    [...initialParameters(model, 1), ...initialState(model)],
    (value) => value + 0.4 * (uniform() - 0.5),
  )
  const images = Float32Array.from(
    { length: 2 * height * width * channels },
    () => 4 * uniform() - 2,
  )
  const runner = (await openBackend(await chooseBackend('simd'))).runner(model)
  const at = runner.space.zeros()
  at.write(weights.subarray(0, model.size))
  runner.state?.write(weights.subarray(model.size))
  const expected = await runner.logits(at, { images, labels: new Uint8Array(2) }, 'evaluation')

  const g = new OnnxGraph(model.name)
  const values = new Map(listTensors(model, weights).map(({ name, values }) => [name, values]))
  const name = writeOnnxLayers(
    g,
    model,
    values,
    g.addNode('Transpose', ['images'], { perm: [0, 3, 1, 2] }),
  )
  const session = await InferenceSession.create(
    g.encodeFile({ name: 'images', shape: model.imageShape }, { name, shape: [model.classes] }, {}),
  )
  const { [name]: logits } = await session.run({
    images: new Tensor('float32', images, [2, ...model.imageShape]),
  })
  expect(
    Math.max(...expected.map((value, i) => Math.abs(value - Number(logits.data[i])))),
  ).toBeLessThan(1e-5)
})

// These models have all other layers.
it.each(['cnn-tiny', 'resnet20-bn', 'vit', 'vit-sl', 'fast-bn', 'cnn-dropout'] as const)(
  '%s as ONNX gives the same answers in onnxruntime',
  async (name) => {
    const trained = modelOf(name)
    const session = await InferenceSession.create(writeOnnx(trained))
    const pixels = new Float32Array(images.length)
    // Reorders the pixels from height, width, channel to channel, height, width.
    for (let i = 0; i < images.length; i++)
      pixels[3072 * Math.floor(i / 3072) + 1024 * (i % 3) + Math.floor((i % 3072) / 3)] =
        images[i] / 255
    const { probabilities } = await session.run({
      pixels: new Tensor('float32', pixels, [IMAGES, 3, 32, 32]),
    })
    const expected = await classify(trained, images)
    expect(probabilities.dims).toEqual([IMAGES, 3])
    const differences = expected.map((value, i) => Math.abs(value - Number(probabilities.data[i])))
    expect(Math.max(...differences)).toBeLessThan(1e-5)
    // Makes sure that the answers depend on the images.
    expect(new Set(Array.from(expected, (value) => Math.round(1e4 * value))).size).toBeGreaterThan(
      3,
    )
  },
)
