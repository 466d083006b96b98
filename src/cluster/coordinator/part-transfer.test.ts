import { expect, it, vi } from 'vitest'
import { freshWorld } from './coordinator-world.fixture.ts'
import { PART_HEADER_BYTES, PartTransfer } from './part-transfer.ts'

const world = freshWorld()
const item = Uint8Array.from({ length: 2_500 }, (_, i) => i % 251)

/** Two tabs, of which the second wants from the first what `findOffer` gives. */
async function connect(findOffer, maxBytes = 10_000) {
  const [sender, receiver] = await world.join(2)
  const arrived = []
  const rules = { partBytes: 1_000, maxBytes, listWanted: () => [], findOffer: () => null }
  const sending = new PartTransfer(sender.room, 'model', { ...rules, findOffer })
  const receiving = new PartTransfer(receiver.room, 'model', {
    ...rules,
    listWanted: () => [{ from: sender.id, item: 'a' }],
    onArrival: (_, bytes) => arrived.push(bytes),
  })
  receiver.coordinator.onTick(() => receiving.requestIfDue())
  const sendData = vi.spyOn(sender.room, 'sendData')
  const banPeer = vi.spyOn(receiver.room, 'banPeer')
  const listPartLengths = () =>
    sendData.mock.calls.map(([, , part]) => part.byteLength - PART_HEADER_BYTES)
  return { sending, arrived, sendData, banPeer, listPartLengths }
}

it('an item arrives once, in parts, also if it is offered only after the request', async () => {
  let offer = null
  const { sending, arrived, listPartLengths } = await connect(() => offer)
  await world.settle(2_000)
  offer = { bytes: item }
  sending.update()
  await world.settle(1_000)
  expect(arrived).toEqual([item])
  await world.settle(30_000)
  expect(listPartLengths()).toEqual([1_000, 1_000, 500])
})

it('a lost part is asked for again, and only that one', async () => {
  const { arrived, sendData, listPartLengths } = await connect((_to, _item, offset) => {
    if (offset === 1_000 && sendData.mock.calls.length === 1)
      sendData.mockImplementationOnce(() => {})
    return { bytes: item }
  })
  await world.settle(15_000)
  expect(arrived).toEqual([item])
  expect(listPartLengths()).toEqual([1_000, 1_000, 1_000, 500])
})

it('no further part leaves once the offer is withdrawn', async () => {
  const { arrived, listPartLengths } = await connect((_to, _item, offset) =>
    offset === 0 ? { bytes: item } : null,
  )
  await world.settle(30_000)
  expect([arrived, listPartLengths()]).toEqual([[], [1_000]])
})

it('an item that changes its length on the way arrives as it is now', async () => {
  const shorter = item.slice(1, 901)
  const offers = [item]
  const { arrived, banPeer } = await connect(() => ({ bytes: offers.pop() ?? shorter }))
  await world.settle(2_000)
  expect(arrived).toEqual([shorter])
  expect(banPeer).not.toHaveBeenCalled()
})

it('a tab that announces too long an item is removed', async () => {
  const { arrived, banPeer } = await connect(() => ({ bytes: item }), 2_499)
  await world.settle(2_000)
  expect(arrived).toEqual([])
  expect(banPeer).toHaveBeenCalledWith(expect.any(String), 'it sent a part that makes no sense')
})
