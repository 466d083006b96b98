import { Button, Stack, Tooltip } from '@mantine/core'
import { FileUpIcon, PencilIcon, Table2Icon, UsersRoundIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import { isActive, isLockedByOtherTab } from '../../../app/api/base.ts'
import { prepareLanguageModelRun, showScreen, useLab } from '../../../app/api/lab.ts'
import { entryTexts } from './entry-texts.ts'

/**
 * Leads to “Teach it together”, “Learn from a table”, “Write together” and people's own texts. A
 * lesson needs the room for itself. In a room that another tab has locked, this only leads back to
 * what that tab has begun.
 */
export function OwnDataButtons() {
  const isShown = useLab(({ lesson, composing }) => !lesson && !composing)
  // It stays where it is during a run, so that the form below does not jump.
  const disabled = useLab(({ run }) => isActive(run))
  const steered = useLab(({ room }) => isLockedByOtherTab(room))
  const teaches = useLab(({ room }) => room.classes.length > 0)
  const hasTables = useLab(({ room }) => room.tabs.some(({ table }) => table))
  if (!isShown || (steered && !teaches && !hasTables)) return null
  const way = (
    icon: ReactNode,
    { begin, summary }: { begin: string; summary: string },
    go: () => void,
  ) => (
    <Tooltip label={summary} position="right">
      <Button variant="subtle" disabled={disabled} leftSection={icon} onClick={go}>
        {begin}
      </Button>
    </Tooltip>
  )
  return (
    <Stack className="own-data-buttons" gap={2} align="start">
      {(!steered || teaches) &&
        way(<UsersRoundIcon />, entryTexts.images, () => showScreen('teach'))}
      {(!steered || hasTables) && way(<Table2Icon />, entryTexts.table, () => showScreen('table'))}
      {!steered &&
        way(<PencilIcon />, entryTexts.speeches, () => prepareLanguageModelRun('speeches'))}
      {!steered &&
        way(<FileUpIcon />, entryTexts.texts, () => prepareLanguageModelRun('own-texts'))}
    </Stack>
  )
}
