import { ActionIcon, Tooltip } from '@mantine/core'
import { AppWindowIcon } from 'lucide-react'
import { swarmTexts } from '../../lab/room/texts.ts'
import { listSiblingTabs } from '../../lab/run/sibling-tabs.ts'
import { addToLog, useLab } from '../../lab/store.ts'

const WINDOW_SIZE = { width: 360, height: 280 }
/** Room for the frame and the address bar around a window's page. */
const FRAME_SIZE = { width: 8, height: 80 }
const OUTER_WIDTH = WINDOW_SIZE.width + FRAME_SIZE.width
const OUTER_HEIGHT = WINDOW_SIZE.height + FRAME_SIZE.height

/**
 * Opens a worker in a small window, beside the ones that are already open. Browsers slow down
 * hidden tabs, but not visible windows.
 * @param open gets the features for `window.open`
 */
export function WindowButton({ open }: { open(features: string): void }) {
  const openWindow = () => {
    const { left, top } = placeWindow(listSiblingTabs(useLab.getState().room).length)
    open(
      `noopener,popup,width=${WINDOW_SIZE.width},height=${WINDOW_SIZE.height},left=${left},top=${top}`,
    )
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

/**
 * Returns the position of the window with this index. Windows fill columns from the screen's right
 * edge, which leaves the form visible.
 */
function placeWindow(index: number): { left: number; top: number } {
  const rowCount = Math.max(1, Math.floor(screen.availHeight / OUTER_HEIGHT))
  const column = Math.floor(index / rowCount)
  // Only some browsers say where a second screen begins.
  const { availLeft = 0, availTop = 0 } = screen as { availLeft?: number; availTop?: number }
  return {
    left: availLeft + Math.max(0, screen.availWidth - (column + 1) * OUTER_WIDTH),
    top: availTop + (index % rowCount) * OUTER_HEIGHT,
  }
}

/**
 * Returns whether this window would cover a new one as soon as it is clicked. Browsers treat a
 * fully covered window as a hidden tab, and a page may not resize a window that the user has
 * opened.
 */
function wouldCoverWindowAt(left: number): boolean {
  const right = left + WINDOW_SIZE.width
  return window.screenX <= left && window.screenX + window.outerWidth >= right
}
