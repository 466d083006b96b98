import { ActionIcon, Menu } from '@mantine/core'
import { EllipsisIcon } from 'lucide-react'
import { classTexts } from './texts.ts'

export type TileOrder = 'makeHost' | 'remove'

interface Props {
  name: string
  linked: boolean
  onOrder(order: TileOrder): void
}

/** The menu with which the host manages another tab. */
export function TileMenu({ name, linked, onOrder }: Props) {
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <ActionIcon size={18} variant="subtle" color="gray" aria-label={classTexts.manage(name)}>
          <EllipsisIcon size={12} />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item disabled={!linked} onClick={() => onOrder('makeHost')}>
          {classTexts.makeHost}
        </Menu.Item>
        <Menu.Item onClick={() => onOrder('remove')}>{classTexts.remove}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
