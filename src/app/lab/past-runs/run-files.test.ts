import { afterEach, beforeEach, expect, it } from 'vitest'
import { formatMetricLines } from '../../../cluster/index.ts'
import { finishedEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig, toStoredConfig } from '../../../engine/index.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { useOpening } from '../../record/past-runs/opening.ts'
import { toMetricHeader, toStoredRun } from '../../record/past-runs/stored-run.ts'
import { useLab } from '../store.ts'
import { importRun, importSettings } from './run-files.ts'
import { loadStoredRuns } from './stored-runs.ts'

beforeEach(() => useLab.setState(useLab.getInitialState()))
// Other files of tests look at the same log.
afterEach(() => useLab.setState(useLab.getInitialState(), true))

const steps = Array.from({ length: 2_000 }, (_, i) => stepEvent(0, i + 1))
const events = [...steps, finishedEvent(0, 2_000)]

/** A recorded run of one worker, as a file. */
function recording(id: string, broken = ''): File {
  const run = toStoredRun(createFinishedRun(id), createMetricsStore(events), { tabs: [] }, 0)
  return new File([formatMetricLines(toMetricHeader(run), events), broken], `${id}.jsonl`)
}
const onScreen = () => useLab.getState().run?.id
const kept = async () => (await loadStoredRuns()).map(({ id }) => id)

it('shows a recording and keeps its run', async () => {
  const opening = importRun(recording('one'))
  expect(useOpening.getState().opening).toMatchObject({ name: 'one.jsonl', percent: 0 })
  await opening
  expect(useOpening.getState().opening).toBeNull()
  expect(onScreen()).toBe('one')
  expect(await kept()).toContain('one')
})

it('leaves everything as it was when that is canceled, when another file is opened instead, or when the file is broken', async () => {
  const canceled = importRun(recording('canceled'))
  useOpening.getState().opening?.cancel()
  await canceled
  const overtaken = importRun(recording('overtaken'))
  const broken = importRun(recording('broken', '{"type":"step"}\n'))
  await Promise.all([overtaken, broken])
  expect(onScreen()).toBeUndefined()
  expect(await kept()).not.toEqual(
    expect.arrayContaining([expect.stringMatching(/canceled|overtaken|broken/)]),
  )
  expect(useLab.getState().notice?.text).toMatch(/^broken\.jsonl: line 2003: rank: got nothing; /)
  expect(useLab.getState().log.filter(({ level }) => level === 'error')).toHaveLength(1)
})

it('says of another kind of file what to choose instead', async () => {
  await importRun(new File([new Uint8Array([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a])], 'rock1.png'))
  expect(useLab.getState().notice?.text).toBe(
    'rock1.png is not a recorded run. Choose a metrics.jsonl file, or “Everything (.zip)”.',
  )
})

it('takes the settings of a run from its config.json and its summary.json, and nothing from other files', () => {
  const config = toStoredConfig(
    parseRunConfig({ workers: 3, alpha: 0.2, algorithm: { id: 'gt-dsum' } }),
  )
  for (const json of [config, { schema: 'tabswarm/summary/1', config }]) {
    useLab.setState({ draft: {}, simulated: false })
    expect(importSettings('run.json', json)).toBe(true)
    expect(useLab.getState()).toMatchObject({
      simulated: true,
      draft: { workers: '3', alpha: '0.2', 'algorithm.id': 'gt-dsum' },
    })
  }
  for (const json of [null, [], 'text', { id: 'a-lesson', steps: [] }])
    expect(importSettings('other.json', json)).toBe(false)
  expect(() => importSettings('summary.json', { schema: 'tabswarm/sweep/1' })).toThrow(
    'results of a sweep',
  )
  expect(() => importSettings('config.json', { dataset: 'cifar11' })).toThrow(/dataset.*cifar11/)
})
