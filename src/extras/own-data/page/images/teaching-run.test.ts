import { expect, it } from 'vitest'
import { createShownRoom, createShownTab } from '../../../../app/base/state.fixture.ts'
import { toTrainedModel } from '../../../../cluster/index.ts'
import { buildBaseModel, parseRunConfig } from '../../../../engine/index.ts'
import {
  buildNextRunSettings,
  checkBackboneReadiness,
  chooseImageSize,
  isWorthFineTuning,
} from './teaching-run.ts'
import { buildFineTuningSettings, toSoloConfig } from './teaching-settings.ts'

const pictures = [{ key: 'Cat', count: 20 }]

it('uses large images on request, unless a tab that trains is too slow for them', () => {
  const fast = createShownTab('a', 0, { pictures, largePicturesSeconds: 2.4 })
  const slow = createShownTab('b', 1, { pictures, largePicturesSeconds: 200 })
  expect(chooseImageSize(createShownRoom([fast, slow]), false)).toMatchObject({ size: 32 })
  expect(chooseImageSize(createShownRoom([fast]), true)).toEqual({
    size: 64,
    text: expect.stringContaining('about 3 seconds'),
  })
  expect(chooseImageSize(createShownRoom([fast, slow]), true)).toEqual({
    size: 32,
    text: expect.stringMatching(/^Tab b would need about 3 minutes/),
  })
  // A tab that only watches may be as slow as it likes.
  expect(chooseImageSize(createShownRoom([fast, { ...slow, pictures: [] }]), true)).toMatchObject({
    size: 64,
  })
})

it('requires the backbone in tabs that train', () => {
  const room = createShownRoom([
    createShownTab('a', 0, { pictures, backbone: 'ready', self: false }),
    createShownTab('b', 1, { pictures, backbone: 'busy' }),
    createShownTab('c', 2, { pictures, backbone: 'missing' }),
    createShownTab('d', 3, { backbone: 'missing' }),
    createShownTab('e', 4, { pictures, backbone: 'busy', sitsOut: true }),
  ])
  expect(checkBackboneReadiness(room)).toEqual({
    tabsWithoutBackbone: ['Tab c'],
    busyTabs: ['Tab b'],
  })
})

it('offers a fine-tuning run of bounded length if there are many images and the linear probe makes mistakes', () => {
  expect([
    isWorthFineTuning(510, 0.91),
    isWorthFineTuning(60, 0.8),
    isWorthFineTuning(510, 0.99),
  ]).toEqual([true, false, false])
  const config = parseRunConfig({
    ...buildFineTuningSettings(['cat', 'dog'], 3, 20_000),
    workers: 3,
  })
  expect(config).toMatchObject({ model: 'dinov2-small', learningRate: 0.004, steps: 125 })
})

it('builds the next run for the training mode, and keeps the layers and image size of an opened model', () => {
  const classes = ['Cat', 'Dog'].map((name) => ({ key: name, name }))
  const room = {
    ...createShownRoom([
      createShownTab('a', 0, { pictures }),
      createShownTab('b', 1, { pictures }),
      createShownTab('c', 2),
    ]),
    classes,
  }
  const common = { dataset: 'own', classNames: ['Cat', 'Dog'], workers: 2 }
  expect(buildNextRunSettings(room, { from: 'pixels', size: 32 })).toMatchObject({
    ...common,
    model: 'cnn-tiny',
    imageSize: 32,
  })
  expect(buildNextRunSettings(room, { from: 'embeddings' })).toMatchObject({
    ...common,
    model: 'logistic',
    startFrom: 'backbone',
    imageSize: 64,
  })
  expect(buildNextRunSettings(room, { from: 'fine-tuning' })).toMatchObject({
    ...common,
    model: 'dinov2-small',
    imageSize: 64,
  })
  const config = parseRunConfig({ ...common, model: 'cnn', imageSize: 64 })
  const { size, stateSize } = buildBaseModel(config)
  const opened = toTrainedModel(config, new Float32Array(size + stateSize))
  expect(buildNextRunSettings(room, { from: 'pixels', size: 32 }, opened)).toMatchObject({
    model: 'cnn',
    imageSize: 64,
    startFrom: 'scratch',
  })
})

it('trains on this tab’s images alone without masks and attack, but with the same noise', () => {
  const privacy = { id: 'secure-aggregation-and-dp', noiseMultiplier: 3 } as const
  const config = parseRunConfig({
    workers: 3,
    algorithm: { id: 'fedavg' },
    privacy,
    attack: 'label-flip',
  })
  expect(parseRunConfig(toSoloConfig(config))).toMatchObject({
    workers: 1,
    attack: 'none',
    privacy: { id: 'dp', noiseMultiplier: 3 },
  })
})
