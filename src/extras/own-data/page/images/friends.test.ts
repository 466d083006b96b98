import { expect, it } from 'vitest'
import { createShownRoom, createShownTab } from '../../../../app/base/state.fixture.ts'
import { simulate, toTrainedModel } from '../../../../cluster/index.ts'
import {
  chooseBackend,
  openBackend,
  parseRunConfig,
  type TrainedModel,
} from '../../../../engine/index.ts'
import { resizeStoredImage } from '../../images/own-images.ts'
import { rasterizeStrokes, type Stroke } from '../../images/pen.ts'
import { ownDataSource } from '../../loader/index.ts'
import { generateSketches } from './drawings.ts'
import { buildFriendShards, listSimulatedFriends } from './friends.ts'
import { predictWithAllModels } from './taught-models.ts'
import { checkTeachingReadiness } from './teaching-run.ts'
import { buildScratchSettings } from './teaching-settings.ts'

const classes = ['Fish', 'Sun', 'House'].map((name) => ({ key: name.toLowerCase(), name }))
const own = createShownTab('a', 0, { pictures: [{ key: 'fish', count: 5 }] })
const room = { ...createShownRoom([own]), classes }

it('a tab that is alone gets a simulated friend for each class of which it has no images', () => {
  expect(listSimulatedFriends(room).map(({ className }) => className)).toEqual(['Sun', 'House'])
  expect(checkTeachingReadiness(room)).toMatchObject({ workers: 3, blocker: null })
  const begun = { ...own, pictures: [{ key: 'fish', count: 4 }] }
  expect(
    checkTeachingReadiness({ ...room, tabs: [begun] }).blocker,
    'four are too few, but not none',
  ).toMatch(/^Only tabs with 5 pictures .* Fish/)
  expect(checkTeachingReadiness({ ...room, tabs: [{ ...own, pictures: [] }] }).blocker).toMatch(
    /^First draw or take some pictures of Fish/,
  )
  const drewSun = { ...own, pictures: [...own.pictures, { key: 'sun', count: 1 }] }
  expect(
    listSimulatedFriends({ ...room, tabs: [drewSun] }).map(({ className }) => className),
  ).toEqual(['House'])
  expect(listSimulatedFriends({ ...room, tabs: [own, createShownTab('b', 1)] })).toEqual([])
  // Every object has this property.
  expect(
    listSimulatedFriends({ ...room, classes: [{ key: 'constructor', name: 'constructor' }] }),
  ).toEqual([])
})

/** A house as somebody draws it who has never seen those of the friend. */
const house: Stroke[] = [
  [
    [0.25, 0.5],
    [0.25, 0.85],
    [0.75, 0.85],
    [0.75, 0.5],
  ],
  [
    [0.2, 0.5],
    [0.5, 0.2],
    [0.8, 0.5],
    [0.2, 0.5],
  ],
]

it('after five drawings of fish, this tab recognizes a house, which only its friend has drawn', {
  tags: 'long',
}, async () => {
  const config = parseRunConfig({
    ...buildScratchSettings(['Fish', 'Sun', 'House'], 3, 60),
    workers: 3,
  })
  const drawn = generateSketches('Fish', 5).map((picture) =>
    resizeStoredImage(picture, config.imageSize),
  )
  const images = new Uint8Array(drawn.length * drawn[0].length)
  drawn.forEach((picture, i) => images.set(picture, i * picture.length))
  const models: TrainedModel[] = []
  await simulate({
    run: 'friends',
    config,
    dataAccess: { sources: [ownDataSource] },
    userExamples: [
      { images, labels: new Uint8Array(drawn.length) },
      ...buildFriendShards(room, config),
    ],
    backend: await openBackend(await chooseBackend('simd')),
    onInsight(insight) {
      if (insight.type === 'models') models.push(toTrainedModel(config, insight.averaged))
    },
  })
  const { together } = await predictWithAllModels(
    { together: models[models.length - 1], own: null, alone: null },
    rasterizeStrokes(house, config.imageSize),
  )
  expect(together?.indexOf(Math.max(...together))).toBe(2)
})
