import { expect, it } from 'vitest'
import { checkDraft, recipeIn, recipes, withRecipe } from '../../../form/index.ts'
import { textSettings, withField } from './first-settings.ts'

it('brings settings that learn when text is chosen, and takes them back with it', () => {
  const before = { workers: '6', learningRate: '0.05', model: 'vit' }
  const text = withField(before, 'dataset', 'speeches')
  expect(checkDraft(text).config).toMatchObject({
    dataset: 'speeches',
    model: 'gpt-tiny',
    partition: 'owners',
    optimizer: { id: 'adamw' },
    learningRate: 0.004,
    workers: 6,
  })
  const changed = withField(text, 'steps', '50')
  expect(changed).toEqual({ ...text, steps: '50' })
  const back = withField(changed, 'dataset', 'mnist')
  expect(back).toEqual({ workers: '6', steps: '50', dataset: 'mnist' })
  expect(checkDraft(back).config?.optimizer.id).toBe('sgd')
})

it('brings the fast CNN with its recipe for CIFAR, of which everything can be changed, and takes it back', () => {
  const photos = withField({ workers: '6' }, 'dataset', 'cifar10')
  expect(photos).toEqual({ workers: '6', dataset: 'cifar10', model: 'fast-bn' })
  expect(recipeIn({ ...photos, steps: '1000' })).toBe('fast')
  expect(recipeIn({ ...photos, model: 'vit' })).toBe(null)
  expect(withRecipe({ ...photos, steps: '1000' }, 'usual')).toEqual({ workers: '6', dataset: 'cifar10', steps: '1000' })
  expect(recipeIn(withField(photos, 'dataset', 'mnist'))).toBe('usual')
  expect(checkDraft(withField({ 'privacy.id': 'noise' }, 'dataset', 'cifar10')).issues).toEqual({})
})

it('keeps the pretrained backbone for other images, and drops it for text', () => {
  const photos = withRecipe(withField({}, 'dataset', 'cifar10'), 'photos')
  expect(photos).toEqual({ dataset: 'cifar10', ...recipes.photos })
  expect(withField(photos, 'dataset', 'cifar100')).toEqual({ ...photos, dataset: 'cifar100' })
  expect(withField(photos, 'dataset', 'speeches')).toEqual(withField({}, 'dataset', 'speeches'))
  expect(withRecipe(photos, 'usual')).toEqual({ dataset: 'cifar10' })
})

it('keeps the recipe for slow networks with other images and models, and takes all of it back', () => {
  const slow = withRecipe({ workers: '6' }, 'slow-network')
  for (const model of ['resnet20-bn', 'vit', 'cnn']) {
    const other = withField(withField(slow, 'dataset', 'cifar10'), 'model', model)
    expect(recipeIn(other)).toBe('slow-network')
    expect(checkDraft(other).config).toMatchObject({ model, valueBits: 1, steps: 384 })
  }
  expect(withRecipe(slow, 'usual')).toEqual({ workers: '6' })
  expect(withRecipe(slow, 'fast')).toEqual(withRecipe({ workers: '6' }, 'fast'))
  expect(withField(slow, 'dataset', 'speeches')).toEqual(withField({ workers: '6' }, 'dataset', 'speeches'))
})

it('leaves other settings alone while the kind of data stays the same', () => {
  expect(withField({ learningRate: '0.05' }, 'dataset', 'mnist')).toEqual({ learningRate: '0.05', dataset: 'mnist' })
  expect(withField({ ...textSettings, steps: '7' }, 'dataset', 'speeches').steps).toBe('7')
})

it.each(['masks', 'noise', 'masks-and-noise'])('brings settings that go with %s', (protection) => {
  const before = { workers: '6', 'algorithm.id': 'fedavg', 'privacy.id': protection }
  const text = withField(before, 'dataset', 'speeches')
  expect(checkDraft(text)).toMatchObject({ config: { dataset: 'speeches', privacy: { id: protection } }, issues: {} })
  expect(withField(text, 'dataset', 'mnist')).toEqual({ workers: '6', 'privacy.id': protection, dataset: 'mnist' })
})

it('own texts have settings of their own, and can be combined with DP', () => {
  const own = withField(textSettings, 'dataset', 'own-texts')
  expect(checkDraft(own).config).toMatchObject({ dataset: 'own-texts', model: 'gpt-tiny', steps: 300, partition: 'dirichlet' })
  expect(withField(own, 'dataset', 'speeches')).toEqual(textSettings)
  expect(checkDraft({ ...own, 'privacy.id': 'noise' }).issues).toEqual({})
})
