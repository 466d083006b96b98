import { ActionIcon, Tooltip } from '@mantine/core'
import { AppWindowIcon } from 'lucide-react'
import { swarmTexts } from '../../lab/room/texts.ts'
import { listSiblingTabs } from '../../lab/run/own-tabs.ts'
import { addToLog, useLab } from '../../lab/store.ts'

const WINDOW = { width: 360, height: 280 }
/** Room for the frame and the address bar around a window's page. */
const FRAME = { width: 8, height: 80 }
const OUTER_WIDTH = WINDOW.width + FRAME.width
const OUTER_HEIGHT = WINDOW.height + FRAME.height

/**
 * Opens a worker in a small window, beside those that this browser has already. Browsers slow down
 * hidden tabs, but not windows that can be seen.
 * @param open gets the features for `window.open`
 */
export function WindowButton({ open }: { open(features: string): void }) {
  const openWindow = () => {
    const { left, top } = placeWindow(listSiblingTabs(useLab.getState().room).length)
    open(`noopener,popup,width=${WINDOW.width},height=${WINDOW.height},left=${left},top=${top}`)
    if (wouldCoverWindowAt(left)) addToLog('warning', swarmTexts.add.windowCovered)
  }
  return (
    <Tooltip label={swarmTexts.add.windowHint}>
      <ActionIcon
        variant="default"
        size={28}
        visibleFrom="sm"
        aria-label={swarmTexts.add.window}
        onClick={openWindow}
      >
        <AppWindowIcon />
      </ActionIcon>
    </Tooltip>
  )
}

/** The windows fill columns from the screen's right edge, which leaves the form in sight. */
function placeWindow(position: number): { left: number; top: number } {
  const rows = Math.max(1, Math.floor(screen.availHeight / OUTER_HEIGHT))
  const column = Math.floor(position / rows)
  // Only some browsers say where a second screen begins.
  const { availLeft = 0, availTop = 0 } = screen as { availLeft?: number; availTop?: number }
  return {
    left: availLeft + Math.max(0, screen.availWidth - (column + 1) * OUTER_WIDTH),
    top: availTop + (position % rows) * OUTER_HEIGHT,
  }
}

/**
 * The next click brings this window to the front, and browsers treat a window that is wholly
 * covered as a hidden tab. A page may not resize a window that the user has opened.
 */
function wouldCoverWindowAt(left: number): boolean {
  const right = left + WINDOW.width
  return window.screenX <= left && window.screenX + window.outerWidth >= right
}
