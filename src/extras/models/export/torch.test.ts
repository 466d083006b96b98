import { expect, it } from 'vitest'
import { toTrainedModel } from '../../../cluster/index.ts'
import {
  buildBaseModel,
  initialParameters,
  initialState,
  joinWeights,
  listTensors,
  resolveConfig,
} from '../../../engine/index.ts'
import { readCaseTensors } from '../import/cases.fixture.ts'
import { createTorchFiles } from './torch.ts'

function exported(settings: object) {
  const { config } = resolveConfig(settings)
  const model = buildBaseModel(config)
  const weights = joinWeights(initialParameters(model, 1), initialState(model))
  const files = createTorchFiles(toTrainedModel(config, weights))
  return {
    own: listTensors(model, weights),
    module: files['model.py'] as string,
    tensors: readCaseTensors(files['state_dict.safetensors'] as Uint8Array),
  }
}

it.each(['resnet20-bn', 'resnet20-evonorm', 'vit-sl', 'cnn-dropout'])(
  'every tensor of %s is in the state_dict, under a layer of the module',
  { tags: 'long' },
  (model) => {
    const { own, module, tensors } = exported({ model })
    expect([...tensors.values()].map(({ values }) => values.length).sort()).toEqual(
      own.map(({ values }) => values.length).sort(),
    )
    const layers = [...module.matchAll(/^ {8}self\.(\w+) = (?:nn\.[A-Z]|[A-Z])/gm)].map(
      ([, name]) => name,
    )
    expect(new Set(layers).size).toBe(layers.length)
    expect(layers).toEqual(
      expect.arrayContaining([...tensors.keys()].map((name) => name.split('.')[0])),
    )
  },
)

it('has PyTorch’s layouts', () => {
  const { own, module, tensors } = exported({ model: 'resnet20-bn', identityInit: false })
  const valuesOf = (name: string) => own.find((tensor) => tensor.name === name)?.values ?? []
  expect(module).toContain('self.stem_conv = nn.Conv2d(24, 16, 3, 1, 1, bias=False)')
  expect(tensors.get('stem_conv.weight')?.shape).toEqual([16, 24, 3, 3])
  // Output 5, input 7, row 2, column 1
  expect(tensors.get('stem_conv.weight')?.values[((5 * 24 + 7) * 3 + 2) * 3 + 1]).toBe(
    valuesOf('stem.conv.weight')[((2 * 3 + 1) * 24 + 7) * 16 + 5],
  )
  expect(tensors.get('head.weight')?.values[3 * 64 + 9]).toBe(valuesOf('head.weight')[9 * 10 + 3])
})

it('refuses a model of text', () => {
  expect(() => exported({ dataset: 'speeches' })).toThrow(
    '--torch: got the model gpt-tiny; allowed: models of images',
  )
})
