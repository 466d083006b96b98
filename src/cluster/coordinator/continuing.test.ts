import { expect, it } from 'vitest'
import { freshWorld, type Page, phases } from './coordinator-world.fixture.ts'

const world = freshWorld()

async function stopRunOfThree(): Promise<Page[]> {
  const pages = await world.running(3)
  for (const page of pages) page.train(8)
  await pages[0].coordinator.stop()
  await world.settle()
  for (const { orders } of pages) orders.length = 0
  return pages
}

it('goes on exactly, under its id and from any tab, if every worker finds its state', async () => {
  const pages = await stopRunOfThree()
  const { id } = pages[0].state
  await world.continueRun(pages[2], 8, pages)
  expect(phases(pages), 'earlier reports do not count').toEqual(Array(3).fill('preparing'))
  await world.allReady(pages)
  for (const page of pages) {
    expect(page.state).toMatchObject({ id, phase: 'running', message: '' })
    expect(page.types()).toEqual(['prepare', 'restore', 'go'])
  }
})

it('goes on from the model with the workers who are present, and says so', async () => {
  const [a, b, c] = await stopRunOfThree()
  await world.leave(b)
  await world.continueRun(c, 8, [c])
  await world.allReady([a, c])
  expect(a.state.message).toBe(
    'The run goes on from the model of step 8 with 2 workers, because not all its workers’ states are here.',
  )
  expect([a.rank, c.rank]).toEqual([0, 2])
  expect(a.orders[1]).toMatchObject({ type: 'restore', worker: null })
  for (const page of [a, c]) expect(page.types()).toEqual(['prepare', 'restore', 'roster', 'go'])
})

it('does not begin anew if no worker has the model', async () => {
  const pages = await stopRunOfThree()
  await world.continueRun(pages[0], 8, [])
  await world.allReady(pages)
  expect(pages[1].state.phase).toBe('failed')
  expect(pages[1].state.message).toMatch(/^No tab that would train has the model of step 8/)
})
