import { expect, it, vi } from 'vitest'
import { cutIntoChunks, Reassembler } from '../wire/chunks.ts'
import { MAX_MESSAGE_BYTES } from '../wire/frame-layout.ts'
import { MAX_UNFINISHED_BYTES, Transfers } from './transfers.ts'

function receiving(allowedBytes: (from: string) => number) {
  const [banPeer, onArrival, onProgress, onRefused] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()]
  const transfers = new Transfers(banPeer)
  transfers.setReceiver('worker', { allowedBytes, onArrival, onProgress, onRefused })
  return { transfers, banPeer, onArrival, onProgress, onRefused }
}

it('reports progress, and counts a message as unfinished until its last chunk', () => {
  const { transfers, onProgress } = receiving(() => MAX_MESSAGE_BYTES)
  const reassembler = new Reassembler({
    admit: (_, bytes) => transfers.admit('a', 'worker', bytes),
  })
  const unfinished = [...cutIntoChunks('worker', 1, new ArrayBuffer(200_000))].map((chunk) => {
    reassembler.accept(chunk)
    return transfers.unfinishedBytes
  })
  expect(unfinished).toEqual([200_000, 200_000, 200_000, 0])
  expect(onProgress.mock.calls.map(([from, fraction]) => `${from} ${fraction.toFixed(2)}`)).toEqual(
    ['a 0.33', 'a 0.66', 'a 0.98'],
  )
})

it('skips unexpected messages, and bans only a tab that announces more than it may send', () => {
  const { transfers, banPeer } = receiving((from) => (from === 'entitled' ? 100 : 0))
  expect([
    transfers.admit('stranger', 'worker', 1),
    transfers.admit('entitled', 'model', 1),
  ]).toEqual([null, null])
  expect(banPeer).not.toHaveBeenCalled()
  expect(transfers.admit('entitled', 'worker', 101)).toBeNull()
  expect(banPeer.mock.calls).toEqual([
    ['entitled', 'it announced 101 bytes, where 100 are allowed'],
  ])
  expect(transfers.unfinishedBytes).toBe(0)
})

it('limits the unfinished bytes of all senders together', () => {
  const { transfers, onRefused } = receiving(() => MAX_MESSAGE_BYTES)
  const arrivals = Array.from({ length: 10 }, (_, i) =>
    transfers.admit(`tab ${i}`, 'worker', MAX_MESSAGE_BYTES),
  )
  expect(transfers.unfinishedBytes).toBe(MAX_UNFINISHED_BYTES)
  expect(onRefused.mock.calls.map(([from]) => from)).toEqual(['tab 8', 'tab 9'])
  arrivals[0]?.onEnd?.()
  expect(transfers.admit('tab 8', 'worker', MAX_MESSAGE_BYTES)).not.toBeNull()
})

it('drops a message whose sender has lost its permission in the meantime', () => {
  let allowed = 8
  const { transfers, onArrival } = receiving(() => allowed)
  transfers.deliver('a', 'worker', new ArrayBuffer(8))
  allowed = 0
  transfers.deliver('a', 'worker', new ArrayBuffer(8))
  expect(onArrival).toHaveBeenCalledTimes(1)
})
