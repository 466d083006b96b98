import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  parseRunConfig,
  type RunConfig,
  recipeNames,
  resolveConfig,
  resolveStored,
} from '../../engine/index.ts'
import {
  checkDraft,
  type Draft,
  findMinimalDraft,
  findRunLength,
  resolveDraftConfig,
  setDraftField,
  setRunLength,
  toDraft,
} from '../../library/index.ts'
import { parseUrl, writeUrl } from './url-state.ts'

// A model's recipe in the form and in links.

const configOf = (draft: Draft) => checkDraft(draft).config
const clicked = (draft: Draft, ...choices: [path: string, value: string][]) =>
  choices.reduce((before, [path, value]) => setDraftField(before, path, value), draft)
const onCifar = (settings: object) => parseRunConfig({ dataset: 'cifar10', ...settings })
const linkTo = (draft: Draft) =>
  writeUrl(new URL('https://lab.test/'), {
    draft,
    simulated: true,
    lesson: null,
    room: '',
    secret: '',
  })

it.each(['vit', 'resnet20-gn', 'cnn-niid'])(
  'choosing %s gives the run that the library gives, whatever the form showed before',
  (model) => {
    const wanted = onCifar({ model })
    const earlier = [
      {},
      findMinimalDraft(parseRunConfig({})),
      findMinimalDraft(onCifar({ model: 'resnet56-bn' })),
    ]
    for (const draft of earlier) {
      expect(configOf(clicked(draft, ['dataset', 'cifar10'], ['model', model]))).toEqual(wanted)
      expect(configOf(clicked(draft, ['model', model], ['dataset', 'cifar10']))).toEqual(wanted)
    }
  },
)

it('the rate of a stored run of the fast recipe does not pass to the ViT', () => {
  const stored = configOf({ dataset: 'cifar10', recipe: 'fast' }) as RunConfig
  expect(configOf(clicked(findMinimalDraft(stored), ['model', 'vit']))?.learningRate).toBe(
    onCifar({ model: 'vit' }).learningRate,
  )
})

it('what somebody has typed stays, and the rest follows model and algorithm', () => {
  const draft = clicked(
    {},
    ['dataset', 'cifar10'],
    ['weightDecay', '0.002'],
    ['model', 'vit'],
    ['algorithm.id', 'gt-muon'],
  )
  expect(configOf(draft)).toEqual(
    onCifar({ model: 'vit', algorithm: { id: 'gt-muon' }, weightDecay: 0.002 }),
  )
})

it('a run is short or full, also after another model is chosen', () => {
  const short = { dataset: 'cifar10', model: 'vit' }
  const full = setDraftField(setRunLength({ ...short, steps: '7' }, 'full'), 'model', 'resnet20-bn')
  expect(
    [short, full, { ...short, steps: '7' }, findMinimalDraft(onCifar(short))].map(findRunLength),
  ).toEqual(['short', 'full', null, 'short'])
  expect(configOf(full)).toEqual(onCifar({ model: 'resnet20-bn', epochs: 10 }))
  expect(configOf(setRunLength(full, 'short'))).toEqual(onCifar({ model: 'resnet20-bn' }))
})

it('a link leaves the recipe out, and one of an earlier version keeps the plain defaults', () => {
  expect(linkTo(findMinimalDraft(onCifar({ model: 'vit' }))).search).toBe(
    '?dataset=cifar10&model=vit&simulated=true&v=12',
  )
  for (const version of ['&v=1', '&v=3', '&v=5']) {
    const { draft } = parseUrl(new URL(`https://lab.test/?dataset=cifar10&model=vit${version}`))
    expect(configOf(draft)).toMatchObject({
      learningRate: 0.01,
      steps: 200,
      trainImages: 10_000,
      whitening: false,
      clipNorm: 0,
    })
  }
})

const someSettings = fc.record(
  {
    version: fc.constantFrom(5, 6, 7, 10, 11),
    dataset: fc.constantFrom('cifar10', 'shapes10'),
    model: fc.constantFrom('vit', 'resnet20-bn', 'fast-gn', 'cnn'),
    algorithm: fc.constantFrom('d-sum', 'd-psgd', 'gt-muon').map((id) => ({ id })),
    trainImages: fc.constantFrom(10_000, 50_000),
    steps: fc.constantFrom(200, 30),
    epochs: fc.constantFrom(0, 1, 3),
    learningRate: fc.constantFrom(0.01, 0.03),
    evaluateEvery: fc.constantFrom(25, 100),
    whitening: fc.boolean(),
    augment: fc.boolean(),
  },
  { requiredKeys: ['version', 'model'] },
)

it('the form, its link and the library agree on every run', { tags: 'long' }, async () => {
  await fc.assert(
    fc.property(someSettings, (settings) => {
      const { config } = resolveStored(settings)
      for (const draft of [toDraft(config), findMinimalDraft(config)]) {
        expect(configOf(draft)).toEqual(config)
        expect(configOf(parseUrl(linkTo(draft)).draft)).toEqual(config)
      }
    }),
  )
})

it.each(recipeNames)(
  'the recipe %s replaces what it chooses itself, goes into the link, and is taken back whole',
  { tags: 'long' },
  (recipe) => {
    const draft = clicked(
      { seed: '7', ...(recipe !== 'usual' && { model: 'cnn', 'algorithm.id': 'd-sum' }) },
      ['recipe', recipe],
    )
    expect(configOf(draft)).toEqual(resolveConfig({ recipe, seed: 7 }).config)
    expect(parseUrl(linkTo(draft))).toMatchObject({ draft, problems: [], notes: [] })
    expect(clicked(draft, ['algorithm.id', 'fedavg'], ['recipe', 'usual'])).toEqual({
      seed: '7',
      'algorithm.id': 'fedavg',
    })
    expect(configOf(clicked(draft, ['dataset', 'cifar100']))?.model).toBe(configOf(draft)?.model)
    expect(configOf(clicked(draft, ['dataset', 'speeches']))?.model).toBe('gpt-tiny')
  },
)

it('a named recipe is a full run, and a tenth of it a short one', () => {
  const full = { recipe: 'cifar10-vit' }
  const short = setRunLength(full, 'short')
  expect([full, short].map(findRunLength)).toEqual(['full', 'short'])
  expect(resolveDraftConfig(short).epochs).toBe(resolveDraftConfig(full).epochs / 10)
})
