/*
 * The page with `?embed`: one lesson, one chart or the first screen, for a frame in another page.
 * Nothing trains until the reader asks for it.
 */

import { Button, Group, Stack } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { lazy, Suspense, useEffect, useState } from 'react'
import { allowedNames, type ConfigIssue, quoteValue, taskOf } from '../../../engine/index.ts'
import { readPageQuery } from '../../base/page-query.ts'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { AddressProblems } from '../../base/widgets/AddressProblems.tsx'
import { Look } from '../../base/widgets/Look.tsx'
import { Charts } from '../../dashboard/charts/Charts.tsx'
import { Numbers } from '../../dashboard/charts/Numbers.tsx'
import { RunProgress } from '../../dashboard/run/RunProgress.tsx'
import { useStart } from '../../dashboard/run/use-start.ts'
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
import { tellHeight, tellResults } from './messages.ts'
import './embed.css'

const Front = lazy(() => import('../../front/Front.tsx'))

const words = {
  open: 'Open in Tabswarm',
  more: 'Who has what, and the latest numbers',
  needsLab: (title: string) =>
    `“${title}” needs several tabs or keeps your answers, so it only works in the whole lab.`,
}

export function Embedded({ actions }: { actions: LabActions }) {
  useEffect(tellResults, [])
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  const [{ chart, problems }] = useState(askedChart)
  const urlProblems = useLab((state) => state.urlProblems)
  const isFront = !hasLesson && !chart
  return (
    <Look>
      <ActionsProvider value={actions}>
        <div className="embedded" ref={watch}>
          <AddressProblems problems={[...problems, ...urlProblems]} />
          <Suspense>
            {hasLesson ? <Lesson /> : chart ? <Charts only={chart} /> : <Front />}
          </Suspense>
          <Group component="footer" gap={12} justify="end">
            {!isFront && <RunControls hasStart={!hasLesson} />}
            <a href={wholeLab()} target="_blank" rel="noopener">
              {words.open}
            </a>
          </Group>
          <Notices />
        </div>
      </ActionsProvider>
    </Look>
  )
}

const watch = (element: HTMLDivElement) => tellHeight(element)

/**
 * The chart that `?embed=NAME` names, or the first one of an address with settings; null for an
 * address with neither.
 */
function askedChart(): { chart: string[] | null; problems: ConfigIssue[] } {
  const name = readPageQuery().get('embed')
  const { draft } = useLab.getState()
  const names = listCharts(taskOf(draft), Number(draft.clients) > 0).map((chart) => chart.name)
  if (name && names.includes(name)) return { chart: [name], problems: [] }
  if (name)
    return {
      chart: [names[0]],
      problems: [
        { field: 'embed', message: `got ${quoteValue(name)}; ${allowedNames(name, names)}` },
      ],
    }
  return { chart: hasSettings() ? [names[0]] : null, problems: [] }
}

const hasSettings = () => [...readPageQuery().keys()].some((name) => name !== 'embed')

/** The address of the same thing in the whole lab. */
function wholeLab(): string {
  const url = new URL(location.href)
  url.searchParams.delete('embed')
  if (hasSettings() && !useLab.getState().lesson) url.searchParams.set('simulated', 'true')
  return url.href
}

/** Lessons that use the tabs of a room, and assignments, whose answers a frame could not keep. */
const needsLab = ({ lesson }: LabState) =>
  lesson !== null && (!lesson.lesson.simulated || isAssignment(lesson.lesson))
const usualCharts = ['accuracy', 'testBits', 'bytes']

function Lesson() {
  const place = useLab((state) => state.lesson)
  const isRefused = useLab(needsLab)
  const view = useLab((state) => state.view)
  const Content = useViews().find(({ name }) => name === view)?.Content
  if (!place) return null
  if (isRefused) return <p className="note">{words.needsLab(place.lesson.title)}</p>
  const { panels, charts } = getLessonStep(place)
  return (
    <div className="embedded-lesson">
      <LessonPanel />
      <Stack gap={10}>
        <Suspense>{view !== 'charts' && Content && <Content />}</Suspense>
        <Charts only={panels ?? charts ?? usualCharts} />
        <details>
          <summary>{words.more}</summary>
          <Shards />
          <Numbers />
        </details>
      </Stack>
    </div>
  )
}

/** @param hasStart false where a lesson has that button */
function RunControls({ hasStart }: { hasStart: boolean }) {
  const { stop } = useActions()
  const { start } = useStart()
  const isUnderWay = useLab(({ run }) => isActive(run))
  if (useLab(needsLab)) return null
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
