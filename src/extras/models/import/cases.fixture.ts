/*
 * Compares an imported model with what PyTorch has computed for it. A case is a safetensors file,
 * as cases.fixture.py writes it.
 */

import {
  type Backend,
  type Batch,
  buildModel,
  buildTrainedModel,
  joinWeights,
  listTensors,
  readLayerGraph,
  resolveConfig,
  type Tensor,
} from '../../../engine/index.ts'
import { permuteAxes, writeStateDict } from '../export/state-dict.ts'
import { importOnnx } from './index.ts'

export function readCaseTensors(file: Uint8Array): Map<string, Tensor> {
  const start = 8 + Number(new DataView(file.buffer, file.byteOffset).getBigUint64(0, true))
  const { __metadata__: _, ...header } = JSON.parse(
    new TextDecoder().decode(file.subarray(8, start)),
  )
  const entries = Object.entries<{ dtype: string; shape: number[]; data_offsets: number[] }>(header)
  return new Map(
    entries.map(([name, { dtype, shape, data_offsets }]) => {
      const { buffer } = new Uint8Array(
        file.subarray(start + data_offsets[0], start + data_offsets[1]),
      )
      return [
        name,
        {
          name,
          shape,
          values:
            dtype === 'I64'
              ? Float32Array.from(new BigInt64Array(buffer), Number)
              : new Float32Array(buffer),
        },
      ]
    }),
  )
}

const computeNorm = (values: Float32Array) =>
  Math.sqrt(values.reduce((total, value) => total + value * value, 0))
const computeDistance = (a: Float32Array, b: Float32Array) =>
  computeNorm(b.map((value, i) => value - a[i]))

/**
 * Returns errors in the L2 norm, relative to PyTorch's values. `gradient` and `statistics` are
 * those of the worst tensor.
 */
export async function measureErrorsAgainstPytorch(
  onnx: Uint8Array,
  caseFile: Uint8Array,
  backend: Backend,
) {
  const expected = readCaseTensors(caseFile)
  const getExpected = (name: string) => expected.get(name) as Tensor
  const imported = await importOnnx(onnx, { name: 'case.onnx' })
  const { config } = resolveConfig({ dataset: 'shapes10', ...imported.settings })
  const trained = imported.buildInitialModel(config)
  const graph = readLayerGraph(trained.layers)
  // The case has no dropout, and its images have the model's own size.
  const layers = JSON.stringify({
    ...graph,
    steps: graph.steps.map((step) => (step.op === 'dropout' ? { ...step, rate: 0 } : step)),
  })
  const model = buildModel('own-layers', { imageShape: graph.input, classes: 10 }, { layers })
  // The legacy exporter changes the running statistics in its file.
  for (const { name, values } of listTensors(buildTrainedModel(trained), trained.weights).slice(
    model.parameters.length,
  ))
    values.set(getExpected(`state/${name}`).values)
  const labels = Uint8Array.from(getExpected('labels').values)
  const batch: Batch = {
    images: permuteAxes(getExpected('inputs').values, getExpected('inputs').shape, [0, 2, 3, 1]),
    labels,
    seeds: new Uint32Array(labels.length),
  }
  const runner = backend.runner(model)
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  try {
    x.write(trained.weights.subarray(0, model.size))
    runner.state?.write(trained.weights.subarray(model.size))
    const computeRelativeError = (values: Float32Array, name: string) =>
      computeDistance(values, getExpected(name).values) / computeNorm(getExpected(name).values)
    const evaluation = computeRelativeError(
      await runner.logits(x, batch, 'evaluation'),
      'eval_logits',
    )
    const training = computeRelativeError(await runner.logits(x, batch, 'training'), 'logits')
    await runner.gradient(x, batch, g)
    const labTensors = readCaseTensors(
      writeStateDict({
        ...trained,
        weights: joinWeights(await g.read(), (await runner.state?.read()) ?? null),
      }),
    )
    const findWorstError = (prefix: string) => {
      const expectedTensors = [...expected.values()].filter(({ name }) => name.startsWith(prefix))
      // A bias before BatchNorm has the gradient zero.
      const minNorm = 1e-3 * Math.max(...expectedTensors.map(({ values }) => computeNorm(values)))
      const computeTensorError = ({ name, shape, values }: Tensor) => {
        const labTensor = labTensors.get(name.slice(prefix.length))
        return labTensor && String(labTensor.shape) === String(shape)
          ? computeDistance(labTensor.values, values) / Math.max(computeNorm(values), minNorm)
          : Number.POSITIVE_INFINITY
      }
      return Math.max(0, ...expectedTensors.map(computeTensorError))
    }
    return {
      evaluation,
      training,
      gradient: findWorstError('grad/'),
      statistics: findWorstError('after/'),
    }
  } finally {
    for (const resource of [x, g, runner]) resource.dispose()
  }
}

export const caseNames = ['mixed.good', 'mixed.legacy', 'vit.good', 'vit.legacy']
