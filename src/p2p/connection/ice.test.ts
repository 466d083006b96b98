import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Room } from '../room/room.ts'
import type { RoomState } from '../room/room-state.ts'
import { renewIceServers } from './ice.ts'

const HOUR_MS = 3_600_000

let password = 0
let isAway = false
const ask = async () =>
  isAway
    ? []
    : [{ urls: 'turn:relay.example:3478', username: 'user', credential: String(++password) }]
beforeEach(() => {
  vi.useFakeTimers()
  isAway = false
})
afterEach(() => {
  vi.useRealTimers()
})

/** Returns a room that only reports the state of its signaling, and a function that changes it. */
function fakeRoom() {
  let tell: (state: RoomState) => void = () => {}
  const room = {
    getState: () => ({ signaling: 'connecting' }),
    subscribe: (listener: typeof tell) => {
      tell = listener
    },
  }
  return {
    room: room as unknown as Room,
    say: (signaling: RoomState['signaling']) => tell({ signaling } as RoomState),
  }
}

it('gets a relay’s new password every hour, and keeps the old one while the lab is away', async () => {
  const iceServers: RTCIceServer[] = [
    { urls: 'turn:relay.example:3478', username: 'user', credential: 'first' },
  ]
  renewIceServers(ask, fakeRoom().room, iceServers)
  await vi.advanceTimersByTimeAsync(HOUR_MS)
  expect(iceServers).toEqual([
    { urls: 'turn:relay.example:3478', username: 'user', credential: String(password) },
  ])
  const before = password
  await vi.advanceTimersByTimeAsync(HOUR_MS)
  expect(iceServers[0].credential).toBe(String(before + 1))
  isAway = true
  await vi.advanceTimersByTimeAsync(HOUR_MS)
  expect(iceServers).toHaveLength(1)
  expect(iceServers[0].credential).toBe(String(before + 1))
})

it('learns of a new relay after a restart of the lab', async () => {
  const iceServers: RTCIceServer[] = []
  const { room, say } = fakeRoom()
  renewIceServers(ask, room, iceServers)
  say('connected')
  await vi.advanceTimersByTimeAsync(10)
  expect(iceServers).toEqual([])
  say('lost')
  say('connected')
  await vi.advanceTimersByTimeAsync(10)
  expect(iceServers).toHaveLength(1)
})
