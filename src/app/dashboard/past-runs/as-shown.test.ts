import { afterEach, expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { createShownRun } from '../../base/state.fixture.ts'
import { useLab } from '../../lab/store.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { addPreviousRun } from '../../record/past-runs/earlier-runs.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { toStoredRun } from '../../record/past-runs/stored-run.ts'
import { buildChartsAsShown } from './as-shown.ts'

afterEach(() => useLab.setState(useLab.getInitialState(), true))

const configure = (id: string) => parseRunConfig({ workers: 2, steps: 50, algorithm: { id } })

/** Two workers whose averaged model is tested only at the end, as with top-k in tabs. */
const evaluateSparsely = (accuracy: number, lastAveraged: number) =>
  createMetricsStore(
    [10, 20, 30].flatMap((step) =>
      [0, 1].map((rank) =>
        evaluationEvent(rank, step, {
          accuracy,
          averagedAccuracy: step === 30 ? lastAveraged : null,
        }),
      ),
    ),
  )

it('exports a comparison with the lines and axis of the screen, and the figures of its sentence', () => {
  const run = { ...createShownRun(['a', 'b'], 'running'), config: configure('d-sum') }
  const metrics = evaluateSparsely(0.5, 0.69)
  const earlierRun = createFinishedRun('earlier', configure('gt-dsum'))
  useLab.setState({ run, earlierRuns: addPreviousRun([], earlierRun, evaluateSparsely(0.8, 0.94)) })
  const [chart] = buildChartsAsShown({ run: toStoredRun(run, metrics, { tabs: [] }, 0), metrics })
  expect(chart.x.end).toBe(50)
  expect(chart.lines.map(({ name, color, points }) => [name, color, points.at(-1)?.y])).toEqual([
    ['D-SUM: mean', 'var(--accent)', 50],
    ['D-SUM: avg. model', 'var(--accent)', 69],
    ['GT-DSUM (mean of local models)', 'var(--earlier-0)', 80],
    ['avg. model', 'var(--earlier-0)', 94],
  ])
})
