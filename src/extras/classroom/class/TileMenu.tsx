import { ActionIcon, Menu } from '@mantine/core'
import { EllipsisIcon } from 'lucide-react'
import { classTexts } from './texts.ts'

export type TileAction = 'makeHost' | 'remove'

interface Props {
  name: string
  isConnected: boolean
  onAction(action: TileAction): void
}

/** The menu with which the host manages another tab. */
export function TileMenu({ name, isConnected, onAction }: Props) {
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <ActionIcon size={18} variant="subtle" color="gray" aria-label={classTexts.manage(name)}>
          <EllipsisIcon size={12} />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item disabled={!isConnected} onClick={() => onAction('makeHost')}>
          {classTexts.makeHost}
        </Menu.Item>
        <Menu.Item onClick={() => onAction('remove')}>{classTexts.remove}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
