import { expect, it } from 'vitest'
import { modalities } from '../../modalities/index.ts'
import { resolveConfig } from '../resolve.ts'

const onCifar = (choices: object) => resolveConfig({ dataset: 'cifar10', ...choices }).config

it.each(['cifar10', 'cifar100'])('%s means all its training images with every model', (dataset) => {
  for (const model of modalities.images.models)
    expect(onCifar({ dataset, model }).trainImages, model).toBe(50_000)
  expect(onCifar({ dataset, algorithm: 'fedavg', clients: 100 }).trainImages).toBe(50_000)
})

it('tests the final model on all test images, and the earlier ones on a sample', () => {
  for (const model of ['cnn-tiny', 'resnet20-gn'])
    expect(onCifar({ model })).toMatchObject({ testImages: 10_000, interimTestImages: 1_000 })
  expect(onCifar({ recipe: 'cifar10-resnet20', epochs: 0.7 })).toMatchObject({
    testImages: 10_000,
    quickEvaluations: true,
    interimTestImages: 0,
  })
  expect(onCifar({ recipe: 'cifar10-vit', epochs: 0.4 }).testImages).toBe(10_000)
})

it('takes a sample if the run is too short for the whole test set', () => {
  const sizes = [2, 50, 150, 200].map((steps) => onCifar({ steps }).testImages)
  expect(sizes).toEqual([1_000, 2_000, 7_000, 10_000])
})

it('uses a test or validation set of a chosen size in every evaluation', () => {
  expect(onCifar({ testImages: 3_000 })).toMatchObject({
    testImages: 3_000,
    interimTestImages: 0,
    ownModelTests: 0,
  })
  expect(onCifar({ heldOutImages: 3_000 }).interimTestImages).toBe(0)
})
