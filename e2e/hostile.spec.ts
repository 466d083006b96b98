import type { AddressInfo } from 'node:net'
import type { Page } from '@playwright/test'
import { WebSocket, WebSocketServer } from 'ws'
import { expect, quickRun, Tab, test } from './lab-fixture.ts'

test('a signaling server that sits between two tabs is found out', async ({ context, server }) => {
  const mallory = await context.newPage()
  const relay = new WebSocketServer({ port: 0, host: '127.0.0.1' })
  const sockets = new Map<string, WebSocket>()
  await mallory.exposeFunction('deliver', (to: string, message: unknown) =>
    sockets.get(to)?.send(JSON.stringify(message)),
  )
  await mallory.goto('about:blank')
  await mallory.evaluate(sitBetween)
  // Behaves like PeerServer, except that all offers and answers go to Mallory.
  relay.on('connection', (socket, request) => {
    const id = new URL(request.url ?? '', 'http://localhost').searchParams.get('id') ?? ''
    if (sockets.get(id)?.readyState === WebSocket.OPEN) {
      socket.send(JSON.stringify({ type: 'ID-TAKEN', payload: { msg: 'ID is taken' } }))
      return socket.close()
    }
    sockets.set(id, socket)
    socket.send(JSON.stringify({ type: 'OPEN' }))
    socket.on('message', (data) => {
      const message = JSON.parse(String(data))
      if (message.type !== 'HEARTBEAT')
        // This fails while the pages are being closed, because the tabs still try to connect.
        mallory
          .evaluate((message) => Reflect.get(globalThis, 'take')(message), { ...message, src: id })
          .catch(() => {})
    })
  })
  try {
    const { port } = relay.address() as AddressInfo
    const address = `${server.url}?peer=127.0.0.1:${port}/peer&secure=false#secret=between-us`
    const [first, second] = [new Tab(await context.newPage()), new Tab(await context.newPage())]
    await first.page.goto(address)
    await expect.poll(() => first.memberCount()).toBe(1)
    await second.page.goto(address)
    await expect
      .poll(async () => (await second.state()).room.message)
      .toContain('somebody sits between the two tabs')
    expect(await mallory.evaluate(() => Reflect.get(globalThis, 'passedOn'))).toBeGreaterThan(0)
    expect(await first.memberCount()).toBe(1)
    expect((await second.state()).room.phase).toBe('connecting')
  } finally {
    await context.close()
    relay.close()
  }
})

/** Runs in a page. Puts itself into the middle of every connection, and passes on all messages. */
function sitBetween(): void {
  type Message = {
    type: string
    src: string
    dst: string
    payload: {
      connectionId: string
      label: string
      sdp: RTCSessionDescriptionInit
      candidate: RTCIceCandidateInit
    }
  }
  const deliver = Reflect.get(globalThis, 'deliver') as (to: string, message: unknown) => void
  const ways = new Map<string, { src: string; near: RTCPeerConnection; far: RTCPeerConnection }>()
  Object.assign(globalThis, { passedOn: 0 })
  const pass = (from: RTCDataChannel, to: RTCDataChannel) => {
    const waiting: ArrayBuffer[] = []
    from.binaryType = 'arraybuffer'
    from.onmessage = ({ data }) => {
      Object.assign(globalThis, { passedOn: Reflect.get(globalThis, 'passedOn') + 1 })
      if (to.readyState === 'open') to.send(data)
      else waiting.push(data)
    }
    to.addEventListener('open', () => waiting.splice(0).forEach((data) => to.send(data)))
    from.onclose = () => to.close()
  }
  const take = async ({ type, src, dst, payload }: Message) => {
    const { connectionId } = payload
    if (type === 'OFFER') {
      const [near, far] = [new RTCPeerConnection(), new RTCPeerConnection()]
      ways.set(connectionId, { src, near, far })
      const tell = (connection: RTCPeerConnection, to: string, from: string) => {
        connection.onicecandidate = ({ candidate }) =>
          candidate &&
          deliver(to, {
            type: 'CANDIDATE',
            src: from,
            dst: to,
            payload: { candidate: candidate.toJSON(), type: 'data', connectionId },
          })
      }
      tell(near, src, dst)
      tell(far, dst, src)
      const channel = far.createDataChannel(payload.label, { ordered: true })
      near.ondatachannel = (event) => {
        pass(event.channel, channel)
        pass(channel, event.channel)
      }
      // Called before anything is awaited, because candidates that arrive before the offer is set
      // would be lost.
      const taken = near.setRemoteDescription(payload.sdp)
      await far.setLocalDescription(await far.createOffer())
      deliver(dst, { type, src, dst, payload: { ...payload, sdp: far.localDescription?.toJSON() } })
      await taken
      await near.setLocalDescription(await near.createAnswer())
      deliver(src, {
        type: 'ANSWER',
        src: dst,
        dst: src,
        payload: { sdp: near.localDescription?.toJSON(), type: 'data', connectionId },
      })
    }
    const way = ways.get(connectionId)
    if (type === 'ANSWER') await way?.far.setRemoteDescription(payload.sdp)
    if (type === 'CANDIDATE')
      await (way?.src === src ? way.near : way?.far)
        ?.addIceCandidate(payload.candidate)
        .catch(() => {})
  }
  Object.assign(globalThis, { take })
}

