/* The deleted runs, which can be restored or deleted for good. */

import { Button, Group } from '@mantine/core'
import { type MouseEvent, useRef } from 'react'
import { formatDateTime } from '../../base/format.ts'
import { deleteRunForGood, restoreRun, useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { TRASH_DAYS } from '../../record/past-runs/database-archive.ts'
import { isRepeatedClick, logFailure } from './run-actions.ts'

const texts = pastRunTexts.trash

export function Trash() {
  const trash = useStoredRuns((state) => state.trash)
  const summaryRef = useRef<HTMLElement>(null)
  if (trash.length === 0) return null
  const takeOut = (event: MouseEvent, change: () => Promise<void>) => {
    if (isRepeatedClick(event)) return
    // The pressed button is about to go, and with the last run the whole trash.
    const viewTab = document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')
    const nextFocus = trash.length > 1 ? summaryRef.current : viewTab
    nextFocus?.focus({ preventScroll: true })
    logFailure(change())
  }
  return (
    <details className="trash">
      <summary ref={summaryRef}>{texts.title(trash.length)}</summary>
      <p className="dim small">{texts.help(TRASH_DAYS)}</p>
      <ul>
        {trash.map(({ id, name, endedAtMs }) => (
          <li key={id}>
            <span dir="auto">
              {name} <span className="dim small">{formatDateTime(endedAtMs)}</span>
            </span>
            <Group gap={6} wrap="nowrap">
              <Button
                size="compact-xs"
                variant="default"
                aria-label={texts.restoreLabel(name)}
                onClick={(event) => takeOut(event, () => restoreRun(id))}
              >
                {texts.restore}
              </Button>
              <Button
                size="compact-xs"
                variant="default"
                aria-label={texts.deleteForGoodLabel(name)}
                onClick={(event) => takeOut(event, () => deleteRunForGood(id))}
              >
                {texts.deleteForGood}
              </Button>
            </Group>
          </li>
        ))}
      </ul>
    </details>
  )
}
