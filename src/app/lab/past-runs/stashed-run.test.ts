import { expect, it } from 'vitest'
import { stepEvent } from '../../../cluster/results/events.fixture.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { createArchivedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { createMemoryArchive } from '../../record/past-runs/memory-archive.ts'
import { archiveStashedRuns, stashRun } from './stashed-run.ts'

it('archives the runs of all tabs that have closed during their last write', async () => {
  const metrics = new MetricsStore()
  metrics.add(stepEvent(0, 1))
  stashRun(createArchivedRun('a', 1), metrics)
  stashRun(createArchivedRun('b', 2), metrics)
  const archive = createMemoryArchive()
  await archiveStashedRuns(archive)
  expect((await archive.list()).map(({ id }) => id)).toEqual(['b', 'a'])
})
