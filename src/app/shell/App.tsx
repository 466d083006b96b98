import { ActionsProvider, type LabActions } from '../lab/actions.ts'
import { tableTexts } from '../lab/own-data/table-texts.ts'
import { leaveFront, showScreen } from '../lab/page-actions.ts'
import { useRecord } from '../lab/records/shown-record.ts'
import { addToLog, hasOwnData, useLab } from '../lab/store.ts'
import { ClassStart, CodeBar } from '../lessons/class/ClassStart.tsx'
import { openFiles } from './open-files.ts'
import './columns.css'
import { Button } from '@mantine/core'
import { fromEvent } from 'file-selector'
import { lazy, Suspense, useEffect, useState } from 'react'
import { isActive } from '../base/state.ts'
import { headerTexts } from '../base/texts/header.ts'
import { pageTexts } from '../base/texts/page.ts'
import { Look } from '../base/widgets/Look.tsx'
import { ReachDialog } from '../dashboard/room/ReachDialog.tsx'
import { RemovedDialog } from '../dashboard/room/RemovedDialog.tsx'
import { RunForm } from '../dashboard/run/RunForm.tsx'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { teachTexts } from '../lab/own-data/teach-texts.ts'
import { NameDialog } from '../lessons/class/NameDialog.tsx'
import { useHandedIn } from '../lessons/hand-in/handed-in.ts'
import { useRowsUnderWay } from '../lessons/hand-in/run-rows.ts'
import { LessonComposer } from '../lessons/LessonComposer.tsx'
import { LessonPanel } from '../lessons/LessonPanel.tsx'
import { OwnDataButtons } from '../own-data/OwnDataButtons.tsx'
import { DashboardPart } from './DashboardPart.tsx'
import { Footer } from './Footer.tsx'
import { Header } from './Header.tsx'
import { Notices } from './Notices.tsx'
import { Views } from './Views.tsx'

const Front = lazy(() => import('../front/Front.tsx'))
const TableScreen = lazy(() => import('../own-data/table/TableScreen.tsx'))
const Teach = lazy(() => import('../own-data/teach/Teach.tsx'))

const areas = ['run', 'views'] as const
type Area = (typeof areas)[number]

/** The whole page. Its component never changes, because every control on the page would be drawn again with Mantine's provider. */
export function App({ actions }: { actions: LabActions }) {
  return (
    <Look>
      <ActionsProvider value={actions}>
        <Screen actions={actions} />
      </ActionsProvider>
    </Look>
  )
}

