// @module-tag long

import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readSafetensors, toTrainedModel, writeSafetensors } from '../../../cluster/index.ts'
import { computeMaxFrameBytes } from '../../../cluster/worker/worker-exchange.ts'
import { getTargetBackend } from '../../../engine/backends/contract/target.fixture.ts'
import {
  buildBaseModel,
  buildTrainedModel,
  LabError,
  listTensors,
  readLayerGraph,
  resolveConfig,
  stripGraphSteps,
  tryResolveConfig,
} from '../../../engine/index.ts'
import { writeOnnx } from '../export/onnx.ts'
import { OnnxGraph } from '../export/onnx-graph.ts'
import { writeStateDict } from '../export/state-dict.ts'
import { caseNames, measureErrorsAgainstPytorch, readCaseTensors } from './cases.fixture.ts'
import { importOnnx } from './index.ts'

const read = (name: string) =>
  new Uint8Array(readFileSync(new URL(`cases/${name}`, import.meta.url)))
const open = (name: string, normalization?: string) =>
  importOnnx(read(`${name}.onnx`), { name: `${name}.onnx`, normalization })

/** A file that takes images of 3 x 8 x 8. `body` gives features of this width to a Linear. */
function written(body: (g: OnnxGraph) => string, width = 192): Uint8Array {
  const g = new OnnxGraph('test')
  const features = g.addNode('Flatten', [body(g)])
  g.addNode(
    'MatMul',
    [features, g.addFloats(new Float32Array(10 * width).fill(0.5), [width, 10])],
    {},
    'logits',
  )
  return g.encodeFile({ name: 'x', shape: [3, 8, 8] }, { name: 'logits', shape: [10] }, {})
}
const opened = (bytes: Uint8Array) => importOnnx(bytes, { name: 'm.onnx' })
const opsOf = async (bytes: Uint8Array) =>
  readLayerGraph((await opened(bytes)).settings.layers).steps.map(({ op }) => op)

describe('what both of PyTorch’s exporters write', () => {
  it.each(caseNames)(
    '%s has PyTorch’s logits, gradients and running statistics, under the names of its state_dict',
    async (name) => {
      const computed = read(`${name.split('.')[0]}.safetensors`)
      const errors = await measureErrorsAgainstPytorch(
        read(`${name}.onnx`),
        computed,
        await getTargetBackend('simd'),
      )
      expect(Math.max(...Object.values(errors)), JSON.stringify(errors)).toBeLessThan(1e-3)
    },
  )

  it.each(['vit.good', 'vit.legacy'])(
    '%s becomes the layers of the lab’s own ViT, and copies nothing',
    async (name) => {
      const block = [
        'layer-norm',
        'dense',
        'attention',
        'dense',
        'add',
        'layer-norm',
        'dense',
        'gelu',
        'dense',
        'add',
      ]
      const ops = (await opsOf(read(`${name}.onnx`))).filter(
        (op) => op !== 'reshape' && op !== 'dropout',
      )
      expect(ops).toEqual(['conv', 'tokens', ...block, 'layer-norm', 'first-token', 'dense'])
    },
  )

  it.each(['mixed.good', 'mixed.legacy'])('%s keeps each kind of dropout', async (name) => {
    const { steps } = readLayerGraph((await open(name)).settings.layers)
    expect(steps.flatMap((step) => (step.op === 'dropout' ? [[step.per, step.rate]] : []))).toEqual(
      [
        ['example', expect.closeTo(0.25)],
        ...(name === 'mixed.good' ? [['channel', expect.closeTo(0.2)]] : []),
        ['value', expect.closeTo(0.1)],
      ],
    )
  })

  it('finds the GELU of older opsets, and takes a last softmax off', async () => {
    const gelu = (g: OnnxGraph) => {
      const erf = g.addNode('Erf', [g.addNode('Div', ['x', g.addFloats([Math.SQRT2], [])])])
      return g.addNode('Mul', [
        g.addNode('Mul', ['x', g.addNode('Add', [erf, g.addFloats([1], [])])]),
        g.addFloats([0.5], []),
      ])
    }
    expect((await opsOf(written(gelu))).filter((op) => op !== 'reshape')).toEqual([
      'gelu',
      'transpose',
      'dense',
    ])
    const g = new OnnxGraph('test')
    g.addNode(
      'LogSoftmax',
      [
        g.addNode('MatMul', [
          g.addNode('Flatten', ['x']),
          g.addFloats(new Float32Array(1_920), [192, 10]),
        ]),
      ],
      {},
      'y',
    )
    const imported = await opened(
      g.encodeFile({ name: 'x', shape: [3, 8, 8] }, { name: 'y', shape: [10] }, {}),
    )
    expect(imported.listNotes(resolveConfig(imported.settings).config).at(-1)).toMatch(
      /softmax at the model’s end is left out/,
    )
  })
})

