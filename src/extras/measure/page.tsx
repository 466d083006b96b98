import { Menu } from '@mantine/core'
import type { PageExtra } from '../../app/lab/extras.ts'

export const measurePage: PageExtra = {
  parts: {
    frontLinks: {
      Content: () => (
        <>
          <a href="quadratic.html" target="_blank" rel="noopener">
            Playground
          </a>
          {' · '}
        </>
      ),
    },
    lessonMenu: {
      Content: () => (
        <Menu.Item component="a" href="quadratic.html" target="_blank">
          Playground
        </Menu.Item>
      ),
    },
  },
}
