import { useActions } from '../lab/actions.ts'
import { showView } from '../lab/page-actions.ts'
import { importRun } from '../lab/past-runs/run-files.ts'
import { useRecord } from '../lab/records/shown-record.ts'
import { openFiles } from './open-files.ts'
import './views.css'
import { Tabs } from '@mantine/core'
import { type ComponentType, lazy, Suspense, useLayoutEffect, useRef } from 'react'
import { pageTexts } from '../base/texts/page.ts'
import { Charts } from '../dashboard/charts/Charts.tsx'
import { ReplayBar } from '../dashboard/past-runs/ReplayBar.tsx'
import { Runs } from '../dashboard/past-runs/Runs.tsx'
import { Predictions } from '../dashboard/predictions/Predictions.tsx'
import { InterruptedBar } from '../dashboard/run/InterruptedBar.tsx'
import { isAssignment } from '../lab/lessons/schema.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useLab, type ViewName, viewNames } from '../lab/store.ts'
import { useHandedIn } from '../lessons/hand-in/handed-in.ts'
import { showsText } from '../record/cluster-view.ts'
import { DashboardPart } from './DashboardPart.tsx'

/** The results on the dashboard: the views and the tabs that choose one of them. Only the chosen view is mounted, so that the others cost nothing. */
export function Views() {
  const isChecking = useHandedIn(({ checking }) => checking)
  const hasAssignment = useLab(({ lesson }) => lesson !== null && isAssignment(lesson.lesson)) || isChecking
  const names = viewNames.filter((name) => name !== 'assignment' || hasAssignment)
  const chosen = useLab((state) => state.view)
  const view = names.includes(chosen) ? chosen : 'charts'
  const hasText = useLab(showsText)
  const step = useLab(({ lesson, run }) => lesson && `${lesson.step} ${run?.id}`)
  const root = useRef<HTMLDivElement>(null)
  // Recordings are opened from far down a list, but the new view should start at its top, and so should each run of a lesson.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the effect must run when the view changes
  useLayoutEffect(() => {
    root.current?.parentElement?.scrollTo({ top: 0 })
  }, [view, step])
  return (
    <Tabs ref={root} className="views" value={view} onChange={(value) => showView(value as ViewName)} keepMounted={false}>
      <DashboardPart name={pastRunTexts.replay.title}>
        <InterruptedBar />
        <ReplayBar />
        <ShownRecord />
      </DashboardPart>
      <Tabs.List aria-label={pageTexts.views.label}>
        {names.map((name) => (
          <Tabs.Tab key={name} value={name}>
            {viewOf(name, hasText).label}
          </Tabs.Tab>
        ))}
      </Tabs.List>
      {names.map((name) => {
        const { label, Content } = viewOf(name, hasText)
        return (
          <Tabs.Panel key={name} value={name}>
            <DashboardPart name={label} way={name === 'charts' ? undefined : toCharts}>
              <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
                <Content />
              </Suspense>
            </DashboardPart>
          </Tabs.Panel>
        )
      })}
    </Tabs>
  )
}

const RecordBar = lazy(() => import('../dashboard/records/RecordBar.tsx'))

function ShownRecord() {
  const shown = useRecord((state) => state.shown)
  return <Suspense>{shown && <RecordBar shown={shown} />}</Suspense>
}

function PastRuns() {
  const actions = useActions()
  return <Runs onOpen={(file) => openFiles([file], actions, ([other]) => void importRun(other))} />
}

const toCharts = { label: pageTexts.failedPart.toCharts, go: () => showView('charts') }

interface View {
  label: string
  Content: ComponentType
}

/** The label and the component of each view. */
const views = {
  charts: { label: pageTexts.views.charts, Content: Charts },
  compare: { label: pageTexts.views.compare, Content: lazy(() => import('../dashboard/comparison/CompareView.tsx')) },
  predictions: { label: pageTexts.views.predictions, Content: Predictions },
  workers: { label: pageTexts.views.workers, Content: lazy(() => import('../dashboard/workers/Workers.tsx')) },
  class: { label: pageTexts.views.class, Content: lazy(() => import('../lessons/class/ClassView.tsx')) },
  runs: { label: pageTexts.views.runs, Content: PastRuns },
  method: { label: pageTexts.views.method, Content: lazy(() => import('../dashboard/update-rule/UpdateRule.tsx')) },
  assignment: { label: pageTexts.views.assignment, Content: lazy(() => import('../lessons/hand-in/AssignmentView.tsx')) },
} satisfies Record<ViewName, View>

/** Takes the place of predictions for text. */
const writing: View = { label: pageTexts.views.writing, Content: lazy(() => import('../own-data/write/Writing.tsx')) }

/** Returns a view for the run on screen, or for the next one if there is none that learns from text. */
export const viewOf = (name: ViewName, hasText: boolean): View => (name === 'predictions' && hasText ? writing : views[name])
