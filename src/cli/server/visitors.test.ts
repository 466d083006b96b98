import { expect, it } from 'vitest'
import { type Presence, postPresence, VISITORS_PATH } from '../../p2p/index.ts'
import { MAX_SIGNALING_CLIENTS } from './peer-server.ts'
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

it('suggests the most active room to a newcomer, and counts people, not tabs', () => {
  const visitors = new Visitors()
  expect(
    visitors.recordPresence(tabOf('ada', 'badabada', 'waiting')),
    'not of its own room',
  ).toBeNull()
  visitors.recordPresence(tabOf('ada', 'badabada', 'waiting', 'second tab'))
  expect(visitors.recordPresence(newcomer)).toEqual({
    room: 'badabada',
    people: 1,
    isTraining: false,
  })
  visitors.recordPresence(tabOf('ben', 'badabada', 'waiting'))
  visitors.recordPresence(tabOf('cem', 'kemukemu', 'waiting'))
  expect(visitors.recordPresence(newcomer)).toEqual({
    room: 'badabada',
    people: 2,
    isTraining: false,
  })
  visitors.recordPresence(tabOf(null, 'lobby', 'training'))
  expect(visitors.recordPresence(newcomer)).toEqual({ room: 'lobby', people: 0, isTraining: true })
})

it('does not suggest a room while one of its tabs opts out, and forgets tabs that leave or stop reporting', () => {
  const visitors = new Visitors()
  visitors.recordPresence(tabOf('ada', 'badabada', 'training'), 0)
  visitors.recordPresence(tabOf('ben', 'badabada', 'wants no company'), 0)
  expect(visitors.recordPresence(newcomer, 0)).toBeNull()
  visitors.recordPresence(tabOf('ben', 'badabada', 'leaving'), 0)
  expect(visitors.recordPresence(newcomer, 70_000)).toMatchObject({ people: 1 })
  expect(visitors.recordPresence(newcomer, 100_000)).toBeNull()
})

it('remembers no more tabs than the signaling server accepts', { tags: 'long' }, () => {
  const visitors = new Visitors()
  for (let i = 0; i < 3 * MAX_SIGNALING_CLIENTS; i++)
    visitors.recordPresence(tabOf(String(i), 'lobby', 'waiting'), 0)
  expect(visitors.recordPresence(newcomer, 0)?.people).toBe(MAX_SIGNALING_CLIENTS - 1)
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
    expect(await postPresence(server.url, tabOf('ada', 'badabada', 'training'))).toBeNull()
    expect(await postPresence(server.url, newcomer)).toEqual({
      room: 'badabada',
      people: 1,
      isTraining: true,
    })
  } finally {
    await server.close()
  }
})
