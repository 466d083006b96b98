/*
 * The layout of the page: the header, the current screen, and dialogs. Extras are optional
 * features; they add screens, and fill each `Slot`. A `DashboardPart` is an error boundary, and the
 * screen 'front' is the start page.
 */

import { useMediaQuery, useWindowEvent } from '@mantine/hooks'
import { flushSync } from 'react-dom'
import { isNarrowScreen, NARROW_SCREEN_QUERY } from '../base/phone.ts'
import { isActive, isLockedByOtherTab } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import { ThemeProvider } from '../base/widgets/ThemeProvider.tsx'
import { ReachDialog } from '../dashboard/room/ReachDialog.tsx'
import { RemovedDialog } from '../dashboard/room/RemovedDialog.tsx'
import { RequiredTabsBar } from '../dashboard/run/RequiredTabsBar.tsx'
import { RunForm } from '../dashboard/run/RunForm.tsx'
import type { LabActions } from '../lab/action-types.ts'
import { ActionsProvider } from '../lab/actions-context.ts'
import { isFollowingHostLesson } from '../lab/lessons/position.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { openSearch, revealViews, showArea, showScreen } from '../lab/page-actions.ts'
import { Slot } from '../lab/Slot.tsx'
import { addToLog, isUserDataScreen, listExtraScreens, useLab } from '../lab/store.ts'
import { LessonPanel } from '../lessons/LessonPanel.tsx'
import { shardTexts } from '../record/shard-texts.ts'
import { DashboardPart } from './DashboardPart.tsx'
import { Footer } from './Footer.tsx'
import { Header } from './Header.tsx'
import { Notices } from './Notices.tsx'
import { openFiles } from './open-files.ts'
import { Views } from './Views.tsx'
import './columns.css'
import { Button } from '@mantine/core'
import { fromEvent } from 'file-selector'
import { lazy, Suspense, useEffect, useState } from 'react'
import { logIgnored } from '../../engine/index.ts'

const StartPage = lazy(() => import('../front/Front.tsx'))

const Papers = lazy(() => import('../papers/Papers.tsx'))

/** The results of a search other than settings, such as lessons and papers. */
const FoundElsewhere = lazy(() => import('./FoundElsewhere.tsx'))

const OwnShard = lazy(() => import('../dashboard/shards/OwnShard.tsx'))

const areas = ['run', 'views'] as const
type Area = (typeof areas)[number]

/**
 * The whole page. This component has no state, because rendering Mantine's provider again would
 * render every control again.
 */
export function App({ actions }: { actions: LabActions }) {
  return (
    <ThemeProvider>
      <ActionsProvider value={actions}>
        <Screen actions={actions} />
      </ActionsProvider>
    </ThemeProvider>
  )
}

/** The header, then a screen, then the footer. */
function Screen({ actions }: { actions: LabActions }) {
  const area = useArea()
  const isDraggingFile = useFileDrop(actions)
  const screen = useLab((state) => state.screen)
  const extraScreen = useLab((state) => listExtraScreens(state).find(({ name }) => name === screen))
  const isDashboard = screen === 'dashboard'
  const isSearching = useLab(({ search }) => search !== null)
  const isFollowingHost = useLab(isFollowingHostLesson)
  useSearchKeys()
  return (
    <div
      className="app"
      data-area={area}
      data-follows={isFollowingHost || undefined}
      data-searches={isSearching}
      data-dropping={isDraggingFile || undefined}
    >
      {isDashboard && <SkipButton />}
      <DashboardPart name={pageTexts.failedPart.header}>
        <Header />
        {screen !== 'front' && <Slot name="belowHeader" />}
        {(isDashboard || screen === 'front') && <RequiredTabsBar />}
      </DashboardPart>
      {screen === 'front' && (
        <DashboardPart name={headerTexts.brand} recovery={dashboardRecovery}>
          <Suspense>
            <StartPage />
          </Suspense>
        </DashboardPart>
      )}
      {screen === 'papers' && (
        <DashboardPart name={headerTexts.papers} recovery={dashboardRecovery}>
          <Suspense fallback={<main className="empty">{pageTexts.views.loading}</main>}>
            <Papers />
          </Suspense>
        </DashboardPart>
      )}
      {extraScreen && (
        <DashboardPart key={screen} name={extraScreen.title} recovery={dashboardRecovery}>
          <Suspense fallback={<main className="empty">{pageTexts.views.loading}</main>}>
            <extraScreen.Content />
          </Suspense>
        </DashboardPart>
      )}
      {isDashboard && <Dashboard area={area} onAreaChange={showArea} />}
      <DashboardPart name={pageTexts.failedPart.dialogs}>
        <Notices />
        <RemovedDialog />
        <Slot name="dialogs" />
        <ReachDialog />
      </DashboardPart>
      {isDashboard && (
        <DashboardPart name={pageTexts.failedPart.footer}>
          <Footer />
        </DashboardPart>
      )}
    </div>
  )
}

/**
 * Opens the search with Ctrl+K, or with a slash unless the user is typing. Shift is not checked,
 * because many keyboards need it for the slash.
 */
