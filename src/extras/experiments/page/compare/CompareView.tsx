import { Group } from '@mantine/core'
import { useMemo, useState } from 'react'
import { useShallow } from 'zustand/react/shallow'
import { useLab, useStoredRuns } from '../../../../app/api/lab.ts'
import { Choice } from '../../../../app/api/widgets.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { NewComparison } from './NewComparison.tsx'
import { OpenComparison } from './OpenComparison.tsx'
import { buildManualRunCurves, useChartColors } from './results.ts'
import { SavedComparisons } from './SavedComparisons.tsx'
import { useComparison } from './store.ts'
import { comparisonTexts as texts } from './texts.ts'
import { useAwaited } from './use-awaited.ts'
import './comparison.css'

/**
 * The view "Compare". It shows the comparison that this tab has started. Without one, it shows a
 * form for a new comparison, and the results of the runs that were started by hand. In a lesson,
 * those results stand above the form.
 */
export default function CompareView() {
  const { comparison } = useComparison()
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  if (comparison && (comparison.isRunning || !hasLesson))
    return (
      <div className="view" data-hides-form={!hasLesson}>
        <OpenComparison comparison={comparison} />
      </div>
    )
  return (
    <div className="view">
      {hasLesson && <ManualRuns />}
      <NewComparison />
      {!hasLesson && <SavedComparisons />}
      {!hasLesson && <ManualRuns />}
    </div>
  )
}

/** Compares the stored runs that were started by hand: all of them, or those in the charts. */
function ManualRuns() {
  const [scope, setScope] = useState<keyof typeof texts.scopes>('charts')
  const storedRuns = useStoredRuns(({ runs }) => runs)
  const chartedRunIds = useLab(
    useShallow(({ run, earlierRuns }) => [run, ...earlierRuns].map((shownRun) => shownRun?.id)),
  )
  const curves = useAwaited(
    useMemo(
      () =>
        buildManualRunCurves(
          storedRuns?.filter(({ id }) => scope === 'all' || chartedRunIds.includes(id)) ?? [],
        ),
      [storedRuns, scope, chartedRunIds],
    ),
  )
  const coloredCurves = useChartColors(curves ?? [])
  return (
    <>
      <Group>
        <Choice label={texts.scope} options={texts.scopes} value={scope} onChange={setScope} />
      </Group>
      {curves?.length ? (
        <SweepResults name={texts.title} curves={coloredCurves} />
      ) : (
        <p className="empty">{curves ? texts.noRuns : texts.reading}</p>
      )}
    </>
  )
}
