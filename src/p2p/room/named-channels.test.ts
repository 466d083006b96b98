import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { z } from 'zod'
import type { Room } from './room.ts'
import { advanceTime, RoomWorld } from './room-world.fixture.ts'

let world: RoomWorld
beforeEach(() => {
  vi.useFakeTimers()
  world = new RoomWorld()
})
afterEach(() => {
  world.end()
  vi.useRealTimers()
})

async function join(count: number): Promise<Room[]> {
  const rooms: Room[] = []
  for (let i = 0; i < count; i++) {
    rooms.push(world.join())
    await advanceTime(300)
  }
  return rooms
}

function chatIn(room: Room) {
  const heard: [string, string][] = []
  const channel = room.channel('chat', z.string())
  return { ...channel, heard, stop: channel.listen((text, from) => heard.push([text, from])) }
}

const areAllIn = (host: Room, count: number) =>
  expect(host.getState().tabs.filter(({ link }) => link === 'open')).toHaveLength(count)

it('brings values to all others or to one, in order and with their sender, through a host that does not know the channel', async () => {
  const [, ...rooms] = await join(4)
  const [ada, ben, cem] = rooms.map(chatIn)
  ada.send('to all')
  ada.send('to Cem', rooms[2].selfId)
  rooms[0].channel('other', z.string()).send('elsewhere')
  await advanceTime(500)
  cem.stop()
  ben.send('later')
  await advanceTime(500)
  const [a, b] = rooms.map(({ selfId }) => selfId)
  expect([ada.heard, ben.heard, cem.heard]).toEqual([
    [['later', b]],
    [['to all', a]],
    [
      ['to all', a],
      ['to Cem', a],
    ],
  ])
})

it('delivers only values that pass the schema or function, and does not ban the host for others', async () => {
  const [host, ada, ben] = await join(3)
  const heard: unknown[] = []
  ben.channel('chat', z.string()).listen((text) => heard.push(text))
  ben.channel('chat', (value) => z.number().parse(value) + 1).listen((number) => heard.push(number))
  for (const value of [1, null, 'two']) ada.channel('chat', z.unknown()).send(value)
  await advanceTime(500)
  expect(heard.sort()).toEqual([2, 'two'])
  areAllIn(host, 3)
})

it('passes on nothing in the name of another tab', async () => {
  const [host, ada, ben] = await join(3)
  const { heard } = chatIn(ben)
  ada.send(host.selfId, {
    type: 'channels',
    items: [{ name: 'chat', value: 'I am the teacher', from: host.selfId }],
  })
  await advanceTime(500)
  expect(heard).toEqual([])
})

it('carries 30 values a second from each of 12 tabs without anybody being cut off', {
  tags: 'long',
}, async () => {
  const rooms = await join(12)
  const chats = rooms.map(chatIn)
  for (let i = 0; i < 450; i++) {
    for (const { send } of chats) send(String(i))
    await advanceTime(33)
  }
  await advanceTime(500)
  expect(chats.map(({ heard }) => heard.length)).toEqual(chats.map(() => 11 * 450))
  areAllIn(rooms[0], 12)
})

it('enforces the limits at the sender, and bans a modified page that exceeds them', async () => {
  const [host, ada] = await join(2)
  const { send } = chatIn(ada)
  const long = 'x'.repeat(450_000)
  expect(() => ada.channel('two words', z.string())).toThrow(
    'name: got "two words"; allowed: up to 40 letters',
  )
  expect(() => send(long + long)).toThrow('value: got 900002 bytes of JSON; allowed: 480000')
  expect(() => [1, 2, 3, 4, 5].forEach(() => send(long))).toThrow(
    'chat: a tab may send 250000 bytes a second',
  )
  await advanceTime(500)
  areAllIn(host, 2)
  for (let i = 0; i < 6; i++)
    ada.send(host.selfId, {
      type: 'channels',
      items: [{ name: 'chat', value: long, from: ada.selfId }],
    })
  await advanceTime(500)
  areAllIn(host, 1)
})
