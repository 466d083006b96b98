// @module-tag long

import { readFileSync } from 'node:fs'
import { InferenceSession, Tensor } from 'onnxruntime-web'
import { afterAll, describe, expect, it } from 'vitest'
import {
  createWorkersFromModel,
  readSafetensors,
  simulate,
  toTrainedModel,
  writeSafetensors,
} from '../../../cluster/index.ts'
import { getTargetBackend } from '../../../engine/backends/contract/target.fixture.ts'
import {
  buildTrainedModel,
  createRunner,
  readLayerGraph,
  resolveConfig,
  resolveInputFormat,
} from '../../../engine/index.ts'
import { writeOnnx } from '../export/onnx.ts'
import { permuteAxes, writeStateDict } from '../export/state-dict.ts'
import { readCaseTensors } from './cases.fixture.ts'
import { type ImportOptions, importOnnx } from './index.ts'

const open = (name: string, options?: Partial<ImportOptions>) =>
  importOnnx(new Uint8Array(readFileSync(new URL(`kinds/${name}.onnx`, import.meta.url))), {
    name,
    ...options,
  })
const ofBoth = (...names: string[]) => names.flatMap((name) => [name, `${name}.legacy`])

async function notesOf(name: string, options?: Partial<ImportOptions>) {
  const { settings, listNotes } = await open(name, options)
  return listNotes(resolveConfig({ dataset: 'mnist', ...settings }).config).join('\n')
}

/** The state_dict after a few steps, and the names of the tensors that have changed. */
async function trained(name: string, more: object = {}) {
  const { settings, detectedValues, buildInitialModel } = await open(name)
  const short = {
    workers: 3,
    steps: 4,
    batchSize: 4,
    trainImages: 60,
    testImages: 10,
    weightDecay: 0.1,
  }
  const { config } = resolveConfig({ ...settings, ...short, ...more }, { detectedValues })
  let weights: Float32Array = new Float32Array()
  const [backend, saved] = [
    await getTargetBackend('simd'),
    createWorkersFromModel(buildInitialModel(config), config),
  ]
  await simulate({
    run: name,
    config,
    backend,
    saved,
    onInsight(insight) {
      if (insight.type === 'models' && insight.averaged) weights = insight.averaged
    },
  })
  const [before, after] = [
    buildInitialModel(config),
    readSafetensors(writeSafetensors(toTrainedModel(config, weights))),
  ].map((one) => readCaseTensors(writeStateDict(one)))
  return {
    config,
    after,
    changed: [...after.keys()]
      .filter((key) => String(after.get(key)?.values) !== String(before.get(key)?.values))
      .sort(),
  }
}

describe('the check against PyTorch’s recorded logits and gradients (the witness)', () => {
  it.each([
    ...ofBoth('fine-tuned', 'tied', 'norms', 'flat', 'channels-last', 'gray-binary'),
    'transformers',
    'opset-23',
    'standardized',
  ])('agrees for %s', async (name) => {
    expect(await notesOf(name)).toMatch(
      /matches PyTorch 2.*e-[5-9] in the logits, and \de-[4-9] in the worst gradient/,
    )
  })

  it.each(['fine-tuned', 'tied', 'norms'])(
    'agrees for %s with tfjs',
    { tags: 'long' },
    async (name) => {
      expect(await notesOf(name, { backend: await getTargetBackend('cpu') })).toMatch(
        /e-[4-9] in the worst gradient/,
      )
    },
  )

  it.each(ofBoth('detached'))(
    'finds the detach() of %s, even behind a head of zeros',
    async (name) => {
      await expect(open(name)).rejects.toThrow(
        /would not train as in PyTorch: the gradient of conv1.bias is off by .*detach/,
      )
    },
  )

  it('finds what the exporter computes wrongly', async () => {
    await expect(open('divided')).rejects.toThrow(/its logits are off by/)
  })
})

