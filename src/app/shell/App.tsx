import { useMediaQuery, useWindowEvent } from '@mantine/hooks'
import { flushSync } from 'react-dom'
import { isOneArea, ONE_AREA_QUERY } from '../base/phone.ts'
import { isActive, isLockedByOtherTab } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import { Look } from '../base/widgets/Look.tsx'
import { ReachDialog } from '../dashboard/room/ReachDialog.tsx'
import { RemovedDialog } from '../dashboard/room/RemovedDialog.tsx'
import { RunForm } from '../dashboard/run/RunForm.tsx'
import type { LabActions } from '../lab/action-types.ts'
import { ActionsProvider } from '../lab/actions-context.ts'
import { followsLesson } from '../lab/lessons/position.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { openSearch, revealViews, showArea, showScreen } from '../lab/page-actions.ts'
import { Slot } from '../lab/Slot.tsx'
import { addToLog, hasOwnData, listExtraScreens, useLab } from '../lab/store.ts'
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

const Front = lazy(() => import('../front/Front.tsx'))

const Papers = lazy(() => import('../papers/Papers.tsx'))

const FoundElsewhere = lazy(() => import('./FoundElsewhere.tsx'))

const OwnShard = lazy(() => import('../dashboard/shards/OwnShard.tsx'))

const areas = ['run', 'views'] as const
type Area = (typeof areas)[number]

/**
 * The whole page. Its component never changes, because every control on the page would be drawn
 * again with Mantine's provider.
 */
export function App({ actions }: { actions: LabActions }) {
  return (
    <Look>
      <ActionsProvider value={actions}>
        <Screen actions={actions} />
      </ActionsProvider>
    </Look>
  )
}

/** The header, then a screen, then the footer. */
function Screen({ actions }: { actions: LabActions }) {
  const area = useArea()
  const dropping = useFileDrop(actions)
  const screen = useLab((state) => state.screen)
  const ofExtra = useLab((state) => listExtraScreens(state).find(({ name }) => name === screen))
  const isDashboard = screen === 'dashboard'
  const searches = useLab(({ search }) => search !== null)
  const follows = useLab(followsLesson)
  useSearchKeys()
  return (
    <div
      className="app"
      data-area={area}
      data-follows={follows || undefined}
      data-searches={searches}
      data-dropping={dropping || undefined}
    >
      {isDashboard && <SkipButton />}
      <DashboardPart name={pageTexts.failedPart.header}>
        <Header />
        {screen !== 'front' && <Slot name="belowHeader" />}
      </DashboardPart>
      {screen === 'front' && (
        <DashboardPart name={headerTexts.brand} way={toDashboard}>
          <Suspense>
            <Front />
          </Suspense>
        </DashboardPart>
      )}
      {screen === 'papers' && (
        <DashboardPart name={headerTexts.papers} way={toDashboard}>
          <Suspense fallback={<main className="empty">{pageTexts.views.loading}</main>}>
            <Papers />
          </Suspense>
        </DashboardPart>
      )}
      {ofExtra && (
        <DashboardPart key={screen} name={ofExtra.title} way={toDashboard}>
          <Suspense fallback={<main className="empty">{pageTexts.views.loading}</main>}>
            <ofExtra.Content />
          </Suspense>
        </DashboardPart>
      )}
      {isDashboard && <Dashboard area={area} onArea={showArea} />}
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
 * Opens the search with Ctrl+K, and with a slash unless somebody is typing. Many keyboards need
 * Shift for the slash.
 */
function useSearchKeys(): void {
  useWindowEvent('keydown', (event) => {
    const { key, ctrlKey, metaKey, target } = event
    const isIn = (selector: string) => target instanceof Element && target.closest(selector)
    const isAsked =
      ctrlKey || metaKey
        ? key === 'k'
        : key === '/' && !isIn('input:read-write, textarea, [contenteditable]')
    if (!isAsked || isIn('[role=dialog]')) return
    event.preventDefault()
    flushSync(openSearch)
    document.querySelector<HTMLElement>('.run-form [type=search]')?.focus()
  })
}

/**
 * For the keyboard: leads past the form, which has some fifty controls. Hidden until it has the
 * focus.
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

const toDashboard = { label: headerTexts.toDashboard, go: () => showScreen('dashboard') }

/** The form and the views. On a phone, buttons choose one of them. */
function Dashboard({ area, onArea }: { area: Area; onArea(area: Area): void }) {
  const search = useLab((state) => state.search?.trim())
  const isStudent = useLab(({ room }) => isLockedByOtherTab(room))
  const isNarrow = useMediaQuery(ONE_AREA_QUERY)
  return (
    <>
      <nav className="area-tabs" aria-label={pageTexts.regions.areas}>
        {areas.map((name) => (
          <button
            key={name}
            type="button"
            aria-pressed={area === name}
            onClick={() => onArea(name)}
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
 * The chosen area of a narrow screen. On a phone, the views open first, and when a run or the
 * example starts, unless somebody is typing.
 */
function useArea(): Area {
  const run = useLab(({ run, replay }) => (isActive(run) || replay?.isExample ? run?.id : null))
  useEffect(() => {
    if (
      run &&
      !document.activeElement?.matches('input, textarea') &&
      !useLab.getState().isQueueRunning
    )
      revealViews()
  }, [run])
  const place = useLab((state) => state.lesson)
  useEffect(() => {
    if (place) showArea('run')
  }, [place])
  const [first] = useState<Area>(isOneArea() ? 'views' : 'run')
  return useLab(({ area }) => area) ?? first
}

/**
 * Accepts files that are dropped anywhere on the dashboard. Returns whether a file is being dragged
 * over the page.
 */
function useFileDrop({ prepareFiles, openRun }: LabActions): boolean {
  const [dragging, setDragging] = useState(false)
  useEffect(() => {
    const listening = new AbortController()
    const { signal } = listening
    const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes('Files') ?? false
    const over = (event: DragEvent) => {
      if (!hasFiles(event)) return
      event.preventDefault()
      setDragging(!hasOwnData(useLab.getState().screen))
    }
    // This event also fires between two elements. Only when the pointer leaves the window is there
    // no related target.
    const leave = (event: DragEvent) => event.relatedTarget === null && setDragging(false)
    const drop = (event: DragEvent) => {
      if (!hasFiles(event)) return
      event.preventDefault()
      setDragging(false)
      take(event).catch(() => addToLog('error', pageTexts.notDropped))
    }
    const take = async (event: DragEvent) => {
      // With everything in a dropped folder.
      const files = (await fromEvent(event)).filter((file) => file instanceof File)
      await openFiles(files, { openRun }, (others) =>
        prepareFiles(others).catch(logIgnored('data', 'preparing dropped files')),
      )
    }
    window.addEventListener('dragover', over, { signal })
    window.addEventListener('dragleave', leave, { signal })
    window.addEventListener('drop', drop, { signal })
    return () => listening.abort()
  }, [prepareFiles, openRun])
  return dragging
}