test('a tab that floods the host is cut off and named, and the others train on', async ({
  openTabs,
  context,
}) => {
  await context.addInitScript(keepChannels)
  const tabs = await openTabs(3, '', 1)
  const [host, second, third] = tabs
  await second.slowDown(200)
  await host.start({ ...quickRun, steps: 20, evaluateEvery: 0 })
  await host.waitForStep(2)
  const sent = await third.page.evaluate(flood)
  expect(sent).toBeGreaterThan(300)
  expect(sent, 'all that it has').toBeLessThan(20_000)
  await expect.poll(() => host.memberCount()).toBe(2)
  await host.waitForPhase('finished')
  await second.waitForPhase('finished')
  expect((await second.summary())?.parametersSha256).toBe((await host.summary())?.parametersSha256)
  expect(await logOf(host.page)).toMatch(
    /Mallory \d+ was cut off: it flooded this tab with messages\./,
  )
})

async function logOf(page: Page): Promise<string | null> {
  await page.getByRole('button', { name: 'Log', exact: true }).click()
  return page.locator('.log').textContent()
}

/** Runs in a page. Records the channels that PeerJS creates in the global `channels`. */
function keepChannels(): void {
  const channels: RTCDataChannel[] = []
  const { createDataChannel } = RTCPeerConnection.prototype
  RTCPeerConnection.prototype.createDataChannel = function (...options) {
    const channel = createDataChannel.apply(this, options)
    channels.push(channel)
    return channel
  }
  Object.assign(globalThis, { channels })
}

/**
 * Runs in a page. Sends a new name as often as possible, bypassing the lab's own code. Resolves
 * with the number of messages.
 */
async function flood(): Promise<number> {
  const channels = Reflect.get(globalThis, 'channels') as RTCDataChannel[]
  const open = channels.filter(({ readyState }) => readyState === 'open')
  let sent = 0
  for (let i = 0; i < 20_000 && open.some(({ readyState }) => readyState === 'open'); i++) {
    const tab = { name: `Mallory ${i}`, hidden: false, about: null }
    const text = new TextEncoder().encode(JSON.stringify({ type: 'tab', tab, report: null }))
    const chunk = new Uint8Array(16 + text.length)
    const view = new DataView(chunk.buffer)
    view.setUint8(0, 1)
    view.setUint8(1, 1)
    view.setUint32(4, i + 1e6, true)
    view.setUint32(8, text.length, true)
    chunk.set(text, 16)
    for (const channel of open) if (channel.readyState === 'open') channel.send(chunk)
    sent++
    if (i % 500 === 0) await new Promise((resolve) => setTimeout(resolve, 20))
  }
  return sent
}
