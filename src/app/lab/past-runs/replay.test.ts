import { beforeEach, expect, it } from 'vitest'
import { finishedEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import type { ShownPhase, ShownRun } from '../../base/state.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { toStoredRun } from '../../record/past-runs/stored-run.ts'
import { useLab } from '../store.ts'
import {
  leaveReplay,
  openAndPlayReplay,
  openReplay,
  seekReplay,
  setReplayPlaying,
} from './replay.ts'

const runOf = (id: string, phase: ShownPhase): ShownRun => ({
  id,
  config: parseRunConfig({ workers: 1 }),
  phase,
  workers: [{ id: 'a', name: 'A', lost: false }],
  shards: [[3]],
  parameters: 10,
  message: '',
  simulation: null,
})
const recorded = createMetricsStore([
  ...[1, 2, 3, 4].map((step) => stepEvent(0, step)),
  finishedEvent(0, 4),
])
const kept = (id: string) => toStoredRun(runOf(id, 'finished'), recorded, { tabs: [] }, 0)
const own = { run: runOf('own', 'finished'), metrics: createMetricsStore([stepEvent(0, 9)]) }

beforeEach(() => useLab.setState({ ...useLab.getInitialState(), ...own }))

it('shows the whole run, and gives back what was on screen before, also after a second recording', () => {
  openReplay(kept('one'), recorded, null)
  expect(useLab.getState()).toMatchObject({
    run: { id: 'one', phase: 'replay', shards: [[3]] },
    metrics: recorded,
    view: 'charts',
  })
  openReplay(kept('two'), recorded, null)
  expect(useLab.getState().run?.id).toBe('two')
  leaveReplay()
  expect(useLab.getState()).toMatchObject({ ...own, replay: null })
})

it('seeks in the metrics, notifies the charts each time, and stays within the recording', () => {
  openReplay(kept('one'), recorded, null)
  const version = useLab.getState().metricsVersion
  seekReplay(1)
  expect(useLab.getState().metrics.maxStep).toBe(2)
  expect(useLab.getState().metricsVersion).toBeGreaterThan(version)
  seekReplay(-5)
  expect(useLab.getState().replay?.seconds).toBe(0)
  expect(useLab.getState().metrics.isEmpty).toBe(true)
  seekReplay(50)
  expect(useLab.getState().replay?.seconds).toBe(2)
  expect(recorded.eventCount).toBe(5)
  seekReplay(1)
  expect(
    useLab.getState().replay?.cursor.recording.allMetrics.maxStep,
    'what is compared with other runs',
  ).toBe(4)
})

it('plays from the beginning when it is at its end, and stops there', () => {
  openReplay(kept('one'), recorded, null)
  setReplayPlaying(true)
  expect(useLab.getState().replay).toMatchObject({ isPlaying: true, seconds: 0 })
  seekReplay(1.5)
  expect(useLab.getState().replay?.isPlaying).toBe(true)
  seekReplay(2)
  expect(useLab.getState().replay?.isPlaying).toBe(false)
})

it('plays from the beginning, at a speed that reaches the end soon', () => {
  const long = createMetricsStore([stepEvent(0, 1), stepEvent(0, 2, { seconds: 100 })])
  openAndPlayReplay(kept('one'), recorded, null)
  expect(useLab.getState().replay).toMatchObject({ isPlaying: true, seconds: 0, speed: 1 })
  openAndPlayReplay(kept('two'), long, null)
  expect(useLab.getState().replay).toMatchObject({ isPlaying: true, seconds: 0, speed: 4 })
})

it('refuses to open during a run', () => {
  useLab.setState({ run: runOf('own', 'running') })
  expect(() => openReplay(kept('one'), recorded, null)).toThrow(
    'Stop it before you open a recording',
  )
  expect(useLab.getState()).toMatchObject({ run: { id: 'own' }, replay: null })
})
