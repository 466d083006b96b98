import { ActionIcon, Tooltip } from '@mantine/core'
import { AppWindowIcon } from 'lucide-react'
import { swarmTexts } from '../../lab/room/texts.ts'
import { listSiblingTabs } from '../../lab/run/own-tabs.ts'
import { useLab } from '../../lab/store.ts'

const WINDOW = { width: 360, height: 280 }
/** Room for the frame and the address bar around a window's page. */
const FRAME = { width: 8, height: 80 }

/**
 * Opens a worker in a small window, beside those that this browser has already. Browsers slow down
 * hidden tabs, but not windows that can be seen.
 * @param open gets the features for `window.open`
 */
export function WindowButton({ open }: { open(features: string): void }) {
  const openWindow = () => open(describeWindow(listSiblingTabs(useLab.getState().room).length))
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
function describeWindow(position: number): string {
  const outerWidth = WINDOW.width + FRAME.width
  const outerHeight = WINDOW.height + FRAME.height
  const rows = Math.max(1, Math.floor(screen.availHeight / outerHeight))
  const column = Math.floor(position / rows)
  // Only some browsers say where a second screen begins.
  const { availLeft = 0, availTop = 0 } = screen as { availLeft?: number; availTop?: number }
  const left = availLeft + Math.max(0, screen.availWidth - (column + 1) * outerWidth)
  const top = availTop + (position % rows) * outerHeight
  return `noopener,popup,width=${WINDOW.width},height=${WINDOW.height},left=${left},top=${top}`
}
