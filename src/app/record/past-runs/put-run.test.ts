import { expect, it } from 'vitest'
import { finishedEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import type { MetricEvent } from '../../../engine/index.ts'
import { MetricsStore } from '../metrics/metrics-store.ts'
import { createArchivedRun } from './finished-run.fixture.ts'
import { createMemoryArchive } from './memory-archive.ts'
import { readMetrics } from './metrics-file.ts'
import { putRun } from './put-run.ts'
import type { StoredRun } from './stored-run.ts'

const run = { ...createArchivedRun('a', 1), simulated: false }
const underWay: StoredRun = { ...run, end: 'stopped', wasUnderWay: true }
const createSteps = (...steps: number[]) => steps.map((step) => stepEvent(0, step))

/** Stores the run as each of these pages has seen it, and reads it again. */
async function storeFromPages(...pages: [StoredRun, MetricEvent[]][]) {
  const archive = createMemoryArchive()
  for (const [record, events] of pages)
    await putRun(archive, record, new MetricsStore().mergeEarlierEvents(events), null)
  const files = await archive.files('a')
  const { metrics } = await readMetrics(new Blob(files ? [files.metrics] : []))
  const [record] = await archive.list()
  return { record, metrics, steps: [...(metrics.workers.get(0)?.steps.column('step') ?? [])] }
}

it('merges the thinned history of a reloaded tab with what is stored', async () => {
  const { record, steps } = await storeFromPages(
    [underWay, createSteps(1, 2, 3, 4)],
    [run, createSteps(1, 3, 5, 6, 7, 8)],
  )
  expect(steps).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
  expect(record).toMatchObject({ end: 'finished', figures: { steps: 8 } })
})

it('keeps a run finished when a tab that left earlier stores it last', async () => {
  const { record, metrics } = await storeFromPages(
    [run, [...createSteps(1, 2, 3), finishedEvent(0, 3)]],
    [underWay, createSteps(1, 2)],
  )
  expect(record).toMatchObject({ end: 'finished', figures: { steps: 3 } })
  expect(metrics.workers.get(0)?.finished).toMatchObject({ steps: 3 })
})

it('keeps all steps of a simulation that has gone back to its checkpoint', async () => {
  const simulation = { ...underWay, simulated: true }
  const { record, steps } = await storeFromPages(
    [simulation, createSteps(1, 2, 3)],
    [simulation, createSteps(1, 2)],
  )
  expect([record.figures.steps, steps]).toEqual([3, [1, 2, 3]])
})

it('opens a run that a further worker has joined', async () => {
  const { workers } = run.config
  const seats = Array.from({ length: workers + 1 }, (_, rank) => ({
    id: `tab-${rank}`,
    name: `Tab ${rank}`,
    lost: false,
  }))
  const { metrics } = await storeFromPages([{ ...run, seats }, [stepEvent(workers, 5)]])
  expect(metrics.workers.get(workers)?.step).toBe(5)
})
