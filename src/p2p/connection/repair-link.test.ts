import { expect, it } from 'vitest'
import { repairLink } from './repair-link.ts'

it.each([
  ['?utm_source=news&amp;fbclid=a&gclid=b&_hsenc=c&mc_eid=d', ''],
  ['?alpha=0.1&utm_medium=mail&classNames=a%20b,c#room=x', '?alpha=0.1&classNames=a%20b,c#room=x'],
  ['?ref=forum%23room%3Dx', '#room=x'],
  ['?simulated=true&sizeAlpha=1&alhpa=1', '?simulated=true&sizeAlpha=1&alhpa=1'],
])('removes tracking parameters, and nothing else, from %s', (given, expected) => {
  expect(repairLink(new URL(`https://lab.example/${given}`)).href).toBe(
    `https://lab.example/${expected}`,
  )
})
