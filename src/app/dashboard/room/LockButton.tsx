import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { LockIcon, LockOpenIcon } from 'lucide-react'
import { memo } from 'react'
import { headerTexts } from '../../base/texts/header.ts'
import { useActions } from '../../lab/actions-context.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'

/**
 * Locks and unlocks the room. Only the host can use it; other tabs read who can.
 * @param labelled shows text beside the icon
 */
export const LockButton = memo(function LockButton({ labelled = false }: { labelled?: boolean }) {
  const actions = useActions()
  const locked = useLab((state) => state.room.locked)
  const isHost = useLab((state) => state.room.tabs.some((tab) => tab.self && tab.host))
  const label = locked ? swarmTexts.room.unlock : swarmTexts.room.lock
  const icon = locked ? <LockIcon /> : <LockOpenIcon />
  const toggle = () => isHost && actions.setLocked(!locked)
  return (
    <Tooltip
      label={
        isHost
          ? `${label}. ${swarmTexts.room.lockHint}`
          : locked
            ? headerTexts.controls.lockedHint
            : swarmTexts.room.onlyHostLocks
      }
    >
      {labelled ? (
        <Button
          variant={locked ? 'filled' : 'default'}
          leftSection={icon}
          aria-pressed={locked}
          onClick={toggle}
        >
          {label}
        </Button>
      ) : (
        <ActionIcon
          variant="subtle"
          color={locked ? 'indigo' : 'gray'}
          size="sm"
          aria-label={label}
          aria-pressed={locked}
          data-disabled={!isHost || undefined}
          onClick={toggle}
        >
          {icon}
        </ActionIcon>
      )}
    </Tooltip>
  )
})
