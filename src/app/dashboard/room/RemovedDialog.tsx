import { Button, Group } from '@mantine/core'
import { useState } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { useActions } from '../../lab/actions-context.ts'
import { useLab } from '../../lab/store.ts'

/** Tells the user of a tab that the host has removed it, and how to come in again. */
export function RemovedDialog() {
  const actions = useActions()
  const isRemoved = useLab((state) => state.room.phase === 'removed')
  const [isDismissed, setIsDismissed] = useState(false)
  return (
    <Dialog
      opened={isRemoved && !isDismissed}
      onClose={() => setIsDismissed(true)}
      title={pageTexts.removed.title}
      centered
      closeButtonProps={{ 'aria-label': pageTexts.removed.stay }}
    >
      <p>{pageTexts.removed.text}</p>
      <Group mt="md" justify="flex-end" gap="xs">
        <Button variant="default" onClick={() => setIsDismissed(true)}>
          {pageTexts.removed.stay}
        </Button>
        <Button onClick={actions.reenterRoom} data-autofocus>
          {pageTexts.removed.comeBack}
        </Button>
      </Group>
    </Dialog>
  )
}
