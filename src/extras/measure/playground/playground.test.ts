// @module-tag long

import { expect, it } from 'vitest'
import { parseScene, writeScene } from './address.ts'
import { play } from './play.ts'
import { presets, type Scene, sceneOf } from './scenes.ts'

const distancesOf = (scene: Scene) =>
  Promise.all(
    presets[scene.show]
      .sides(scene)
      .map(async (side) => (await play(scene, side)).distance ?? Number.NaN),
  )
const names = Object.keys(presets) as Scene['show'][]

it.each(names)(
  'in the preset %s, the second algorithm ends less than half as far from the optimum',
  async (show) => {
    const [first, second] = await distancesOf(sceneOf(show))
    expect(second).toBeLessThan(first / 2)
  },
)

it('the gain goes with its cause', async () => {
  const [, tracked] = await distancesOf(sceneOf('tracking'))
  expect((await distancesOf({ ...sceneOf('tracking'), tracking: false }))[1]).toBeGreaterThan(
    2 * tracked,
  )
  const [dgc, gmc] = await distancesOf({ ...sceneOf('compression'), dropped: 0 })
  expect(dgc).toBeCloseTo(gmc, 4)
})

it.each(names)(
  'the preset %s stays in the picture with the strongest compression, on every topology',
  { tags: 'long' },
  async (show) => {
    for (const topology of ['chain', 'ring', 'complete'] as const)
      for (const distance of await distancesOf({ ...sceneOf(show), topology, dropped: 7 }))
        expect(distance).toBeLessThan(8)
  },
)

it('an address restores a scene, and names what is wrong with it', () => {
  const scene: Scene = {
    ...sceneOf('momentum'),
    skew: 0.35,
    topology: 'chain',
    minima: [1, 2, 3, 4, -5, -5.5, 0, 0],
  }
  expect(parseScene(new URLSearchParams(writeScene(scene)))).toEqual({ scene, problems: [] })
  const wrong = new URLSearchParams(
    'show=constructor&localSteps=1.5&minima=1,2&tracking=1&toString=1',
  )
  const problems = [...wrong.keys()].map((field) => ({
    field,
    message: expect.stringContaining('allowed'),
  }))
  expect(parseScene(wrong)).toEqual({ scene: sceneOf('tracking'), problems })
})
