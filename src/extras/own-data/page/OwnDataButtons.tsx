import { Button, Stack, Tooltip } from '@mantine/core'
import { FileUpIcon, PencilIcon, Table2Icon, UsersRoundIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import { isActive, isLockedByOtherTab } from '../../../app/api/base.ts'
import { prepareLanguageModelRun, showScreen, useLab } from '../../../app/api/lab.ts'
import { entryTexts } from './entry-texts.ts'

/**
 * The buttons that open the screens for the user's own images, tables and texts, and for the
 * language model of speeches. They are hidden during a lesson. In a room that another tab has
 * locked, only the buttons for the activities that it has begun are shown.
 */
export function OwnDataButtons() {
  const isShown = useLab(({ lesson, composing }) => !lesson && !composing)
  // During a run the buttons are disabled and not hidden, so that the form below does not jump.
  const isDisabled = useLab(({ run }) => isActive(run))
  const isLockedByOther = useLab(({ room }) => isLockedByOtherTab(room))
  const hasClasses = useLab(({ room }) => room.classes.length > 0)
  const hasTables = useLab(({ room }) => room.tabs.some(({ table }) => table))
  if (!isShown || (isLockedByOther && !hasClasses && !hasTables)) return null
  const renderButton = (
    icon: ReactNode,
    { buttonLabel, summary }: { buttonLabel: string; summary: string },
    onClick: () => void,
  ) => (
    <Tooltip label={summary} position="right">
      <Button variant="subtle" disabled={isDisabled} leftSection={icon} onClick={onClick}>
        {buttonLabel}
      </Button>
    </Tooltip>
  )
  return (
    <Stack className="own-data-buttons" gap={2} align="start">
      {(!isLockedByOther || hasClasses) &&
        renderButton(<UsersRoundIcon />, entryTexts.images, () => showScreen('teach'))}
      {(!isLockedByOther || hasTables) &&
        renderButton(<Table2Icon />, entryTexts.table, () => showScreen('table'))}
      {!isLockedByOther &&
        renderButton(<PencilIcon />, entryTexts.speeches, () =>
          prepareLanguageModelRun('speeches'),
        )}
      {!isLockedByOther &&
        renderButton(<FileUpIcon />, entryTexts.texts, () => prepareLanguageModelRun('own-texts'))}
    </Stack>
  )
}
