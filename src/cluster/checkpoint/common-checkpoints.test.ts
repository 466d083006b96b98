import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { config, freshWorld, type Page } from '../coordinator/coordinator-world.fixture.ts'
import { type CheckpointPart, isStepSuperseded } from './common-checkpoints.ts'

it('deletes the states of a step only for a later step with the same workers, whichever writes fail or come late', () => {
  const writes = fc.uniqueArray(fc.record({ step: fc.nat(5), worker: fc.nat(2) }), {
    selector: JSON.stringify,
    size: 'medium',
    maxLength: 18,
  })
  type Part = Omit<CheckpointPart, 'members'>
  const findLastStepWith = (parts: Part[], workers: number[]) =>
    [0, 1, 2, 3, 4, 5].findLast((step) =>
      workers.every((worker) => parts.some((part) => part.step === step && part.worker === worker)),
    )
  fc.assert(
    fc.property(writes, (parts) => {
      let stored: Part[] = []
      for (const part of parts) {
        const before = [...stored, part]
        stored = before.filter(({ step }) => !isStepSuperseded(before, step, part.step))
        for (const workers of [[0], [1, 2], [0, 1, 2]])
          expect(findLastStepWith(stored, workers)).toBe(findLastStepWith(before, workers))
      }
    }),
    { numRuns: 1_000 },
  )
  const parts = [1, 2, 3].map((step) => ({ step, worker: 0 }))
  expect([1, 2, 3].map((step) => isStepSuperseded(parts, step, 3))).toEqual([true, false, false])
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

it('orders the same end of a round from all workers every 30 s, in any browsers, with any protection and after a loss', async () => {
  const pages = await startRun(['a', 'a', 'b'], { privacy: { id: 'dp' } })
  await train(pages, 50)
  for (const page of pages) expect(listOrderedSteps(page)).toEqual([16, 48])
  await world.leave(pages[0])
  await train(pages.slice(1), 40)
  for (const page of pages.slice(1)) expect(listOrderedSteps(page)).toHaveLength(3)
})