describe('training', () => {
  const learned = [
    'conv2.bias',
    'conv2.weight',
    'gain',
    'norm1.bias',
    'norm1.weight',
    'norm2.bias',
    'norm2.running_mean',
    'norm2.running_var',
    'norm2.weight',
  ]

  it.each<[string, object]>([
    [
      'fine-tuned',
      { algorithm: 'gt-muon', valueBits: 4, freezeBatchNorm: 0.5, calibrationImages: 12 },
    ],
    ['fine-tuned.legacy', { algorithm: 'fedavg', clients: 5, clientsPerRound: 3 }],
    ['fine-tuned', { personal: 'fedbn' }],
  ])('%s keeps what PyTorch would keep, with %j', async (name, more) => {
    const { config, after, changed } = await trained(name, more)
    expect(changed).toEqual(learned)
    const kept = [
      'conv1.bias',
      'conv1.weight',
      'mean',
      'norm1.running_mean',
      'norm1.running_var',
      'prototypes',
      'unused.bias',
      'unused.weight',
    ]
    expect([...after.keys()].sort()).toEqual([...learned, ...kept].sort())
    expect(after.get('gain')?.shape).toEqual([])
    expect(readLayerGraph(config.layers).steps).toContainEqual(
      expect.objectContaining({ op: 'dropout', rate: 0.5 }),
    )
  })

  it('a plain file keeps its buffers and its frozen BatchNorm, and one note says what is not known', async () => {
    expect((await trained('fine-tuned.plain')).changed).toEqual([
      'conv1.bias',
      'conv1.weight',
      ...learned,
    ])
    expect(await notesOf('fine-tuned.plain')).toMatch(
      /no witness.*requires_grad.*lacks unused.weight.*strict=False.*tabswarm_export/,
    )
    expect(await notesOf('flat.plain')).toContain('It has no dropout')
  })

  it('float16 weights are read exactly', async () => {
    expect((await open('flat.plain')).values).toEqual((await open('flat')).values)
  })

  it.each(ofBoth('tied'))('%s is exported with all names of its state_dict', async (name) => {
    const { config, after, changed } = await trained(name, {
      algorithm: 'gt-muon',
      frozen: 'first',
    })
    expect(after.get('twin.weight')?.values).toEqual(after.get('shared.weight')?.values)
    expect(changed).toEqual(
      ['fc', 'head', 'norm', 'shared', 'twin'].flatMap((layer) => [
        `${layer}.bias`,
        `${layer}.weight`,
      ]),
    )
    expect(config.layers).toContain('"rate":0.25,"per":"channel"')
  })

  it('converts the user’s images to the model’s input shape, and keeps a single logit', async () => {
    const { settings, buildInitialModel } = await open('gray-binary')
    const { config } = resolveConfig({ ...settings, dataset: 'own', classNames: ['no', 'yes'] })
    expect(resolveInputFormat(config).imageShape).toEqual([8, 8, 1])
    expect(
      readCaseTensors(writeStateDict(buildInitialModel(config))).get('fc.weight')?.shape,
    ).toEqual([1, 16])
  })

  it('weights that a file standardizes are trained and exported as they are stored', async () => {
    const { changed } = await trained('standardized')
    expect(changed).toEqual(expect.arrayContaining(['convs.1.weight', 'convs.5.weight', 'gain']))
    expect(changed).not.toContain('convs.0.weight')
    await expect(trained('standardized', { weightStandardization: 'full' })).rejects.toThrow(
      'allowed with this model: none',
    )
  })

  it('a frozen head cannot start fresh', async () => {
    await expect(trained('fine-tuned', { dataset: 'cifar100' })).rejects.toThrow(
      'has 10 classes and the data 100',
    )
  })
})

/** onnxruntime puts Node's workers here, which other libraries then mistake for a browser's. */
const { Worker } = globalThis
afterAll(() => Object.assign(globalThis, { Worker }))

it.each(['fine-tuned', 'norms', 'tied', 'standardized'])(
  'onnxruntime computes the same with %s, also on scaled images',
  async (name) => {
    const { settings, buildInitialModel } = await open(name, { normalization: 'imagenet' })
    const model = buildInitialModel(resolveConfig(settings).config)
    const pixels = new Float32Array(3_072).map((_, i) => Math.sin(i * i) ** 2)
    const session = await InferenceSession.create(writeOnnx(model))
    const { probabilities } = await session.run({
      pixels: new Tensor(permuteAxes(pixels, [32, 32, 3], [2, 0, 1]), [1, 3, 32, 32]),
    })
    const runner = createRunner(await getTargetBackend('simd'), buildTrainedModel(model))
    const x = runner.space.zeros()
    x.write(model.weights.subarray(0, x.size))
    runner.state?.write(model.weights.subarray(x.size))
    const own = await runner.evaluate(x, {
      images: pixels.map((value, i) => (value - model.mean[i % 3]) / model.std[i % 3]),
      labels: Uint8Array.of(0),
    })
    expect(probabilities.data[own.predictions[0]]).toBeCloseTo(own.probabilities[0], 5)
  },
)
