import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { config, freshWorld, type Page } from '../coordinator/coordinator-world.fixture.ts'
import { isCheckpointSuperseded } from './checkpoint-store.ts'
import { type CheckpointPart, listWholeSteps } from './common-checkpoints.ts'

it('never loses the newest whole checkpoint, and keeps only one before that being written, whichever writes fail or come late', async () => {
  const writes = fc.uniqueArray(fc.record({ step: fc.nat(5), worker: fc.nat(2) }), {
    selector: JSON.stringify,
    size: 'medium',
    maxLength: 18,
  })
  await fc.assert(
    fc.property(writes, (parts) => {
      let stored: CheckpointPart[] = []
      for (const part of parts) {
        stored.push(part)
        const wholeSteps = listWholeSteps(stored, 3)
        stored = stored.filter(({ step }) => !isCheckpointSuperseded(step, wholeSteps, part.step))
        expect(Math.max(...listWholeSteps(stored, 3))).toBe(Math.max(...wholeSteps))
        const earlierSteps = stored.map(({ step }) => step).filter((step) => step < part.step)
        expect(new Set(earlierSteps).size).toBeLessThanOrEqual(1)
      }
    }),
    { numRuns: 1_000 },
  )
})

const world = freshWorld()
const listOrderedSteps = ({ orders }: Page) =>
  orders.flatMap((order) => (order.type === 'checkpoint' ? order.step : []))

async function startRun(browsers: string[], settings: typeof config = {}): Promise<Page[]> {
  const pages = await world.join(browsers.length)
  for (const [index, page] of pages.entries())
    page.coordinator.updateAbout({ browser: browsers[index] })
  await world.settle()
  await pages[0].coordinator.start({ ...config, steps: 1_000, ...settings })
  await world.settle()
  await world.allReady(pages)
  return pages
}

async function train(pages: Page[], seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    for (const page of pages) page.train(1)
    await world.settle(1_000)
  }
}

it('orders the same end of a round from all workers every 30 s, until one of them has left', async () => {
  const pages = await startRun(['a', 'a', 'a'])
  await train(pages, 50)
  for (const page of pages) expect(listOrderedSteps(page)).toEqual([16, 48])
  await world.leave(pages[2])
  await train(pages.slice(0, 2), 40)
  expect(listOrderedSteps(pages[0])).toEqual([16, 48])
})

it.each<[string, string[], typeof config]>([
  ['in several browsers', ['a', 'b'], {}],
  ['with differential privacy', ['a', 'a'], { privacy: { id: 'dp' } }],
])('orders no checkpoint %s', async (_, browsers, settings) => {
  const pages = await startRun(browsers, settings)
  await train(pages, 15)
  expect(pages.flatMap(listOrderedSteps)).toEqual([])
})
