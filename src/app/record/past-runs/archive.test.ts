import { expect, it } from 'vitest'
import { finishedEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { archiveStashedRuns, stashRun } from '../../lab/past-runs/stashed-run.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { createArchivedRun } from './finished-run.fixture.ts'
import { addMemoryFallback, createMemoryArchive } from './memory-archive.ts'
import { readMetrics } from './metrics-file.ts'

it('stores, lists newest first, renames and removes runs, also if the browser refuses to store them', async () => {
  const archive = createMemoryArchive()
  const files = { metrics: new Uint8Array(1), insight: null }
  await archive.put(createArchivedRun('old', 1), files)
  await archive.put(createArchivedRun('new', 2), files)
  await archive.update('old', { name: 'my run' })
  expect((await archive.list()).map(({ name }) => name)).toEqual(['new', 'my run'])
  expect(await archive.files('old')).toEqual(files)
  await archive.remove('old')
  expect(await archive.files('old')).toBeUndefined()
  expect((await archive.list()).map(({ id }) => id)).toEqual(['new'])
})

it('replaces neither the metrics nor the model of a run by those of an earlier step', async () => {
  const archive = createMemoryArchive()
  const run = createArchivedRun('a', 1)
  const weights = Float32Array.of(1)
  for (const step of [40, 510, 72])
    await archive.put(
      { ...run, figures: { ...run.figures, steps: step } },
      { metrics: new Uint8Array(step), insight: null },
      { type: 'models', rank: 0, step, own: weights, averaged: weights },
    )
  expect((await archive.get('a'))?.figures.steps).toBe(510)
  expect((await archive.files('a'))?.metrics).toHaveLength(510)
  expect((await archive.models('a'))?.step).toBe(510)
})

it('keeps a run in memory where the database has no room for it', async () => {
  const files = { metrics: new Uint8Array(1), insight: null }
  const refused: string[] = []
  const full = {
    ...createMemoryArchive(),
    put: () => Promise.reject(new DOMException('', 'QuotaExceededError')),
  }
  const archive = addMemoryFallback(full, ({ id }) => refused.push(id))
  await archive.put(createArchivedRun('a', 1), files)
  expect(refused).toEqual(['a'])
  expect((await archive.list()).map(({ id }) => id)).toEqual(['a'])
  expect(await archive.files('a')).toEqual(files)
  await archive.remove('a')
  expect(await archive.list()).toEqual([])
})

it('stores the end of a run exactly once if its page closed before storing it', async () => {
  const archive = createMemoryArchive()
  await archive.put(
    { ...createArchivedRun('a', 1), end: 'stopped', name: 'my run' },
    { metrics: new Uint8Array(1), insight: null },
  )
  const metrics = createMetricsStore([stepEvent(0, 160), finishedEvent(0, 160)])
  stashRun(createArchivedRun('a', 2), metrics)
  await archiveStashedRuns(archive)
  expect(await archive.list()).toMatchObject([
    { id: 'a', end: 'finished', name: 'my run', endedAtMs: 2 },
  ])
  const { metrics: file } = (await archive.files('a')) ?? {}
  expect((await readMetrics(new Blob(file ? [file] : []))).metrics.events()).toEqual(
    metrics.events(),
  )
  await archive.remove('a')
  await archiveStashedRuns(archive)
  expect(await archive.list()).toEqual([])
})
