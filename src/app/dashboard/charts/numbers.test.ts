import { expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { createShownRun } from '../../base/state.fixture.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { listFacts } from './Numbers.tsx'

it('names the step of an old consensus distance, also if that is 0', () => {
  const metrics = createMetricsStore(
    [0, 1].flatMap((rank) => [
      evaluationEvent(rank, 10, { consensusDistance: 0 }),
      evaluationEvent(rank, 20, { consensusDistance: null, averagedAccuracy: null }),
    ]),
  )
  expect(listFacts(createShownRun(['a', 'b'], 'paused'), metrics)).toContainEqual({
    name: 'Consensus distance',
    value: '0, within rounding (step 10)',
  })
})
