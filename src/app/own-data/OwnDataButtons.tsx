import { Button, Stack, Tooltip } from '@mantine/core'
import { FileUpIcon, PencilIcon, Table2Icon, UsersRoundIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import { isActive, isSteered } from '../base/state.ts'
import { useNextTables } from '../lab/own-data/room-tables.ts'
import { tableTexts } from '../lab/own-data/table-texts.ts'
import { teachTexts } from '../lab/own-data/teach-texts.ts'
import { ownTextTexts, writingTexts } from '../lab/own-data/write-texts.ts'
import { showScreen } from '../lab/page-actions.ts'
import { prepareWriting } from '../lab/run/first-settings.ts'
import { useLab } from '../lab/store.ts'

/**
 * Leads to “Teach it together”, “Learn from a table”, “Write together” and people's own texts. A lesson needs the room for itself. In a room that another tab has locked, this
 * only leads back to what that tab has begun.
 */
export function OwnDataButtons() {
  const isShown = useLab(({ lesson, composing }) => !lesson && !composing)
  // It stays where it is during a run, so that the form below does not jump.
  const disabled = useLab(({ run }) => isActive(run))
  const steered = useLab(({ room }) => isSteered(room))
  const teaches = useLab(({ room }) => room.classes.length > 0)
  const hasTables = useNextTables(({ tabs }) => tabs.length > 0)
  if (!isShown || (steered && !teaches && !hasTables)) return null
  const way = (icon: ReactNode, title: string, hint: string, go: () => void) => (
    <Tooltip label={hint} position="right">
      <Button variant="subtle" disabled={disabled} leftSection={icon} onClick={go}>
        {title}
      </Button>
    </Tooltip>
  )
  return (
    <Stack className="own-data-buttons" gap={2} align="start">
      {(!steered || teaches) && way(<UsersRoundIcon />, teachTexts.begin, teachTexts.summary, () => showScreen('teach'))}
      {(!steered || hasTables) && way(<Table2Icon />, tableTexts.begin, tableTexts.summary, () => showScreen('table'))}
      {!steered && way(<PencilIcon />, writingTexts.together, writingTexts.togetherHint, () => prepareWriting('speeches'))}
      {!steered && way(<FileUpIcon />, ownTextTexts.begin, ownTextTexts.beginHint, () => prepareWriting('own-texts'))}
    </Stack>
  )
}
