/* Every engine must get the same results from whole networks as TensorFlow.js. */

import * as fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import { LabError } from '../../base/errors.ts'
import { randomStream } from '../../base/random.ts'
import { countImageBytes, type ImageShape } from '../../data/dataset.ts'
import type { Batch } from '../../data/stored-images.ts'
import { ModelBuilder, type Wire } from '../../models/builder.ts'
import { modelsWithEveryLayer } from '../../models/every-layer.fixture.ts'
import { buildOwnLayers } from '../../models/own-layers.ts'
import { buildEncodingMlp } from '../../models/rows.ts'
import type { AttentionMask, Init, Model, ModelExtras, Parameter } from '../../models/types.ts'
import { chooseBackend } from '../choose.ts'
import { openBackend } from '../index.ts'
import { sliceBatch } from '../parts.ts'
import type { Backend } from '../types.ts'
import { expectClose } from './float64.fixture.ts'
import { getTargetBackend, type Target } from './target.fixture.ts'
import { noise } from './trial.fixture.ts'

const CLASSES = 5
/** relative error allowed for whole networks, where both sides use float32 */
const TOLERANCE = 1e-4
const uniform: Init = { kind: 'uniform', bound: 1 }
const random = randomStream(1, 'layers')

/** Compares small networks with tfjs. @param networks as in `contract` */
export function describeNetworksContract({ name: target }: Target, networks: 'all' | 'few'): void {
  let own: Backend
  let reference: Backend
  beforeAll(async () => {
    own = await getTargetBackend(target)
    reference = await openBackend(await chooseBackend('cpu'))
  })

  let models = 0
  /**
   * Builds a model with a unique name: the given layers, followed by a dense layer for the logits.
   */
  function modelOf(build: (g: ModelBuilder) => Wire, extras?: ModelExtras): Model {
    const g = new ModelBuilder([32, 32, 3], extras)
    g.dense('head', build(g), CLASSES, { weight: uniform, bias: uniform })
    return g.build(`model ${models++}`)
  }

  /**
   * Returns random parameters, uniform in [-1, 1). Scales are in [0.5, 1.5), and weights are
   * smaller if more of them are summed.
   */
  function parametersOf(model: Model): Float32Array {
    const values = noise(random, model.size)
    for (const { name, shape, offset, size } of model.parameters) {
      const inputs = shape.slice(0, -1).reduce((a, b) => a * b, 1)
      for (let i = offset; i < offset + size; i++)
        values[i] = name.endsWith('.scale') ? 1 + values[i] / 2 : values[i] / Math.sqrt(inputs)
    }
    return values
  }

  /** Returns everything that a runner can compute. */
  async function compute(backend: Backend, model: Model, parameters: Float32Array, batch: Batch) {
    const runner = backend.runner(model)
    const [x, g] = [runner.space.zeros(), runner.space.zeros()]
    x.write(parameters)
    const whitening = model.state.find(({ name }) => name === 'whitening.filters')
    if (runner.state && whitening) {
      const state = await runner.state.read()
      state.set(
        state
          .subarray(whitening.offset, whitening.offset + whitening.size)
          .map((_, i) => Math.sin(i)),
        whitening.offset,
      )
      runner.state.write(state)
    }
    await runner.gradient(x, batch, g)
    const loss = await runner.loss()
    const { lossSum, predictions, probabilities } = await runner.evaluate(x, batch)
    // After the gradient above, the running statistics are no longer the plain ones of the start.
    const frozen = runner.space.zeros()
    const gradientIn = async (mode: Batch['mode']) => {
      if (model.batchNormScope) await runner.gradient(x, { ...batch, mode }, frozen)
      return frozen.read()
    }
    const results = {
      frozenGradient: await gradientIn('frozen'),
      foldedGradient: await gradientIn('folded'),
      losses: Float32Array.of(loss, lossSum),
      predictions,
      probabilities,
      gradient: await g.read(),
      state: (await runner.state?.read()) ?? new Float32Array(0),
      training: await runner.logits(x, batch, 'training'),
      evaluation: await runner.logits(x, batch, 'evaluation'),
    }
    x.dispose()
    g.dispose()
    frozen.dispose()
    runner.dispose()
    return results
  }

  const compare = (count: number, build: (g: ModelBuilder) => Wire, extras?: ModelExtras) =>
    compareModel(count, modelOf(build, extras))

  /** @param parts of the gradient, each of which must be close by itself */
  async function compareModel(
    count: number,
    model: Model,
    parts: Pick<Parameter, 'name' | 'offset' | 'size'>[] = model.parameters,
  ): Promise<void> {
    const parameters = parametersOf(model)
    const batch = {
      images: noise(random, count * countImageBytes(model.imageShape)),
      labels: Uint8Array.from({ length: count }, () => random.integer(CLASSES)),
      seeds: Uint32Array.from({ length: count }, () => random.bits()),
      ...(model.extras.regression && { targets: noise(random, count) }),
    }
    const mine = await compute(own, model, parameters, batch)
    const its = await compute(reference, model, parameters, batch)
    expectClose(mine.losses, its.losses, 'losses', { tolerance: TOLERANCE })
    expect(mine.predictions, 'predictions').toEqual(its.predictions)
    expectClose(mine.probabilities, its.probabilities, 'probabilities', { tolerance: TOLERANCE })
    for (const { name, offset, size } of parts) {
      const part = (values: Float32Array) => values.subarray(offset, offset + size)
      expectClose(part(mine.gradient), part(its.gradient), `gradient of ${name}`, {
        tolerance: TOLERANCE,
      })
      if (model.batchNormScope)
        expectClose(
          part(mine.foldedGradient),
          part(its.frozenGradient),
          `folded gradient of ${name}`,
          { tolerance: TOLERANCE },
        )
    }
    if (model.batchNormScope)
      expectClose(mine.frozenGradient, its.frozenGradient, 'gradient with frozen statistics', {
        tolerance: TOLERANCE,
      })
    expectClose(mine.training, its.training, 'logits in training mode', { tolerance: TOLERANCE })
    expectClose(mine.evaluation, its.evaluation, 'logits in evaluation mode', {
      tolerance: TOLERANCE,
    })
    expectClose(mine.state, its.state, 'state', { tolerance: TOLERANCE })
  }

  const settings = { seed: 3, numRuns: 2, endOnFailure: true }

  describe('small networks match TensorFlow.js', () => {
    it('any layer list that a user can write', () => {
      const out = fc.integer({ min: 1, max: 9 })
      const layer = fc.oneof(
        fc.record({
          op: fc.constant('conv'),
          out,
          kernel: fc.constantFrom(1, 3, 5),
          stride: fc.constantFrom(1, 2),
        }),
        fc.record({ op: fc.constant('dense'), out }),
        fc.record({ op: fc.constant('add'), with: fc.constantFrom('input', '0', '1', '2') }),
        fc.constantFrom({ op: 'relu' }, { op: 'gelu' }, { op: 'dropout', rate: 0.3 }),
        fc.constantFrom(
          { op: 'max-pool', size: 2 },
          { op: 'max-pool', size: 3 },
          { op: 'mean-pool' },
        ),
        fc.constantFrom({ op: 'group-norm', groups: 1 }, { op: 'batch-norm' }),
      )
      const shape = fc.constantFrom<ImageShape>([11, 11, 3], [12, 12, 1], [1, 7, 1])
      const described = fc.tuple(fc.array(layer, { maxLength: 6, size: 'max' }), shape)
      const check = async ([list, imageShape]: [object[], ImageShape]) => {
        const layers = JSON.stringify(list.map((one, i) => ({ ...one, name: String(i) })))
        let model: Model
        try {
          model = buildOwnLayers({ imageShape, classes: CLASSES }, { layers })
        } catch (error) {
          return fc.pre(!(error instanceof LabError)) ?? Promise.reject(error)
        }
        // A normalization leaves some layers before it a gradient of exactly 0, of which rounding
        // is all that can be seen.
        await compareModel(3, model, [{ name: 'all layers', offset: 0, size: model.size }])
      }
      return fc.assert(fc.property(described, check), {
        ...settings,
        numRuns: networks === 'all' ? 30 : 2,
      })
    })

    it('residual blocks with batch normalization, the second with a shortcut and stride 2', () =>
      compare(3, (g) => {
        const conv = (name: string, x: Wire, out: number, stride = 1) =>
          g.conv(name, x, { out, kernel: 3, stride, pad: 1 })
        let x = g.relu(
          'stem',
          g.batchNorm(
            'stem.norm',
            g.conv('stem.conv', g.input, { out: 6, kernel: 5, stride: 3, pad: 0 }),
          ),
        )
        let h = g.relu('a.relu', g.batchNorm('a.norm1', conv('a.conv1', x, 6)))
        x = g.relu('a', g.add('a.add', g.batchNorm('a.norm2', conv('a.conv2', h, 6)), x))
        h = g.relu('b.relu', g.batchNorm('b.norm1', conv('b.conv1', x, 8, 2)))
        const shortcut = g.batchNorm(
          'b.shortcut.norm',
          g.conv('b.shortcut', x, { out: 8, kernel: 1, stride: 2, pad: 0 }),
        )
        x = g.relu('b', g.add('b.add', shortcut, g.batchNorm('b.norm2', conv('b.conv2', h, 8))))
        return g.meanPool('pool', x)
      }))

    it('batch normalization behind the fastest convolutions, with a bias, a residual, and a value that two layers use', () => {
      const model = modelOf((g) => {
        const normalized = (name: string, x: Wire, pad = 1, bias?: Init) =>
          g.batchNorm(`${name}.norm`, g.conv(name, x, { out: 16, kernel: 3, pad, bias }))
        let x = g.relu('a.relu', normalized('a', g.maxPool('small', g.input, 5), 1, uniform))
        x = g.relu('b.relu', normalized('b', x, 0))
        x = g.relu(
          'd.relu',
          g.add('d.add', normalized('d', g.relu('c.relu', normalized('c', x))), x),
        )
        // Both get the same gradient, which neither may mask for the other.
        x = g.add(
          'both',
          g.relu('e.relu', normalized('e', x)),
          g.relu('f.relu', normalized('f', x)),
        )
        const twice = g.conv('twice', x, { out: 16, kernel: 1, pad: 0 })
        return g.flatten('flat', g.add('last', g.batchNorm('twice.norm', twice), twice))
      })
      return compareModel(3, model, [{ name: 'all layers', offset: 0, size: model.size }])
    })

    it('whitened images and smoothed labels', () =>
      compare(
        3,
        (g) =>
          g.flatten(
            'flat',
            g.maxPool('pool', g.conv('conv', g.input, { out: 8, kernel: 3, pad: 1 }), 8),
          ),
        {
          whitening: true,
          identity: true,
          labelSmoothing: 0.2,
        },
      ))

    it('batch normalization over two parts of a batch', () =>
      compare(130, (g) =>
        g.meanPool(
          'pool',
          g.batchNorm(
            'norm',
            g.conv('conv', g.input, { out: 8, kernel: 5, stride: 8, pad: 0 }),
            'parts',
          ),
        ),
      ))

    it('convolutions with bias, and dropout, which is off in evaluation', () =>
      compare(10, (g) => {
        const conv = (name: string, x: Wire, out: number) =>
          g.relu(`${name}.relu`, g.conv(name, x, { out, kernel: 3, pad: 0, bias: uniform }))
        const x = g.dropout(
          'dropout1',
          g.maxPool('pool', conv('conv2', conv('conv1', g.input, 4), 8), 4),
          0.25,
        )
        return g.dropout(
          'dropout2',
          g.dense('dense', g.flatten('flat', x), 19, { weight: uniform, bias: uniform }),
          0.5,
        )
      }))

    it('the gradient of any number of images is the mean of their own', async () => {
      const model = modelOf((g) => {
        const x = g.relu(
          'relu',
          g.conv('conv', g.input, { out: 4, kernel: 5, stride: 3, pad: 0, bias: uniform }),
        )
        return g.flatten('flat', g.dropout('dropout', x, 0.5))
      })
      const runner = own.runner(model)
      const [x, g] = [runner.space.zeros(), runner.space.zeros()]
      x.write(parametersOf(model))
      const batch = {
        images: noise(random, 11 * 32 * 32 * 3),
        labels: Uint8Array.from({ length: 11 }, () => random.integer(CLASSES)),
        seeds: Uint32Array.from({ length: 11 }, () => random.bits()),
      }
      const learned = async (first: number, count: number) => {
        await runner.gradient(x, sliceBatch(model, batch, { first, count }), g)
        return { gradient: await g.read(), loss: await runner.loss() }
      }
      const alone = []
      for (let i = 0; i < 11; i++) alone.push(await learned(i, 1))
      for (const count of [11, 9, 2]) {
        const few = alone.slice(0, count)
        const together = await learned(0, count)
        const mean = together.gradient.map((_, k) =>
          few.reduce((sum, { gradient }) => sum + gradient[k] / count, 0),
        )
        expectClose(together.gradient, mean, `gradient of ${count}`, { tolerance: TOLERANCE })
        expect(together.loss).toBeCloseTo(
          few.reduce((sum, { loss }) => sum + loss / count, 0),
          4,
        )
      }
      for (const used of [x, g, runner]) used.dispose()
    })

    if (networks === 'few') return

    it('a convolution of any shape, group normalization, ReLU', () => {
      const shapes = fc.record({
        count: fc.constantFrom(1, 3),
        kernel: fc.constantFrom(1, 2, 3, 5),
        stride: fc.constantFrom(1, 2, 3),
        pad: fc.constantFrom(0, 1, 2),
        groups: fc.constantFrom(1, 2, 3),
        perGroup: fc.constantFrom(2, 4),
      })
      return fc.assert(
        fc.property(shapes, ({ count, kernel, stride, pad, groups, perGroup }) =>
          compare(count, (g) => {
            const h = g.conv('conv', g.input, { out: groups * perGroup, kernel, stride, pad })
            return g.meanPool('pool', g.relu('relu', g.groupNorm('norm', h, groups)))
          }),
        ),
        settings,
      )
    })

    it('pooling windows that do not divide the image, and a flattened image', () =>
      compare(2, (g) => {
        const x = g.maxPool(
          'pool1',
          g.conv('conv1', g.input, { out: 5, kernel: 3, stride: 2, pad: 0 }),
          2,
        )
        return g.flatten('flatten', g.maxPool('pool2', g.groupNorm('norm', x, 1), 3))
      }))

    it('operations that cannot be fused: ReLUs without normalization, a normalization with two consumers, a value added to itself', () =>
      compare(2, (g) => {
        const x = g.relu(
          'relu1',
          g.conv('conv1', g.batchNorm('norm1', g.input), { out: 4, kernel: 3, stride: 4, pad: 1 }),
        )
        const h = g.groupNorm('norm2', x, 2)
        const sum = g.relu('relu2', g.add('add1', x, g.relu('relu3', h)))
        return g.meanPool('pool', g.relu('relu4', g.add('add2', g.add('add3', sum, sum), h)))
      }))

    it('transformers of any shape', () => {
      const shapes = fc.record({
        count: fc.constantFrom(1, 3),
        size: fc.constantFrom(8, 16),
        shift: fc.constantFrom(0, 2, 3),
        heads: fc.constantFrom(1, 2, 3),
        perHead: fc.constantFrom(3, 4, 8),
        temperature: fc.constantFrom(null, 'temperature'),
        mask: fc.constantFrom<AttentionMask>('none', 'self', 'later'),
      })
      return fc.assert(
        fc.property(shapes, ({ count, size, shift, heads, perHead, temperature, mask }) =>
          compare(count, (g) => {
            const width = heads * perHead
            const dense = (name: string, x: Wire, out: number, bias: Init | null = uniform) =>
              g.dense(name, x, out, { weight: uniform, bias })
            let x = g.tokens(
              'tokens',
              dense(
                'patch',
                g.layerNorm('patch.norm', g.patches('patches', g.input, { size, shift })),
                width,
              ),
            )
            const qkv = dense('qkv', g.layerNorm('norm1', x), 3 * width, null)
            x = g.add(
              'attention',
              x,
              dense('out', g.attention('heads', qkv, { heads, temperature, mask }), width),
            )
            x = g.add(
              'mlp',
              x,
              dense('dense2', g.gelu('gelu', dense('dense1', g.layerNorm('norm2', x), 10)), width),
            )
            return g.layerNorm('norm', g.firstToken('class', x))
          }),
        ),
        settings,
      )
    })

    it('a regression with the squared error, behind a piecewise linear encoding', () =>
      compareModel(
        37,
        buildEncodingMlp({ imageShape: [1, 7, 1], classes: CLASSES }, { regression: true }),
      ))
  })

  it.each(modelsWithEveryLayer)('$name matches TensorFlow.js', (model) => compareModel(5, model))
}
