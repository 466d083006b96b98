// Measures a step of gossip over WebRTC and over direct links. For comparison, plain data channels
// carry the same bytes between the same tabs:
//   npx tsx scripts/bench/wire.mts [--tabs 4] [--model cnn] [--steps 40] [--turns 3]

import { DASHBOARD_VIEWPORT, openTabs } from '../../src/cli/tabs/pages.ts'
import type { RunConfigInput, StepEvent } from '../../src/engine/index.ts'
import { browserSeconds, openLab, readFlags } from '../support/harness.mts'

const [{ tabs, model, steps, turns }] = readFlags({ tabs: 4, model: 'cnn', steps: 40, turns: 3 })
if (!(tabs >= 3)) throw new Error(`--tabs: got ${tabs}; a ring needs at least 3`)
const config = {
  model,
  steps,
  batchSize: 1,
  trainImages: 800,
  testImages: 50,
  evaluateEvery: 0,
  backend: 'simd',
} as RunConfigInput

const { server, browser, end } = await openLab()
const context = await browser.newContext({ viewport: DASHBOARD_VIEWPORT })
// Only the first tab is drawn, because people look at one tab at a time.
const pages = await openTabs(context, server.url, { count: tabs, drawnCount: 1 })

interface Cost {
  /** time per round, or per step without computing the gradient */
  exchangeMs: number
  /**
   * CPU time of all the browser's processes per round or step, which depends less on other load on
   * the machine
   */
  processorMs: number
}
const costs: Record<'bare' | 'webrtc' | 'direct', Cost[]> = { bare: [], webrtc: [], direct: [] }
// The first run shows how many bytes a step sends.
const { bytes } = await train('direct')
await linkBarely(bytes)
for (let turn = 0; turn < turns; turn++) {
  costs.bare.push(await costOf(exchangeBarely))
  for (const links of ['webrtc', 'direct'] as const)
    costs[links].push(await costOf(async () => (await train(links)).exchangeMs))
}
console.log(
  `${tabs} tabs in a ring, each sends ${bytes} bytes to two others; milliseconds of a round`,
)
for (const [links, all] of Object.entries(costs)) {
  const parts = (['exchangeMs', 'processorMs'] as const).map((part) => {
    const times = all.map((cost) => cost[part])
    const least = Math.min(...times)
    const ratio = least / Math.min(...costs.bare.map((cost) => cost[part]))
    return `${part} ${times.map((ms) => ms.toFixed(0)).join(', ')}: least ${least.toFixed(1)}, ${ratio.toFixed(2)} of bare`
  })
  console.log(`${links}: ${parts.join('; ')}`)
}
await end()

async function costOf(exchange: () => Promise<number>): Promise<Cost> {
  const before = await browserSeconds(browser)
  const exchangeMs = await exchange()
  return { exchangeMs, processorMs: (1_000 * ((await browserSeconds(browser)) - before)) / steps }
}

async function train(links: 'webrtc' | 'direct'): Promise<{ exchangeMs: number; bytes: number }> {
  const { all, payload } = await pages[0].evaluate(
    async (config) => {
      const { lab } = window
      const before = lab.state().run?.id
      await lab.start(config)
      while (lab.state().run?.id === before || lab.state().run?.phase !== 'finished') {
        if (lab.state().run?.phase === 'failed') throw new Error(lab.state().run?.message)
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
      return { all: lab.metrics(), payload: lab.summary()?.sentBytes.payload }
    },
    { ...config, links },
  )
  const done = all.filter((event): event is StepEvent => event.type === 'step')
  const exchangeMs = done.reduce((sum, event) => sum + event.exchangeMs, 0) / done.length
  return { exchangeMs, bytes: Math.round((payload ?? 0) / (2 * tabs * steps)) }
}

/** Plain data channels between pages, without the lab's own code. */
interface Bare {
  offer(peer: number): Promise<RTCSessionDescriptionInit>
  answer(peer: number, offer: RTCSessionDescriptionInit): Promise<RTCSessionDescriptionInit>
  accept(peer: number, answer: RTCSessionDescriptionInit): Promise<void>
  isReady(): boolean
  exchange(rounds: number): Promise<number>
}
type BarePage = typeof globalThis & { bare: Bare }

async function linkBarely(bytes: number): Promise<void> {
  for (const page of pages) {
    // tsx adds calls of this helper to functions, and the page does not have it.
    await page.evaluate('globalThis.__name = (named) => named')
    await page.evaluate(layBareChannels, bytes)
  }
  for (const [i, page] of pages.entries()) {
    const next = (i + 1) % tabs
    const offer = await page.evaluate((peer) => (globalThis as BarePage).bare.offer(peer), next)
    const answer = await pages[next].evaluate(
      ([peer, offer]) => (globalThis as BarePage).bare.answer(peer, offer),
      [i, offer] as const,
    )
    await page.evaluate(([peer, answer]) => (globalThis as BarePage).bare.accept(peer, answer), [
      next,
      answer,
    ] as const)
  }
  for (const page of pages)
    await page.waitForFunction(() => (globalThis as BarePage).bare.isReady())
}

async function exchangeBarely(): Promise<number> {
  const all = await Promise.all(
    pages.map((page) =>
      page.evaluate((rounds) => (globalThis as BarePage).bare.exchange(rounds), steps),
    ),
  )
  return Math.max(...all)
}

/** Runs in each page, so it cannot use anything outside of this function. */
function layBareChannels(bytes: number): void {
  const CHUNK_BYTES = 65_536
  const links = new Map<
    number,
    { connection: RTCPeerConnection; channel: RTCDataChannel | null; received: number }
  >()
  let wake = () => {}
  let expected = 0
  const open = (peer: number) => {
    const connection = new RTCPeerConnection()
    const link = { connection, channel: null as RTCDataChannel | null, received: 0 }
    links.set(peer, link)
    const use = (channel: RTCDataChannel) => {
      channel.binaryType = 'arraybuffer'
      channel.onmessage = ({ data }) => {
        link.received += data.byteLength
        wake()
      }
      link.channel = channel
    }
    return { connection, use }
  }
  const described = async (connection: RTCPeerConnection) => {
    await connection.setLocalDescription()
    while (connection.iceGatheringState !== 'complete')
      await new Promise((resolve) => setTimeout(resolve, 20))
    return connection.localDescription?.toJSON() as RTCSessionDescriptionInit
  }
  const bare: Bare = {
    offer(peer) {
      const { connection, use } = open(peer)
      use(connection.createDataChannel('vectors'))
      return described(connection)
    },
    async answer(peer, offer) {
      const { connection, use } = open(peer)
      connection.ondatachannel = ({ channel }) => use(channel)
      await connection.setRemoteDescription(offer)
      return described(connection)
    },
    accept: async (peer, answer) => links.get(peer)?.connection.setRemoteDescription(answer),
    isReady: () =>
      links.size === 2 &&
      [...links.values()].every(({ channel }) => channel?.readyState === 'open'),
    async exchange(rounds) {
      const vector = new Uint8Array(bytes)
      const startMs = performance.now()
      for (let round = 0; round < rounds; round++) {
        expected += bytes
        for (const { channel } of links.values())
          for (let at = 0; at < bytes; at += CHUNK_BYTES)
            channel?.send(vector.subarray(at, at + CHUNK_BYTES))
        while ([...links.values()].some(({ received }) => received < expected))
          await new Promise<void>((resolve) => {
            wake = resolve
          })
      }
      return (performance.now() - startMs) / rounds
    },
  }
  Object.assign(globalThis, { bare })
}
