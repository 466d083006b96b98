import { expect, it } from 'vitest'
import { announce, type Presence, VISITORS_PATH } from '../../p2p/index.ts'
import { MAX_CLIENTS } from './peer-server.ts'
import { startServer } from './server.ts'
import { Visitors } from './visitors.ts'

const tabOf = (
  browser: string | null,
  room: string,
  doing: Presence['doing'],
  tab = `${browser} ${room}`,
): Presence => ({
  tab,
  browser,
  room,
  doing,
})
const newcomer = tabOf('new', 'nenenene', 'wants no company')

it('tells a newcomer of the room where most is going on, and counts people, not tabs', () => {
  const visitors = new Visitors()
  expect(visitors.take(tabOf('ada', 'badabada', 'waiting')), 'not of its own room').toBeNull()
  visitors.take(tabOf('ada', 'badabada', 'waiting', 'second tab'))
  expect(visitors.take(newcomer)).toEqual({ room: 'badabada', people: 1, isTraining: false })
  visitors.take(tabOf('ben', 'badabada', 'waiting'))
  visitors.take(tabOf('cem', 'kemukemu', 'waiting'))
  expect(visitors.take(newcomer)).toEqual({ room: 'badabada', people: 2, isTraining: false })
  visitors.take(tabOf(null, 'lobby', 'training'))
  expect(visitors.take(newcomer)).toEqual({ room: 'lobby', people: 0, isTraining: true })
})

it('keeps a room to itself while one of its tabs wants no company, and forgets those who leave or fall silent', () => {
  const visitors = new Visitors()
  visitors.take(tabOf('ada', 'badabada', 'training'), 0)
  visitors.take(tabOf('ben', 'badabada', 'wants no company'), 0)
  expect(visitors.take(newcomer, 0)).toBeNull()
  visitors.take(tabOf('ben', 'badabada', 'leaving'), 0)
  expect(visitors.take(newcomer, 70_000)).toMatchObject({ people: 1 })
  expect(visitors.take(newcomer, 100_000)).toBeNull()
})

it('remembers no more tabs than the server has places', { tags: 'long' }, () => {
  const visitors = new Visitors()
  for (let i = 0; i < 3 * MAX_CLIENTS; i++) visitors.take(tabOf(String(i), 'lobby', 'waiting'), 0)
  expect(visitors.take(newcomer, 0)?.people).toBe(MAX_CLIENTS - 1)
})

it('answers over http, and never names a class', async () => {
  const server = await startServer()
  try {
    const body = JSON.stringify(tabOf('teacher', 'tedavo', 'waiting'))
    const refused = await fetch(server.url + VISITORS_PATH, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body,
    })
    expect([refused.status, await refused.json()]).toEqual([
      400,
      { error: 'room: expected the lobby, or a code of four syllables' },
    ])
    expect(await announce(server.url, tabOf('ada', 'badabada', 'training'))).toBeNull()
    expect(await announce(server.url, newcomer)).toEqual({
      room: 'badabada',
      people: 1,
      isTraining: true,
    })
  } finally {
    await server.close()
  }
})
