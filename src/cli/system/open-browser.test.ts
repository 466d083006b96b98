import { expect, it } from 'vitest'
import { findBrowserCommand } from './open-browser.ts'

it('opens a browser only with a display, and not on CI', () => {
  expect(findBrowserCommand('linux', { DISPLAY: ':0' })).toEqual(['xdg-open'])
  expect(findBrowserCommand('linux', {})).toBeNull()
  expect(findBrowserCommand('darwin', {})).toEqual(['open'])
  expect(findBrowserCommand('win32', {})?.[0]).toBe('cmd')
  expect(findBrowserCommand('darwin', { CI: '1' })).toBeNull()
})
