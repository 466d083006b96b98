import { MantineProvider } from '@mantine/core'
import { createRoot } from 'react-dom/client'
import { expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { createShownRun } from '../../base/state.fixture.ts'
import type { LabActions } from '../../lab/action-types.ts'
import { ActionsProvider } from '../../lab/actions-context.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { useLab } from '../../lab/store.ts'
import { accuracyChart, testBitsChart } from '../../record/charts/accuracy.ts'
import { createMetricsStore } from '../../record/metrics/store.fixture.ts'
import { addPinnedRun } from '../../record/past-runs/earlier-runs.ts'
import { createFinishedRun } from '../../record/past-runs/finished-run.fixture.ts'
import { Charts } from './Charts.tsx'

const firstTitle = () => document.querySelector('.chart-grid h2')?.textContent

it('shows the charts of the trained run, whichever data set the next run will use', async () => {
  const root = createRoot(document.body.appendChild(document.createElement('div')))
  root.render(
    <MantineProvider>
      <ActionsProvider value={{} as LabActions}>
        <Charts />
      </ActionsProvider>
    </MantineProvider>,
  )
  await expect.poll(firstTitle).toContain(accuracyChart.title)
  setDraft({ dataset: 'speeches' })
  await expect.poll(firstTitle).toContain(testBitsChart.title)
  useLab.setState({
    run: createShownRun(['a', 'b'], 'finished'),
    metrics: createMetricsStore([evaluationEvent(0, 10), evaluationEvent(1, 10)]),
  })
  await expect.poll(firstTitle).toContain(accuracyChart.title)
  const text = createFinishedRun('text', parseRunConfig({ dataset: 'speeches' }))
  useLab.setState({ run: null, earlierRuns: addPinnedRun([], text, useLab.getState().metrics) })
  setDraft({ dataset: 'mnist' })
  await expect.poll(firstTitle).toContain(testBitsChart.title)
  root.unmount()
})
