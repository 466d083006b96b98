import { Group } from '@mantine/core'
import { useMemo, useState } from 'react'
import { useShallow } from 'zustand/react/shallow'
import { useLab, useStoredRuns } from '../../../../app/api/lab.ts'
import { Choice } from '../../../../app/api/widgets.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { NewComparison } from './NewComparison.tsx'
import { OpenComparison } from './OpenComparison.tsx'
import { curvesOfRuns, useColors } from './results.ts'
import { useComparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'
import { useAwaited } from './use-awaited.ts'
import './comparison.css'

/**
 * The comparison of this tab. Without one: a form for it, and the runs that were started by hand,
 * which in a lesson come first.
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
      {hasLesson && <RunsByHand />}
      <NewComparison />
      {!hasLesson && <RunsByHand />}
    </div>
  )
}

function RunsByHand() {
  const [scope, setScope] = useState<keyof typeof words.scopes>('charts')
  const kept = useStoredRuns(({ runs }) => runs)
  const drawn = useLab(
    useShallow(({ run, earlierRuns: earlier, runIdBeforeLesson, lesson }) =>
      [run, ...earlier].map((one) => one?.id).filter((id) => !lesson || id !== runIdBeforeLesson),
    ),
  )
  const curves = useAwaited(
    useMemo(
      () => curvesOfRuns(kept?.filter(({ id }) => scope === 'all' || drawn.includes(id)) ?? []),
      [kept, scope, drawn],
    ),
  )
  const colored = useColors(curves ?? [])
  return (
    <>
      <Group>
        <Choice label={words.scope} options={words.scopes} value={scope} onChange={setScope} />
      </Group>
      {curves?.length ? (
        <SweepResults name={words.title} curves={colored} />
      ) : (
        <p className="empty">{curves ? words.none : words.reading}</p>
      )}
    </>
  )
}
