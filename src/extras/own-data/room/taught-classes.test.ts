import { describe, expect, it } from 'vitest'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { announceOwnData } from '../library/bring.ts'
import { ownDataInRoom } from './index.ts'
import { createClassKey, nameClass, removeClass } from './taught-classes.ts'

const world = freshWorld(ownDataInRoom)

describe('the classes that a room teaches', () => {
  it('are seen by everybody at once, and anybody may add, rename and remove one', async () => {
    const [a, b, c] = await world.join(3)
    const asked = [
      nameClass(a.coordinator, 'Rock', 'Rock'),
      nameClass(b.coordinator, 'Paper', ' Paper '),
    ]
    await world.settle()
    await Promise.all(asked)
    b.coordinator.updateAbout({ pictures: [{ key: 'Rock', count: 12 }] })
    const renamed = nameClass(c.coordinator, 'Rock', 'Stone')
    await world.settle()
    await renamed
    for (const page of [a, b, c]) {
      expect(page.state.classes).toEqual([
        { key: 'Rock', name: 'Stone' },
        { key: 'Paper', name: 'Paper' },
      ])
      expect(page.state.tabs.get(b.id)?.pictures).toEqual([{ key: 'Rock', count: 12 }])
    }
    expect(createClassKey(a.state.classes, 'Rock')).toBe('Rock 2')
    const removed = removeClass(b.coordinator, 'Rock')
    await world.settle()
    await removed
    expect(c.state.classes).toEqual([{ key: 'Paper', name: 'Paper' }])
  })

  it('are refused with a reason', async () => {
    const [a] = await world.join(1)
    await nameClass(a.coordinator, 'Rock', 'Rock')
    const refused: [string, string][] = [
      ['rock', 'There already is a class “Rock”.'],
      ['  ', 'A class needs a name.'],
      ['x'.repeat(101), 'The name of a class has at most 100 characters; this one has 101.'],
    ]
    for (const [name, reason] of refused)
      await expect(nameClass(a.coordinator, 'new', name)).rejects.toThrow(reason)
    for (let i = 1; i < 64; i++) await nameClass(a.coordinator, `c${i}`, `c${i}`)
    await expect(nameClass(a.coordinator, 'new', 'new')).rejects.toThrow(
      'A model can be taught 64 classes at most.',
    )
  })

  it('can be changed only by the host in a locked room, and not during a run', async () => {
    const [a, b] = await world.join(2)
    a.room.setLocked(true)
    await world.settle()
    const refused = expect(nameClass(b.coordinator, 'Rock', 'Rock')).rejects.toThrow(
      'only its host (Tab 1) can change the classes',
    )
    await world.settle()
    await refused
    await nameClass(a.coordinator, 'Rock', 'Rock')
    await world.start(a)
    await expect(removeClass(a.coordinator, 'Rock')).rejects.toThrow('Wait until the run is over')
  })
})

it('tells the room only a rounded total of a tab’s images, whatever its terms', async () => {
  const [owner, other] = await world.join(2)
  const labels = Array.from({ length: 71 }, (_, i) => (i < 9 ? 'ill' : 'healthy'))
  const images = labels.map(() => ({ width: 1, height: 1, data: new Uint8Array(3) }))
  const tab = { room: owner.room, coordinator: owner.coordinator, offerExamples() {} }
  const data = { modality: 'images', images, labels, notes: [] }
  await Promise.all([announceOwnData(tab, data, {}), world.settle(3_000)])
  expect(other.state.tabs.get(owner.id)?.pictures).toEqual([{ key: '', count: 64 }])
})
