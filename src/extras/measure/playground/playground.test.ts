// @module-tag long

import { expect, it } from 'vitest'
import { parseScene, toSceneQuery } from './address.ts'
import { runPlaygroundAlgorithm } from './play.ts'
import { createPresetScene, playgroundPresets, type Scene } from './scenes.ts'

const distancesOf = (scene: Scene) =>
  Promise.all(
    playgroundPresets[scene.show]
      .listAlgorithms(scene)
      .map(async (side) => (await runPlaygroundAlgorithm(scene, side)).distance ?? Number.NaN),
  )
const names = Object.keys(playgroundPresets) as Scene['show'][]

it.each(names)(
  'in the preset %s, the second algorithm ends less than half as far from the optimum',
  async (show) => {
    const [first, second] = await distancesOf(createPresetScene(show))
    expect(second).toBeLessThan(first / 2)
  },
)

it('the second algorithm loses its advantage when its cause is turned off', async () => {
  const [, tracked] = await distancesOf(createPresetScene('tracking'))
  expect(
    (await distancesOf({ ...createPresetScene('tracking'), tracking: false }))[1],
  ).toBeGreaterThan(2 * tracked)
  const [dgc, gmc] = await distancesOf({ ...createPresetScene('compression'), dropped: 0 })
  expect(dgc).toBeCloseTo(gmc, 4)
})

it.each(names)(
  'the preset %s stays in the picture with the strongest compression, on every topology',
  { tags: 'long' },
  async (show) => {
    for (const topology of ['chain', 'ring', 'complete'] as const)
      for (const distance of await distancesOf({
        ...createPresetScene(show),
        topology,
        dropped: 7,
      }))
        expect(distance).toBeLessThan(8)
  },
)

it('a URL restores a scene, and its invalid fields are reported', () => {
  const scene: Scene = {
    ...createPresetScene('momentum'),
    skew: 0.35,
    topology: 'chain',
    minima: [1, 2, 3, 4, -5, -5.5, 0, 0],
  }
  expect(parseScene(new URLSearchParams(toSceneQuery(scene)))).toEqual({ scene, problems: [] })
  const wrong = new URLSearchParams(
    'show=constructor&localSteps=1.5&minima=1,2&tracking=1&toString=1',
  )
  const problems = [...wrong.keys()].map((field) => ({
    field,
    message: expect.stringContaining('allowed'),
  }))
  expect(parseScene(wrong)).toEqual({ scene: createPresetScene('tracking'), problems })
})