describe('a run of an imported model', () => {
  it('gets the default hyperparameters of its model family, and keeps its architecture', async () => {
    const [cnn, vit] = await Promise.all([open('mixed.good'), open('vit.good')])
    const configOf = (settings: object) => resolveConfig({ dataset: 'cifar10', ...settings }).config
    const untouched = { whitening: false, identityInit: false }
    expect(configOf(cnn.settings)).toMatchObject({
      ...untouched,
      learningRate: configOf({ model: 'resnet20-bn' }).learningRate,
    })
    expect(configOf(vit.settings)).toMatchObject({
      ...untouched,
      learningRate: configOf({ model: 'vit' }).learningRate,
    })
    expect(configOf({ ...cnn.settings, recipe: 'fast' })).toMatchObject(untouched)
    expect(configOf({ ...cnn.settings, recipe: 'cifar10-resnet20' })).toMatchObject({
      ...untouched,
      freezeBatchNorm: 0.75,
    })
    expect(tryResolveConfig({ ...cnn.settings, whitening: true }).issues).toMatchObject([
      { field: 'whitening' },
    ])
    expect(
      tryResolveConfig({ ...cnn.settings, layers: stripGraphSteps(cnn.settings.layers) }).issues[0]
        .message,
    ).toMatch(/open "mixed.good.onnx" again/)
  })

  it('scales the images, normalizes them as asked, and says so', async () => {
    const imported = await open('mixed.good', '0.5/0.25')
    const { config } = resolveConfig({ dataset: 'mnist', ...imported.settings })
    const { mean, std } = imported.buildInitialModel(config)
    expect(buildBaseModel(config).nodes[1].layer).toEqual({
      op: 'resize',
      side: 8,
      factors: new Array(3).fill(std[0] / 0.25),
      offsets: new Array(3).fill((mean[0] - 0.5) / 0.25),
    })
    expect(imported.listNotes(config)[0]).toMatch(
      /scaled from 28 x 28 x 1 to 8 x 8 x 3, and normalized with mean 0.5 and std 0.25/,
    )
    await expect(open('mixed.good', '0.5,0.5/1')).rejects.toThrow(
      /normalization: got "0.5,0.5\/1"; allowed: dataset, imagenet/,
    )
  })

  it('has a fresh head for another number of classes, and all other weights of its file', async () => {
    const imported = await open('vit.good')
    const [ten, hundred] = ['cifar10', 'cifar100'].map(
      (dataset) => resolveConfig({ dataset, ...imported.settings }).config,
    )
    const [before, after] = [ten, hundred].map((config) =>
      readCaseTensors(writeStateDict(imported.buildInitialModel(config))),
    )
    const changed = [...after.values()].filter(
      (tensor) => String(tensor.values) !== String(before.get(tensor.name)?.values),
    )
    expect(changed).toMatchObject([
      { name: 'heads.head.weight', shape: [100, 16] },
      { name: 'heads.head.bias', shape: [100] },
    ])
    expect(imported.listNotes(hundred)).toContain(
      'The model has 10 classes and the data 100, so its head starts fresh: heads.head.weight and heads.head.bias.',
    )
  })

  it('may send longer frames than others only if its vectors need them', async () => {
    const { settings } = await open('mixed.good')
    const limitWith = (hidden: number) =>
      computeMaxFrameBytes(
        resolveConfig({
          ...settings,
          layers: settings.layers.replace('"op":"dense","out":6,', `"op":"dense","out":${hidden},`),
        }).config,
      )
    expect(limitWith(6)).toBe(80 * 2 ** 20)
    // 11 and 30 million parameters, with a model and a tracker in one frame
    expect(limitWith(160_000)).toBeGreaterThan(2 * 4 * 11.1e6)
    expect(limitWith(435_000)).toBe(256 * 2 ** 20)
  })

  it('leaves a model file that needs nothing else, with PyTorch’s names', async () => {
    const imported = await open('mixed.legacy')
    const trained = imported.buildInitialModel(resolveConfig(imported.settings).config)
    const again = readSafetensors(writeSafetensors(trained))
    expect(writeStateDict(again)).toEqual(writeStateDict(trained))
    expect(listTensors(buildTrainedModel(again), again.weights).map(({ name }) => name)).toContain(
      'stem.1.running_var',
    )
  })
})

