import { expect, it } from 'vitest'
import { cutRunAt, locateFreeze, RECORDED_EPOCHS } from './playback.ts'
import file from './recorded-main-job.json'
import {
  type RecordedRun,
  type RecordedRunId,
  recordedPairs,
  recordedRunIds,
} from './recorded-runs.ts'

const runs = file as unknown as Record<RecordedRunId, RecordedRun>

it('has a recording of every listed run, in under 1 MB', () => {
  expect(Object.keys(runs).sort()).toEqual(recordedRunIds.toSorted())
  expect(JSON.stringify(file).length).toBeLessThan(1e6)
})

it.each(recordedRunIds)('%s plays from its first evaluation to its last', (id) => {
  const run = runs[id]
  expect(cutRunAt(run, 0).evaluations).toMatchObject([{ step: 0, epochs: 0 }])
  const end = cutRunAt(run, RECORDED_EPOCHS)
  expect(end.evaluations).toMatchObject(run.evaluations)
  expect(end.frame).toBe(run.frames.at(-1))
})

it.each(recordedRunIds)('%s marks the freeze of BatchNorm that its command has', (id) => {
  const { command } = runs[id]
  const isMuon = id === 'with' || command.includes('--freeze-batch-norm 0.75')
  expect(locateFreeze(runs[id])?.epochs).toBeCloseTo(RECORDED_EPOCHS * (isMuon ? 0.25 : 0.7), 2)
})

it('compares runs with the same shards at first', () => {
  for (const [rival, own] of Object.values(recordedPairs))
    expect(runs[rival].seed).toBe(runs[own].seed)
})

it('shows runs with batches of different sizes at the same epoch', () => {
  const [muon, gmc] = [runs.with, runs.gmc].map((run) => cutRunAt(run, 2.5).evaluations.at(-1))
  expect([muon?.step, gmc?.step]).toEqual([390, 1_562])
  expect(muon?.epochs).toBeCloseTo(2)
  expect(gmc?.epochs).toBeCloseTo(2)
})
