import { expect, it } from 'vitest'
import {
  createShownRoom,
  createShownRun,
  createShownTab,
} from '../../../../app/base/state.fixture.ts'
import { buildCardContent } from './card.ts'
import { teachTexts } from './texts.ts'

const model: Parameters<typeof buildCardContent>[1] = {
  classNames: ['Fish', 'Sun', 'House'],
  imageShape: [32, 32, 3],
}
const shown = { picture: new Uint8Array(3), probabilities: Float32Array.of(0.1, 0.2, 0.7) }
const classes = ['Fish', 'Sun', 'House', 'Moon'].map((name) => ({ key: name.toLowerCase(), name }))
const pictures = [
  { key: 'fish', count: 5 },
  { key: 'sun', count: 0 },
  { key: 'moon', count: 3 },
]
const mia = createShownTab('a', 0, { name: 'Mia', pictures })
const room = { ...createShownRoom([mia, createShownTab('b', 1), createShownTab('c', 2)]), classes }

const sentence = (state: Parameters<typeof buildCardContent>[0]) => {
  const { name, taughtClassNames, otherWorkerCount } = buildCardContent(state, model, shown)
  return teachTexts.card.taught(name, taughtClassNames, otherWorkerCount)
}

it('the result card has the prediction, this tab’s classes and the number of other workers', () => {
  const run = createShownRun(['a', 'b', 'c'], 'finished')
  expect(buildCardContent({ room, run }, model, shown)).toMatchObject({
    predictedClass: 'House',
    taughtClassNames: ['Fish'],
    otherWorkerCount: 2,
    picture: shown.picture,
  })
  expect(sentence({ room, run })).toBe('Mia taught Fish to 2 others.')
  const simulation = { backend: null, preparing: null }
  const friends = { ...room, tabs: [mia] }
  expect(
    sentence({
      room: friends,
      run: createShownRun(['worker-0', 'worker-1'], 'finished', { simulation }),
    }),
  ).toBe('Mia taught Fish to 1 other.')
  expect(sentence({ room: friends, run: null })).toBe('Mia taught Fish.')
  const watching = { ...room, tabs: [{ ...mia, pictures: [] }] }
  expect(sentence({ room: watching, run: createShownRun(['b', 'c'], 'finished') })).toBe(
    'Mia learned this from 2 others.',
  )
})