describe('files that are refused', () => {
  it('names all unknown operators at once, with their nodes', async () => {
    const body = (g: OnnxGraph) =>
      g.addNode(
        'Elu',
        [g.addNode('Sin', [g.addNode('Elu', ['x'], {}, 'first')], {}, 'wave')],
        {},
        'second',
      )
    await expect(opened(written(body))).rejects.toThrow(
      'm.onnx has operators that the lab cannot train, with these nodes: Elu (first, second); Sin (wave)',
    )
  })

  it('recommends the right export call for a file whose BatchNorm is folded', async () => {
    await expect(open('folded')).rejects.toThrow(
      /lacks the parameters .*stem.1.weight.*tabswarm_export.py/,
    )
  })

  const filters = (g: OnnxGraph) => g.addFloats(new Float32Array(81), [3, 3, 3, 3])
  const same = { pads: [1, 1, 1, 1] }
  it.each<[string, (g: OnnxGraph) => string, RegExp]>([
    [
      'dilation',
      (g) => g.addNode('Conv', ['x', filters(g)], { dilations: [2, 2] }, 'wide'),
      /node "wide" \(Conv\) has dilations \[2,2\]; allowed: 1/,
    ],
    [
      'tied weights',
      (g) =>
        [filters(g)].map((w) => g.addNode('Conv', [g.addNode('Conv', ['x', w], same), w], same))[0],
      /in several layers/,
    ],
    [
      'weights that are too few',
      (g) => g.addNode('Conv', ['x', g.addFloats([1], [3, 3, 3, 3])], same),
      /is damaged/,
    ],
    [
      'a weight that is no number',
      (g) =>
        g.addNode(
          'Conv',
          ['x', g.addFloats(new Float32Array(81).fill(Number.NaN), [3, 3, 3, 3])],
          same,
        ),
      /no number/,
    ],
    [
      'what may be a buffer or not',
      (g) => g.addNode('Sub', ['x', g.addFloats([1, 2, 3], [3, 1, 1])]),
      /only allowed for a buffer/,
    ],
    ['an LSTM', (g) => g.addNode('LSTM', ['x']), /has a recurrent layer/],
    ['a mean over the batch', (g) => g.addNode('ReduceMean', ['x'], { axes: [0] }), /takes a mean/],
    [
      'a huge constant',
      (g) => g.addNode('Add', ['x', g.addNode('ConstantOfShape', [g.addIntegers([1e6, 1e6])])]),
      /computes a constant/,
    ],
  ])('%s', async (_, body, message) => {
    await expect(opened(written(body))).rejects.toThrow(message)
  })

  it('refuses too many parameters and activations from their shapes alone', async () => {
    const wide = (out: number, kernel: number) => (g: OnnxGraph) => {
      const x = g.addNode('Conv', ['x', g.addFloats([], [out, 3, kernel, kernel])], {
        pads: new Array(4).fill(kernel >> 1),
      })
      return g.addNode('GlobalAveragePool', [
        g.addNode('Conv', [x, g.addFloats([], [4, out, 1, 1])]),
      ])
    }
    await expect(opened(written(wide(250_000, 7), 4))).rejects.toThrow(
      /37750040 parameters; allowed: 32000000/,
    )
    await expect(opened(written(wide(700_000, 1), 4))).rejects.toThrow(
      /values for an image; allowed: 40000000/,
    )
    // The same holds for settings that another tab has sent.
    const { layers } = (await open('mixed.good')).settings
    const issues = tryResolveConfig({
      model: 'own-layers',
      layers: layers.replace('"op":"dense","out":6,', '"op":"dense","out":1000000,'),
    }).issues
    expect(issues).toMatchObject([
      { field: 'layers', message: expect.stringMatching(/parameters; allowed/) },
    ])
  })

  it('a corrupted file gives either a model or a readable error', { tags: 'long' }, async () => {
    const files = [...caseNames, '../kinds/fine-tuned', '../kinds/norms'].map((name) =>
      read(`${name}.onnx`),
    )
    const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 })
    await fc.assert(
      fc.property(
        fc.nat(files.length - 1),
        changes,
        fc.option(fc.nat(), { freq: 2 }),
        async (file, changes, length) => {
          const bytes = files[file].slice(
            0,
            length !== null && length % 4 === 0 ? length % files[file].length : undefined,
          )
          for (const [at, value] of changes) bytes[at % bytes.length] = value
          const imported = await opened(bytes).catch(
            (error: unknown) => void expect(error).toBeInstanceOf(LabError),
          )
          if (imported)
            expect(readLayerGraph(imported.settings.layers).steps.length).toBeGreaterThan(0)
        },
      ),
      { numRuns: Number(process.env.TABSWARM_FUZZ_RUNS ?? 200) },
    )
  })
})

it('says what to take instead of the lab’s own export', async () => {
  const { config } = resolveConfig({})
  const file = writeOnnx(toTrainedModel(config, new Float32Array(buildBaseModel(config).size)))
  await expect(importOnnx(file, { name: 'mine.onnx' })).rejects.toThrow(
    'Take the .safetensors file',
  )
})
