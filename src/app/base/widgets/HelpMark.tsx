import './help-mark.css'
import { Tooltip } from '@mantine/core'
import { InfoIcon } from 'lucide-react'
import { memo } from 'react'

/** A small mark that explains a field on hover, touch and keyboard focus. */
export const HelpMark = memo(function HelpMark({ label, help }: { label: string; help: string }) {
  return (
    <Tooltip
      label={help}
      w={240}
      events={{ hover: true, focus: true, touch: true }}
      withArrow
      position="top"
    >
      <button
        type="button"
        className="help-mark"
        aria-label={`Help: ${label}`}
        aria-description={help}
      >
        <InfoIcon size={13} />
      </button>
    </Tooltip>
  )
})
