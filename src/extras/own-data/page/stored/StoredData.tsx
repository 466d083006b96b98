/* Offers the own data that earlier tabs have left in this browser. */

import { Button, Group, Stack } from '@mantine/core'
import { useMemo } from 'react'
import { formatDateTime, isActive } from '../../../../app/api/base.ts'
import {
  logErrors,
  SavedItems,
  type SlotProps,
  useItemList,
  useLab,
} from '../../../../app/api/lab.ts'
import type { OwnDataKind } from './item-keys.ts'
import { openItems } from './open-item.ts'
import { storedDataTexts as words } from './texts.ts'

/** The others are in the “Runs” view. */
const MAX_OFFERED_ITEMS = 3

/** For a screen that has no data yet. */
export function StoredData({ kind }: { kind: OwnDataKind }) {
  const items = useItemList(useMemo(() => new SavedItems(kind), [kind]))
  if (items.length === 0) return null
  return (
    <Stack component="section" aria-label={words.title} gap={4}>
      <h3>{words.title}</h3>
      {items.slice(0, MAX_OFFERED_ITEMS).map((item) => (
        <Group key={item.key} justify="space-between" gap={8} wrap="nowrap">
          <span>
            <bdi>{item.name}</bdi>{' '}
            <span className="dim small">{formatDateTime(item.savedAtMs)}</span>
          </span>
          <OpenItemButton item={item} />
        </Group>
      ))}
    </Stack>
  )
}

export function OpenItemButton({ item: { kind, key, name } }: SlotProps['itemButtons']) {
  const isTraining = useLab(({ run }) => isActive(run))
  return (
    <Button
      size="compact-xs"
      variant="default"
      flex="none"
      aria-label={words.openLabel(name)}
      disabled={isTraining}
      onClick={() => logErrors(async () => openItems.get(kind as OwnDataKind)?.open(key))}
    >
      {words.open}
    </Button>
  )
}
