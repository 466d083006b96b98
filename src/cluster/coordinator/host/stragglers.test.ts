import { expect, it } from 'vitest'
import { config, freshWorld, phases } from '../coordinator-world.fixture.ts'
import type { About } from '../plan.ts'

const world = freshWorld()
const apart = [{ browser: 'a' }, { browser: 'b' }, { browser: 'c' }]

async function measured(abouts: Partial<About>[], stepMs: number[], batchSizes = 'by-speed') {
  const pages = await world.join(abouts.length)
  for (const [k, page] of pages.entries()) page.coordinator.updateAbout(abouts[k])
  await world.settle()
  await pages[0].coordinator.start({ ...config, batchSize: 32, batchSizes })
  await world.settle()
  for (const [k, page] of pages.entries()) page.ready(undefined, undefined, stepMs[k])
  await world.settle()
  return pages
}

it('a slow device gets a smaller batch, with which all prepare again before anybody trains', async () => {
  const pages = await measured(apart, [100, 300, 90])
  expect(phases(pages)).toEqual(['preparing', 'preparing', 'preparing'])
  for (const { orders } of pages)
    expect(orders).toMatchObject([
      { measuresSpeed: true },
      { type: 'prepare', config: { batchSizes: '32,10,32' } },
    ])
  await world.allReady(pages)
  for (const page of pages) {
    expect(page.types()).toEqual(['prepare', 'prepare', 'go'])
    expect(page.state).toMatchObject({
      phase: 'running',
      config: { batchSizes: '32,10,32' },
      message: expect.stringContaining('10 for'),
    })
  }
})

it('headless workers on different computers are told apart', async () => {
  const abouts = ['a', 'a', 'b'].map((computer) => ({ headless: true, computer }))
  const [host] = await measured(abouts, [100, 900, 900])
  expect(host.orders.at(-1)).toMatchObject({ config: { batchSizes: '32,32,10' } })
})

it.each([
  ['speeds are close', apart, [100, 170, 90], 'by-speed'],
  [
    'the slow tab shares its browser with a fast one',
    [{ browser: 'a' }, { browser: 'a' }, { browser: 'b' }],
    [100, 900, 90],
    'by-speed',
  ],
  [
    'all browsers are on the server’s computer',
    apart.map((about) => ({ ...about, isLocal: true })),
    [100, 900, 90],
    'by-speed',
  ],
  ['the run asks for that', apart, [100, 900, 90], 'equal'],
])('batches stay equal if %s', async (_, abouts, stepMs, batchSizes) => {
  for (const page of await measured(abouts, stepMs, batchSizes))
    expect(page.state).toMatchObject({ phase: 'running', config: { batchSizes } })
})
