import { expect, it } from 'vitest'
import { parseRunConfig } from '../../engine/index.ts'
import { describeFinalTestSample, describeTestSize, describeTrainingPart } from './data-sizes.ts'

it.each([
  [{ dataset: 'cifar10', epochs: 1 }, null, null],
  [{ dataset: 'shapes10', trainImages: 600, testImages: 100 }, null, null],
  [{ dataset: 'cifar10', steps: 2 }, null, 'tested on 1,000 of 10,000 images'],
  [
    { dataset: 'cifar100', trainImages: 10_000, testImages: 500 },
    'trained on 10,000 of 50,000 images',
    'tested on 500 of 10,000 images',
  ],
  [
    { dataset: 'cifar10', heldOutImages: 5_000 },
    'trained on 45,000 of 50,000 images',
    'tested on 5,000 held-out images',
  ],
])('names the parts of CIFAR that %o takes', (settings, training, test) => {
  const config = parseRunConfig(settings)
  expect([describeTrainingPart(config), describeFinalTestSample(config)]).toEqual([training, test])
})

it('gives the size of an evaluation for the models whose accuracy is shown', () => {
  const config = parseRunConfig({ dataset: 'cifar10' })
  const tested = { averaged: 1_000, fewest: 250, most: 250 }
  expect(describeTestSize(config, tested, 'averaged')).toBe('1,000 images')
  expect(describeTestSize(config, tested, 'local')).toBe('250 images')
  expect(describeTestSize(config, { ...tested, most: 251 }, 'local')).toBe('250 to 251 images')
  expect(describeTestSize(config, null, 'averaged')).toBeNull()
})
