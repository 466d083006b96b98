import { expect, it } from 'vitest'
import { config, freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { roomExtras } from '../../room.ts'

const world = freshWorld(...roomExtras)

it('a tab announces the fields of the core and of all extras', async () => {
  const [a, b] = await world.join(2)
  expect(b.state.tabs.get(a.id)).toEqual({
    ...{
      backend: null,
      busy: false,
      before: null,
      preparing: null,
      headless: false,
      browser: null,
      keepsTo: null,
      device: expect.objectContaining({ canMask: true }),
      terms: {},
      declined: null,
    },
    ...{
      pictures: [],
      passages: null,
      largePicturesSeconds: null,
      backbone: 'missing',
      table: null,
      asksSums: null,
      modelOfRun: null,
      row: null,
    },
  })
})

it('a run with own texts needs a tab that has enough, and the others watch', async () => {
  const [a, b, c] = await world.join(3)
  const own = { ...config, dataset: 'own-texts' as const, model: 'gpt-tiny' as const }
  b.coordinator.updateAbout({ passages: 4 })
  await world.settle()
  await expect(a.coordinator.start(own)).rejects.toThrow(
    'To train, one tab needs at least 5 passages of text of its own.',
  )
  b.coordinator.updateAbout({ passages: 5 })
  c.coordinator.updateAbout({ passages: 400 })
  await world.settle()
  await a.coordinator.start(own)
  await world.settle()
  expect(a.state.workers.map(({ id }) => id)).toEqual([b.id, c.id])
})

it('gives a batch to a tab whose pictures have come after the run was planned', async () => {
  const [a, ...others] = await world.join(3)
  for (const { coordinator } of [a, ...others])
    coordinator.updateAbout({ pictures: [{ key: 'aaaaaaaa', count: 9 }] })
  await world.settle()
  const own = { ...config, dataset: 'own' as const, classNames: ['Cat', 'Dog'], batchSize: 16 }
  await a.coordinator.start({ ...own, workers: 2, trainImages: 32 })
  await world.settle()
  expect(a.state.config).toMatchObject({ workers: 3, trainImages: 48 })
})
