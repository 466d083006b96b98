/*
 * The page with `?embed`, for an iframe in another page. It shows one lesson, one chart or the
 * start page. Nothing trains until the reader asks for it.
 */

import { Button, Group, Stack } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { lazy, Suspense, useEffect, useState } from 'react'
import {
  type ConfigIssue,
  describeAllowedNames,
  getTask,
  quoteValue,
} from '../../../engine/index.ts'
import { readPageQuery } from '../../base/page-query.ts'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { AddressProblems } from '../../base/widgets/AddressProblems.tsx'
import { ThemeProvider } from '../../base/widgets/ThemeProvider.tsx'
import { Charts } from '../../dashboard/charts/Charts.tsx'
import { Numbers } from '../../dashboard/charts/Numbers.tsx'
import { RunProgress } from '../../dashboard/run/RunProgress.tsx'
import { useStartControl } from '../../dashboard/run/use-start.ts'
import { Shards } from '../../dashboard/shards/Shards.tsx'
import type { LabActions } from '../../lab/action-types.ts'
import { ActionsProvider, useActions } from '../../lab/actions-context.ts'
import { getLessonStep } from '../../lab/lessons/position.ts'
import { isAssignment } from '../../lab/lessons/schema.ts'
import { type LabState, useLab } from '../../lab/store.ts'
import { LessonPanel } from '../../lessons/LessonPanel.tsx'
import { listCharts } from '../../record/charts/index.ts'
import { Notices } from '../Notices.tsx'
import { useViews } from '../Views.tsx'
import { postHeightChanges, postRunResults } from './messages.ts'
import './embed.css'

const StartPage = lazy(() => import('../../front/Front.tsx'))

const texts = {
  open: 'Open in Tabswarm',
  more: 'Who has what, and the latest numbers',
  needsLab: (title: string) =>
    `“${title}” needs several tabs or keeps your answers, so it only works in the whole lab.`,
}

export function Embedded({ actions }: { actions: LabActions }) {
  useEffect(postRunResults, [])
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  const [{ chart, problems }] = useState(findRequestedChart)
  const [chartNames] = useState(chart === null ? null : [chart])
  const urlProblems = useLab((state) => state.urlProblems)
  const showsStartPage = !hasLesson && !chart
  return (
    <ThemeProvider>
      <ActionsProvider value={actions}>
        <div className="embedded" ref={observeHeight}>
          <AddressProblems problems={[...problems, ...urlProblems]} />
          <Suspense>
            {hasLesson && <EmbeddedLesson />}
            {!hasLesson && chartNames && <Charts only={chartNames} />}
            {showsStartPage && <StartPage />}
          </Suspense>
          <Group component="footer" gap={12} justify="end">
            {!showsStartPage && <RunControls hasStart={!hasLesson} />}
            <a href={buildFullLabUrl()} target="_blank" rel="noopener">
              {texts.open}
            </a>
          </Group>
          <Notices />
        </div>
      </ActionsProvider>
    </ThemeProvider>
  )
}

const observeHeight = (element: HTMLDivElement) => postHeightChanges(element)

/**
 * Returns the chart that `?embed=NAME` names, or the first chart if the URL only has settings. The
 * chart is null for a URL with neither.
 */
function findRequestedChart(): { chart: string | null; problems: ConfigIssue[] } {
  const name = readPageQuery().get('embed')
  const { draft } = useLab.getState()
  const availableChartNames = listCharts(getTask(draft), Number(draft.clients) > 0).map(
    (chart) => chart.name,
  )
  if (name && availableChartNames.includes(name)) return { chart: name, problems: [] }
  if (name)
    return {
      chart: availableChartNames[0],
      problems: [
        {
          field: 'embed',
          message: `got ${quoteValue(name)}; ${describeAllowedNames(name, availableChartNames)}`,
        },
      ],
    }
  return { chart: hasSettingsInUrl() ? availableChartNames[0] : null, problems: [] }
}

const hasSettingsInUrl = () => [...readPageQuery().keys()].some((name) => name !== 'embed')

/** Returns the URL that opens the same content in the full lab. */
function buildFullLabUrl(): string {
  const url = new URL(location.href)
  url.searchParams.delete('embed')
  if (hasSettingsInUrl() && !useLab.getState().lesson) url.searchParams.set('simulated', 'true')
  return url.href
}

/**
 * Whether the lesson cannot be embedded: it uses the tabs of a room, or is an assignment, whose
 * answers a frame could not store.
 */
const needsFullLab = ({ lesson }: LabState) =>
  lesson !== null && (!lesson.lesson.simulated || isAssignment(lesson.lesson))
const DEFAULT_CHARTS = ['accuracy', 'testBits', 'bytes']

function EmbeddedLesson() {
  const lessonPosition = useLab((state) => state.lesson)
  const isRefused = useLab(needsFullLab)
  const view = useLab((state) => state.view)
  const ViewContent = useViews().find(({ name }) => name === view)?.Content
  if (!lessonPosition) return null
  if (isRefused) return <p className="note">{texts.needsLab(lessonPosition.lesson.title)}</p>
  const { panels, charts } = getLessonStep(lessonPosition)
  return (
    <div className="embedded-lesson">
      <LessonPanel />
      <Stack gap={10}>
        <Suspense>{view !== 'charts' && ViewContent && <ViewContent />}</Suspense>
        <Charts only={panels ?? charts ?? DEFAULT_CHARTS} />
        <details>
          <summary>{texts.more}</summary>
          <Shards />
          <Numbers />
        </details>
      </Stack>
    </div>
  )
}

/**
 * The button that starts or stops a run, and the run's progress.
 * @param hasStart false if a lesson has its own Start button
 */
function RunControls({ hasStart }: { hasStart: boolean }) {
  const { stop } = useActions()
  const { start } = useStartControl()
  const isUnderWay = useLab(({ run }) => isActive(run))
  if (useLab(needsFullLab)) return null
  return (
    <>
      {(hasStart || isUnderWay) && (
        <Button
          variant={isUnderWay ? 'default' : 'filled'}
          leftSection={isUnderWay ? <SquareIcon /> : <PlayIcon />}
          disabled={!isUnderWay && !start}
          onClick={isUnderWay ? stop : () => start?.()}
        >
          {isUnderWay ? headerTexts.controls.stop : headerTexts.controls.start}
        </Button>
      )}
      <RunProgress />
    </>
  )
}
