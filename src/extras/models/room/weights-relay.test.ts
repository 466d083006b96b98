// @module-tag long

import { expect, it, vi } from 'vitest'
import {
  config,
  freshWorld,
  type Page,
} from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { PART_HEADER_BYTES } from '../../../cluster/coordinator/part-transfer.ts'
import { hashWeights } from '../../../cluster/index.ts'
import { type LayerGraph, parseRunConfig } from '../../../engine/index.ts'
import { getWeightsRelay } from './weights-relay.ts'

const world = freshWorld()

const graph: LayerGraph = {
  file: 'mlp.onnx',
  input: [32, 32, 3],
  normalization: 'dataset',
  steps: [
    { op: 'reshape', from: [0], shape: [3_072] },
    { op: 'dense', from: [1], out: 100, tensors: [['hidden.weight', [100, 3_072], [1, 0]]] },
    { op: 'dense', from: [2], out: 10, tensors: [['head.weight', [10, 100], [1, 0]]] },
  ],
}
const values = Float32Array.from({ length: 308_200 }, (_, i) => i)
const sha256 = hashWeights(values)
const names = {
  layers: JSON.stringify(graph),
  parent: JSON.stringify({ from: { file: graph.file, sha256 } }),
}
const run = parseRunConfig({ ...config, model: 'own-layers', ...names })

function start(page: Page, sent: Float32Array = values) {
  world.pages.forEach(getWeightsRelay)
  return Promise.all([
    getWeightsRelay(page).start(run, { ...names, values: sent }),
    world.settle(3_000),
  ])
}
const startsOf = ({ orders }: Page) =>
  orders.flatMap((order) =>
    order.type === 'restore' ? hashWeights(order.worker.algorithm.vectors.model) : [],
  )

it.each([0, 2])(
  'the weights of tab %i reach each other tab once, with progress, and not again for the next run',
  { tags: 'long' },
  async (opener) => {
    const pages = await world.join(3)
    const spies = pages.map(({ room }) => vi.spyOn(room, 'sendData'))
    await start(pages[opener])
    expect(pages[0].state.tabs.get(pages[1].id)?.preparing).toEqual({
      stage: 'weights',
      fraction: 1,
    })
    await pages[0].coordinator.stop()
    await start(pages[1], getWeightsRelay(pages[1]).cachedWeights?.values)
    expect(pages.map(startsOf)).toEqual(pages.map(() => [sha256, sha256]))
    const pieces = spies.flatMap(({ mock }) =>
      mock.calls.flatMap(([, kind, piece]) =>
        kind === 'weights' ? piece.byteLength - PART_HEADER_BYTES : [],
      ),
    )
    expect(pieces.reduce((all, bytes) => all + bytes)).toBe(2 * values.byteLength)
  },
)

it('a host that does not train forwards the weights', async () => {
  const [host, opener, other] = await world.join(3)
  host.coordinator.changePlan({ assignment: { ...host.state.assignment, sitOut: [host.id] } })
  await start(opener)
  expect([host, opener, other].map(startsOf)).toEqual([[], [sha256], [sha256]])
})

it('weights that do not have the run’s hash reach no other worker, and only their sender is blamed', async () => {
  const [host, opener, other] = await world.join(3)
  const [byHost, byOther] = [host, other].map(({ room }) => vi.spyOn(room, 'banPeer'))
  await start(opener, values.with(0, 7))
  expect([host, other].map(startsOf)).toEqual([[], []])
  expect(byHost).toHaveBeenCalledWith(opener.id, expect.stringContaining('other weights'))
  expect(byOther).not.toHaveBeenCalled()
})

it('no tab gets the weights once their run is over', async () => {
  const [host, other] = await world.join(2)
  await start(host)
  await host.coordinator.stop()
  const sendData = vi.spyOn(host.room, 'sendData')
  other.room.send(host.id, {
    type: 'askPart',
    kind: 'weights',
    item: host.run,
    download: 0,
    offset: 0,
  })
  await world.settle()
  expect(sendData).not.toHaveBeenCalled()
})

it('if the tab with the weights stalls, the message names it, and not the tabs that waited', async () => {
  const [host, , opener] = await world.join(3)
  vi.spyOn(opener.room, 'sendData').mockImplementation(() => {})
  await start(opener)
  opener.ready()
  await world.settle(600_000)
  expect(host.state.phase).toBe('failed')
  expect(host.state.message).toMatch(
    /^Tab 3 has the weights that this run begins with, and has sent none for \d+ s\. Reload/,
  )
})

it('if the tab with the weights closes, the run fails at once and names it, though it is no worker', async () => {
  const [host, , opener] = await world.join(3)
  host.coordinator.changePlan({ assignment: { ...host.state.assignment, sitOut: [opener.id] } })
  vi.spyOn(opener.room, 'sendData').mockImplementation(() => {})
  await start(opener)
  opener.room.leave()
  await world.settle(2_000)
  expect(host.state.phase).toBe('failed')
  expect(host.state.message).toMatch(/^Tab 3 .* It had the weights that this run begins with/)
})
