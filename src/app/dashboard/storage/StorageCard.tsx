/* Lists what this browser keeps beside runs, shows what takes the space, and removes everything. */

import { Button, Group } from '@mantine/core'
import { useRef, useState } from 'react'
import { formatBytes, formatDateTime } from '../../base/format.ts'
import { beginRemoval } from '../../base/removal.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { Slot } from '../../lab/Slot.tsx'
import { setItemDeleted } from '../../record/database/items.ts'
import type { ItemRecord } from '../../record/database/schema.ts'
import { RowButton, StoredRow } from './StoredRow.tsx'
import { storageTexts as texts } from './texts.ts'
import { UsedSpace } from './UsedSpace.tsx'
import { useItems } from './use-items.ts'

export function StorageCard() {
  const { items } = useItems()
  const [showsSpace, setShowsSpace] = useState(false)
  const summaryRef = useRef<HTMLElement>(null)
  const deleteItem = ({ kind, key }: ItemRecord) => {
    // The pressed button is about to go.
    summaryRef.current?.focus({ preventScroll: true })
    return setItemDeleted([kind, key], true)
  }
  return (
    <Card title={texts.title} help={texts.help} legend={<RemoveEverything />}>
      {items.length === 0 ? (
        <p className="dim">{texts.noItems}</p>
      ) : (
        <ul className="stored-rows">
          {items.map((item) => (
            <StoredRow key={`${item.kind} ${item.key}`} name={item.name} facts={describeItem(item)}>
              <Slot name="itemButtons" slotProps={{ item }} />
              <RowButton label={texts.deleteLabel(item.name)} onClick={() => deleteItem(item)}>
                {texts.delete}
              </RowButton>
            </StoredRow>
          ))}
        </ul>
      )}
      <details onToggle={({ currentTarget }) => setShowsSpace(currentTarget.open)}>
        <summary ref={summaryRef}>{texts.space.title}</summary>
        {showsSpace && <UsedSpace />}
      </details>
    </Card>
  )
}

const describeItem = ({ kind, savedAtMs, bytes }: ItemRecord) =>
  [texts.kinds[kind], formatDateTime(savedAtMs), formatBytes(bytes)].join(' · ')

function RemoveEverything() {
  const [isAsking, setIsAsking] = useState(false)
  const close = () => setIsAsking(false)
  return (
    <>
      <Button size="compact-xs" variant="default" onClick={() => setIsAsking(true)}>
        {texts.removal.button}
      </Button>
      <Dialog opened={isAsking} onClose={close} title={texts.removal.title}>
        <p>{texts.removal.text}</p>
        <Group justify="flex-end" mt={12}>
          <Button variant="default" data-autofocus onClick={close}>
            {texts.removal.cancel}
          </Button>
          <Button color="red.9" onClick={beginRemoval}>
            {texts.removal.confirm}
          </Button>
        </Group>
      </Dialog>
    </>
  )
}
