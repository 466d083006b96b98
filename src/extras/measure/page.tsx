import { Menu } from '@mantine/core'
import type { PageExtra } from '../../app/lab/extras.ts'

export const measurePage: PageExtra = {
  parts: {
    lessonMenu: {
      Content: () => (
        <Menu.Item component="a" href="quadratic.html" target="_blank">
          Compression in 2D
        </Menu.Item>
      ),
    },
  },
}
