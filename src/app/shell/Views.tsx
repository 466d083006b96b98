/*
 * The *views* of the dashboard, such as the charts and the list of runs, and the tabs that choose
 * one of them. Extras (optional features) can add or replace views.
 */

import { type ViewName, viewNames } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { Charts } from '../dashboard/charts/Charts.tsx'
import { ReplayBar } from '../dashboard/past-runs/ReplayBar.tsx'
import { InterruptedBar } from '../dashboard/run/InterruptedBar.tsx'
import { useActions } from '../lab/actions-context.ts'
import type { ExtraView } from '../lab/extras.ts'
import { getShownPanels } from '../lab/lessons/visit.ts'
import { showView } from '../lab/page-actions.ts'
import { importRun } from '../lab/past-runs/run-files.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { DashboardPart } from './DashboardPart.tsx'
import { openFiles } from './open-files.ts'
import './views.css'
import { Tabs } from '@mantine/core'
import { lazy, Suspense, useLayoutEffect, useRef } from 'react'
import { useShallow } from 'zustand/react/shallow'

const Runs = lazy(() => import('../dashboard/past-runs/Runs.tsx'))
const Predictions = lazy(() => import('../dashboard/predictions/Predictions.tsx'))
const StepPanels = lazy(() => import('../lessons/StepPanels.tsx'))

/** Only the chosen view is mounted, so that the others cost nothing. */
export function Views() {
  const availableViews = useViews()
  const chosenView = useLab((state) => state.view)
  const view = availableViews.some(({ name }) => name === chosenView) ? chosenView : 'charts'
  const lessonRunKey = useLab(({ lesson, run }) => lesson && `${lesson.step} ${run?.id}`)
  const lessonPanels = useLab(getShownPanels)
  const rootRef = useRef<HTMLDivElement>(null)
  // Scroll to the top when the view changes, and at each step or run of a lesson. The user may have
  // scrolled far down, for example in the list of runs.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the effect must run when the view changes
  useLayoutEffect(() => {
    rootRef.current?.parentElement?.scrollTo({ top: 0 })
  }, [view, lessonRunKey])
  return (
    <Tabs
      ref={rootRef}
      className="views"
      value={view}
      onChange={(value) => showView(value as ViewName)}
      keepMounted={false}
    >
      <DashboardPart name={pastRunTexts.replay.title}>
        <InterruptedBar />
        <ReplayBar />
        <Slot name="aboveViews" />
      </DashboardPart>
      <Tabs.List aria-label={pageTexts.views.label}>
        {availableViews.map(({ name, label }) => (
          <Tabs.Tab key={name} value={name}>
            {label}
          </Tabs.Tab>
        ))}
      </Tabs.List>
      {availableViews.map(({ name, label, Content }) => (
        <Tabs.Panel key={name} value={name}>
          <DashboardPart name={label} recovery={name === 'charts' ? undefined : backToChartsAction}>
            <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
              {lessonPanels ? (
                <StepPanels names={lessonPanels}>{name !== 'charts' && <Content />}</StepPanels>
              ) : (
                <Content />
              )}
            </Suspense>
          </DashboardPart>
        </Tabs.Panel>
      ))}
    </Tabs>
  )
}

function PastRuns() {
  const actions = useActions()
  return (
    <Runs
      onOpen={(file) => openFiles([file], actions, ([otherFile]) => void importRun(otherFile))}
    />
  )
}

/** The button that is offered when a view has crashed. */
const backToChartsAction = {
  label: pageTexts.failedPart.toCharts,
  onClick: () => showView('charts'),
}

const coreViews: readonly ExtraView[] = [
  { name: 'charts', label: pageTexts.views.charts, Content: Charts },
  { name: 'predictions', label: pageTexts.views.predictions, Content: Predictions },
  {
    name: 'workers',
    label: pageTexts.views.workers,
    Content: lazy(() => import('../dashboard/workers/Workers.tsx')),
  },
  { name: 'runs', label: pageTexts.views.runs, Content: PastRuns },
  {
    name: 'method',
    label: pageTexts.views.method,
    Content: lazy(() => import('../dashboard/update-rule/UpdateRule.tsx')),
  },
]

/** Returns the views that are available now, in the order of their tabs. */
export const useViews = (): ExtraView[] =>
  useLab(
    useShallow((state) => {
      const candidates = [
        ...state.extras.flatMap((extra) => extra.views ?? []),
        ...coreViews,
      ].filter(({ when }) => when?.(state) ?? true)
      return viewNames.flatMap((name) => candidates.find((view) => view.name === name) ?? [])
    }),
  )
