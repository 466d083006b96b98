import { expect, it, vi } from 'vitest'
import type { RunCoordinator } from '../../../cluster/index.ts'
import { stepEvent } from '../../../cluster/results/events.fixture.ts'
import { createShownRun } from '../../base/state.fixture.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { useLab } from '../store.ts'
import { syncRunToStore } from './run-on-screen.ts'
import type { SimulatedRun } from './simulated-run.ts'

it.each([
  { phase: 'running', shownStep: 7 },
  { phase: 'finished', shownStep: 0 },
] as const)(
  'a tab that comes late draws the history only of a run that it shows: $phase',
  ({ phase, shownStep }) => {
    useLab.setState({ run: null, replay: null, metrics: new MetricsStore() })
    const onHistory = vi.fn()
    const getState = () => ({ run: createShownRun(['x', 'y'], phase) })
    syncRunToStore(
      { getState, onHistory, subscribe() {}, onMetrics() {} } as unknown as RunCoordinator,
      { getState: () => null, listen() {} } as unknown as SimulatedRun,
      () => {},
    )
    const [receiveHistory] = onHistory.mock.calls[0]
    receiveHistory([stepEvent(0, 7)])
    expect(useLab.getState().metrics.maxStep).toBe(shownStep)
  },
)
