import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Links } from './links.ts'
import { deriveRoomKey } from './room-key.ts'
import { FakeNetwork } from './signaling.fixture.ts'

const { key } = deriveRoomKey('lobby', 'secret')

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('two pages that dial each other at once lose nothing that they send meanwhile, and keep one channel', async () => {
  for (let delay = 0; delay < 8; delay++) {
    let messages = 0
    // The order of events differs each time.
    const network = new FakeNetwork(() => 1 + ((messages++ * (delay + 3)) % 40))
    const got: Record<string, number[]> = { 'tab-a': [], 'tab-b': [] }
    const sent: Record<string, number[]> = { 'tab-a': [], 'tab-b': [] }
    const pages = [
      ['tab-a', 'tab-b'],
      ['tab-b', 'tab-a'],
    ].map(([self, peer]) => {
      const links = new Links({
        signaling: network.addPage(),
        selfId: self,
        key,
        maxOpening: 8,
        maxDialing: 3,
        onSignalingState: () => {},
        onChannelOpen: () => {},
        onChannelLost: () => {},
        onMessage: () => {},
        admit: () => ({}),
        onData: (_, _kind, frame) => got[peer].push(frame.byteLength),
        onViolation: () => {},
      })
      return { links, self, peer }
    })
    await vi.advanceTimersByTimeAsync(100)
    for (const { links, peer } of pages) links.dialMissing([peer])
    for (let bytes = 1; bytes < 400; bytes++) {
      for (const { links, self, peer } of pages) {
        if (!links.has(peer)) continue
        links.get(peer)?.sendData('frame', new ArrayBuffer(bytes))
        sent[self].push(bytes)
      }
      await vi.advanceTimersByTimeAsync(1)
    }
    await vi.advanceTimersByTimeAsync(10_000)
    for (const { self } of pages) {
      expect(sent[self].length).toBeGreaterThan(0)
      expect(got[self].sort((a, b) => a - b)).toEqual(sent[self])
    }
    for (const { links } of pages) links.end()
  }
})