/** The first screen; or the header, then another screen, then the footer. */
function Screen({ actions }: { actions: LabActions }) {
  const [area, setArea] = useArea()
  const dropping = useFileDrop(actions)
  const screen = useLab((state) => state.screen)
  const isDashboard = screen === 'dashboard'
  if (screen === 'front')
    return (
      <DashboardPart name={headerTexts.brand} way={{ label: teachTexts.close, go: leaveFront }}>
        <Suspense>
          <Front />
        </Suspense>
        <Notices />
      </DashboardPart>
    )
  return (
    <div className="app" data-area={area} data-dropping={dropping || undefined}>
      {isDashboard && <SkipButton />}
      <DashboardPart name={pageTexts.failedPart.header}>
        <Header />
        <CodeBar />
      </DashboardPart>
      {hasOwnData(screen) && (
        <DashboardPart key={screen} name={(screen === 'teach' ? teachTexts : tableTexts).title} way={toDashboard}>
          <Suspense fallback={<main className="empty">{pageTexts.views.loading}</main>}>
            {screen === 'teach' ? <Teach /> : <TableScreen />}
          </Suspense>
        </DashboardPart>
      )}
      {screen === 'class' && (
        <DashboardPart name={pageTexts.views.class} way={toDashboard}>
          <ClassStart />
        </DashboardPart>
      )}
      {isDashboard && <Dashboard area={area} onArea={setArea} />}
      <DashboardPart name={pageTexts.failedPart.dialogs}>
        <Notices />
        <RemovedDialog />
        <NameDialog />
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

/** For the keyboard: leads past the form, which has some fifty controls. Hidden until it has the focus. */
function SkipButton() {
  const skip = () => document.querySelector<HTMLElement>('.views-column [role=tab][aria-selected=true]')?.focus()
  return (
    <Button className="skip-button" onClick={skip}>
      {pageTexts.skip}
    </Button>
  )
}

const toDashboard = { label: teachTexts.close, go: () => showScreen('dashboard') }

/** The form and the views. On a phone, buttons choose one of them. */
function Dashboard({ area, onArea }: { area: Area; onArea(area: Area): void }) {
  return (
    <>
      <nav className="area-tabs" aria-label={pageTexts.regions.areas}>
        {areas.map((name) => (
          <button key={name} type="button" aria-pressed={area === name} onClick={() => onArea(name)}>
            {pageTexts.tabs[name]}
          </button>
        ))}
      </nav>
      <main>
        <div className="column run-column">
          <DashboardPart name={lessonTexts.lessons.lesson}>
            <LessonComposer />
            <LessonPanel />
          </DashboardPart>
          <DashboardPart name={pageTexts.regions.form}>
            <RunForm />
            <OwnDataButtons />
          </DashboardPart>
        </div>
        <div className="column views-column">
          <Views />
        </div>
      </main>
    </>
  )
}

/** Matches phones, which show one area at a time. */
const oneArea = window.matchMedia('(max-width: 767px)')

/** The chosen area of a narrow screen. On a phone, the views open first, and when a run or the example starts, unless somebody is typing. */
function useArea() {
  const [area, setArea] = useState<Area>(oneArea.matches ? 'views' : 'run')
  const run = useLab(({ run, replay }) => (isActive(run) || replay?.example ? run?.id : null))
  useEffect(() => {
    // Somebody may also read on while the runs of an assignment follow each other.
    const isTyping = document.activeElement?.matches('input, textarea')
    if (run && oneArea.matches && !isTyping && useRowsUnderWay.getState().of === null) setArea('views')
  }, [run])
  // The views have the place for people's own texts.
  const collects = useLab(({ draft }) => draft.dataset === 'own-texts')
  useEffect(() => {
    if (collects && oneArea.matches) setArea('views')
  }, [collects])
  const asked = useHandedIn((state) => state.asked)
  useEffect(() => {
    if (asked > 0 && oneArea.matches) setArea('views')
  }, [asked])
  const record = useRecord((state) => state.shown)
  useEffect(() => {
    if (record && oneArea.matches) setArea('views')
  }, [record])
  const place = useLab((state) => state.lesson)
  const composing = useLab((state) => state.composing)
  useEffect(() => {
    if (place || composing) setArea('run')
  }, [place, composing])
  return [area, setArea] as const
}

/**
 * Accepts files that are dropped anywhere on the dashboard: a checkpoint, the metrics of a run, what students have handed in, a lesson, people's own texts or tables, or the files of a data set. Returns whether a file
 * is being dragged over the page.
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
    // This event also fires between two elements. Only when the pointer leaves the window is there no related target.
    const leave = (event: DragEvent) => event.relatedTarget === null && setDragging(false)
    const drop = (event: DragEvent) => {
      if (!hasFiles(event)) return
      event.preventDefault()
      setDragging(false)
      // “Teach it together” accepts pictures on a class only. Dropped elsewhere, they are ignored.
      if (useLab.getState().screen === 'teach') return
      take(event).catch(() => addToLog('error', pageTexts.notDropped))
    }
    const take = async (event: DragEvent) => {
      // With everything in a dropped folder.
      const files = (await fromEvent(event)).filter((file) => file instanceof File)
      openFiles(files, { openRun }, (others) => prepareFiles(others).catch(() => {}))
    }
    window.addEventListener('dragover', over, { signal })
    window.addEventListener('dragleave', leave, { signal })
    window.addEventListener('drop', drop, { signal })
    return () => listening.abort()
  }, [prepareFiles, openRun])
  return dragging
}
