import { expect, test } from 'vitest'
import { migrateSettings, tryResolveConfig } from '../../index.ts'

const own = { dataset: 'own', classNames: ['left', 'right'] }
const getFlips = (settings) => tryResolveConfig(settings).config.horizontalFlip

test.each([
  ['cnn-tiny', 'random'],
  ['resnet20-bn', 'alternate'],
])('%s flips own images only on request, or if a stored link did', (model, usualFlips) => {
  expect(getFlips({ model })).toBe(usualFlips)
  expect(getFlips({ ...own, model })).toBe('none')
  expect(getFlips({ ...own, model, horizontalFlip: 'random' })).toBe('random')
  expect(getFlips(migrateSettings({ version: 10, ...own, model }).values)).toBe(usualFlips)
})
