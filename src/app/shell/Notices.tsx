import { dismissNotice } from '../lab/page-actions.ts'
import './notices.css'
import { Button, Notification, Progress } from '@mantine/core'
import { useEffect } from 'react'
import { isActive, type LogEntry } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useLab } from '../lab/store.ts'
import { useOpening } from '../record/past-runs/opening.ts'

const SHOWN_MS = 12_000
/** People need longer to decide what to do, or to notice that something they wanted is gone. */
const WAY_SHOWN_MS = 30_000

/** Messages that must be seen, whatever else is on screen. */
export function Notices() {
  return (
    <div className="notices">
      <Notice />
      <OpeningNote />
    </div>
  )
}

/** The last warning or error, or an offer to undo something. Its text also stays in the log. */
function Notice() {
  const notice = useLab((state) => state.notice)
  // A problem of one run says nothing about the next one. A recording takes nothing away, such as
  // the example with which the page may begin.
  useEffect(
    () =>
      useLab.subscribe(
        ({ run }, before) => void (run?.id !== before.run?.id && isActive(run) && dismissNotice()),
      ),
    [],
  )
  useEffect(() => {
    if (!notice) return
    const timer = setTimeout(dismissNotice, notice.way ? WAY_SHOWN_MS : SHOWN_MS)
    return () => clearTimeout(timer)
  }, [notice])
  if (!notice) return null
  const { level, text, way } = notice
  return (
    <Notification
      color={colors[level]}
      withBorder
      onClose={dismissNotice}
      closeButtonProps={{ 'aria-label': pageTexts.dismiss }}
    >
      {text}
      {way && (
        <Button
          ml={8}
          size="compact-xs"
          variant="light"
          onClick={() => {
            dismissNotice()
            way.go()
          }}
        >
          {way.label}
        </Button>
      )}
    </Notification>
  )
}

const colors = { error: 'red', warning: 'yellow', info: 'indigo' } satisfies Record<
  LogEntry['level'],
  string
>

/** Progress of a recording that takes long to open. */
function OpeningNote() {
  const opening = useOpening((state) => state.opening)
  if (!opening) return null
  const { name, percent, cancel } = opening
  const title = pastRunTexts.keptRuns.opening(name)
  return (
    <Notification
      className="opening"
      role="status"
      withBorder
      withCloseButton={false}
      title={title}
    >
      <Progress my={8} value={percent} aria-label={title} />
      <Button size="compact-xs" variant="default" onClick={cancel}>
        {pastRunTexts.keptRuns.cancel}
      </Button>
    </Notification>
  )
}
