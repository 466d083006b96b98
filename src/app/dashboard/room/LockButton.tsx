import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { LockIcon, LockOpenIcon } from 'lucide-react'
import { memo } from 'react'
import { headerTexts } from '../../base/texts/header.ts'
import { useActions } from '../../lab/actions-context.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'

/**
 * Locks and unlocks the room. In a locked room, only the host can control runs. Only the host can
 * use this button; other tabs get a tooltip that says so.
 * @param hasLabel shows text beside the icon
 */
export const LockButton = memo(function LockButton({ hasLabel = false }: { hasLabel?: boolean }) {
  const actions = useActions()
  const isLocked = useLab((state) => state.room.locked)
  const isHost = useLab((state) => state.room.tabs.some((tab) => tab.self && tab.host))
  const label = isLocked ? swarmTexts.room.unlock : swarmTexts.room.lock
  const icon = isLocked ? <LockIcon /> : <LockOpenIcon />
  const guestHint = isLocked ? headerTexts.controls.lockedHint : swarmTexts.room.onlyHostLocks
  const toggle = () => isHost && actions.setLocked(!isLocked)
  return (
    <Tooltip label={isHost ? `${label}. ${swarmTexts.room.lockHint}` : guestHint}>
      {hasLabel ? (
        <Button
          variant={isLocked ? 'filled' : 'default'}
          leftSection={icon}
          aria-pressed={isLocked}
          onClick={toggle}
        >
          {label}
        </Button>
      ) : (
        <ActionIcon
          variant="subtle"
          color={isLocked ? 'indigo' : 'gray'}
          size="sm"
          aria-label={label}
          aria-pressed={isLocked}
          data-disabled={!isHost || undefined}
          onClick={toggle}
        >
          {icon}
        </ActionIcon>
      )}
    </Tooltip>
  )
})
