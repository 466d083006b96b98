/*
 * The notifications that appear over the page.
 */

import { dismissNotice } from '../lab/page-actions.ts'
import './notices.css'
import { Button, Notification, Progress } from '@mantine/core'
import { useEffect } from 'react'
import { isActive, type LogEntry } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useLab } from '../lab/store.ts'
import { useOpening } from '../record/past-runs/opening.ts'

const NOTICE_DURATION_MS = 12_000
/**
 * A notice with a button stays longer, because people need time to decide what to do, or to notice
 * that something they wanted is gone.
 */
const ACTION_NOTICE_DURATION_MS = 30_000

/** Messages that must be seen, whatever else is on screen. */
export function Notices() {
  return (
    <div className="notices">
      <Notice />
      <RecordingLoadProgress />
    </div>
  )
}

/** The last warning or error, or an offer to undo something. Its text also stays in the log. */
function Notice() {
  const notice = useLab((state) => state.notice)
  // Starting a run dismisses the notice, because it is about something earlier. Opening a recording
  // does not.
  useEffect(
    () =>
      useLab.subscribe(({ run }, previousState) => {
        const hasNewRunBegun = run?.id !== previousState.run?.id && isActive(run)
        if (hasNewRunBegun) dismissNotice()
      }),
    [],
  )
  useEffect(() => {
    if (!notice) return
    const timer = setTimeout(
      dismissNotice,
      notice.action ? ACTION_NOTICE_DURATION_MS : NOTICE_DURATION_MS,
    )
    return () => clearTimeout(timer)
  }, [notice])
  if (!notice) return null
  const { level, text, action } = notice
  return (
    <Notification
      color={colorByLevel[level]}
      withBorder
      onClose={dismissNotice}
      closeButtonProps={{ 'aria-label': pageTexts.dismiss }}
    >
      {text}
      {action && (
        <Button
          ml={8}
          size="compact-xs"
          variant="light"
          onClick={() => {
            dismissNotice()
            action.onClick()
          }}
        >
          {action.label}
        </Button>
      )}
    </Notification>
  )
}

const colorByLevel = { error: 'red', warning: 'yellow', info: 'indigo' } satisfies Record<
  LogEntry['level'],
  string
>

/** Progress of a recording that takes long to open. */
function RecordingLoadProgress() {
  const opening = useOpening((state) => state.opening)
  if (!opening) return null
  const { name, percent, cancel } = opening
  const title = pastRunTexts.storedRuns.opening(name)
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
        {pastRunTexts.storedRuns.cancel}
      </Button>
    </Notification>
  )
}