function useSearchKeys(): void {
  useWindowEvent('keydown', (event) => {
    const { key, ctrlKey, metaKey, target } = event
    const isTargetInside = (selector: string) =>
      target instanceof Element && target.closest(selector)
    const isSearchShortcut =
      ctrlKey || metaKey
        ? key === 'k'
        : key === '/' && !isTargetInside('input:read-write, textarea, [contenteditable]')
    if (!isSearchShortcut || isTargetInside('[role=dialog]')) return
    event.preventDefault()
    flushSync(openSearch)
    document.querySelector<HTMLElement>('.run-form [type=search]')?.focus()
  })
}

/**
 * A skip link for keyboard users, which leads past the form and its roughly fifty controls. It is
 * hidden until it has the focus.
 */
function SkipButton() {
  const skip = () =>
    document.querySelector<HTMLElement>('.views-column [role=tab][aria-selected=true]')?.focus()
  return (
    <Button className="skip-button" onClick={skip}>
      {pageTexts.skip}
    </Button>
  )
}

const dashboardRecovery = { label: headerTexts.toDashboard, onClick: () => showScreen('dashboard') }

/** The form and the views. On a phone, buttons choose one of them. */
function Dashboard({ area, onAreaChange }: { area: Area; onAreaChange(area: Area): void }) {
  const search = useLab((state) => state.search?.trim())
  const isStudent = useLab(({ room }) => isLockedByOtherTab(room))
  const isNarrow = useMediaQuery(NARROW_SCREEN_QUERY)
  return (
    <>
      <nav className="area-tabs" aria-label={pageTexts.regions.areas}>
        {areas.map((name) => (
          <button
            key={name}
            type="button"
            aria-pressed={area === name}
            onClick={() => onAreaChange(name)}
          >
            {pageTexts.tabs[name]}
          </button>
        ))}
      </nav>
      <main>
        {isStudent && isNarrow && (
          <DashboardPart name={shardTexts.own.shard}>
            <Suspense>
              <OwnShard />
            </Suspense>
          </DashboardPart>
        )}
        <div className="column run-column">
          <DashboardPart name={lessonTexts.lessons.lesson}>
            <Slot name="aboveForm" />
            <LessonPanel />
          </DashboardPart>
          <DashboardPart name={pageTexts.regions.form}>
            <RunForm />
            {search ? (
              <Suspense>
                <FoundElsewhere search={search} />
              </Suspense>
            ) : (
              <Slot name="belowForm" />
            )}
          </DashboardPart>
        </div>
        <div className="column views-column">
          <Views />
        </div>
      </main>
    </>
  )
}

/**
 * Returns the area that a narrow screen shows: the form ('run') or the views. On a phone, the views
 * open first, and again when a run or the example starts, unless the user is typing.
 */
function useArea(): Area {
  const startedRunId = useLab(({ run, replay }) =>
    isActive(run) || replay?.isExample ? run?.id : null,
  )
  useEffect(() => {
    if (
      startedRunId &&
      !document.activeElement?.matches('input, textarea') &&
      !useLab.getState().isQueueRunning
    )
      revealViews()
  }, [startedRunId])
  const lesson = useLab((state) => state.lesson)
  useEffect(() => {
    if (lesson) showArea('run')
  }, [lesson])
  const [initialArea] = useState<Area>(isNarrowScreen() ? 'views' : 'run')
  return useLab(({ area }) => area) ?? initialArea
}

/**
 * Accepts files that are dropped anywhere on the dashboard. Returns whether a file is being dragged
 * over the page.
 */
function useFileDrop({ prepareDatasetFiles, openRun }: LabActions): boolean {
  const [isDragging, setIsDragging] = useState(false)
  useEffect(() => {
    const listeners = new AbortController()
    const { signal } = listeners
    const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes('Files') ?? false
    const onDragOver = (event: DragEvent) => {
      if (!hasFiles(event)) return
      event.preventDefault()
      setIsDragging(!isUserDataScreen(useLab.getState().screen))
    }
    // This event also fires between two elements. Only when the pointer leaves the window is there
    // no related target.
    const onDragLeave = (event: DragEvent) => event.relatedTarget === null && setIsDragging(false)
    const onDrop = (event: DragEvent) => {
      if (!hasFiles(event)) return
      event.preventDefault()
      setIsDragging(false)
      openDroppedFiles(event).catch(() => addToLog('error', pageTexts.unreadableDrop))
    }
    const openDroppedFiles = async (event: DragEvent) => {
      // This includes the files inside a dropped folder.
      const files = (await fromEvent(event)).filter((file) => file instanceof File)
      await openFiles(files, { openRun }, (otherFiles) =>
        prepareDatasetFiles(otherFiles).catch(logIgnored('data', 'preparing dropped files')),
      )
    }
    window.addEventListener('dragover', onDragOver, { signal })
    window.addEventListener('dragleave', onDragLeave, { signal })
    window.addEventListener('drop', onDrop, { signal })
    return () => listeners.abort()
  }, [prepareDatasetFiles, openRun])
  return isDragging
}
