// Measures a class of many tabs in one room, while they join, wait and train:
//   npx tsx scripts/bench/class.mts [--browser-tabs 1] [--processes 2] [--steps 20] [--idle 20] [--profile FOLDER] [TABS ...]
// The first tabs, including the host, are real ones in Chromium. The others run the same code in
// Node, over real data channels.

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { cpus } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Browser, Page } from 'playwright'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import {
  countLinkedTabs,
  DASHBOARD_VIEWPORT,
  hidePage,
  readPageState,
} from '../../src/cli/tabs/pages.ts'
import type { RunConfigInput } from '../../src/engine/index.ts'
import {
  beginProfile,
  beginTable,
  browserSeconds,
  openLab,
  readFlags,
  until,
} from '../support/harness.mts'
import type { ClassPart, PartState } from './support/class-member.mts'

/**
 * `browser-tabs`: how many are real ones; `processes`: of Node, for all others; `idle`: seconds for
 * which the idle room is measured; `profile`: a folder
 */
const [flags, sizes] = readFlags({
  'browser-tabs': 1,
  processes: cpus().length,
  steps: 20,
  idle: 20,
  dataset: 'cifar10',
  profile: '',
})
const { 'browser-tabs': browserTabs, processes, steps, idle: idleS } = flags
const config = {
  dataset: flags.dataset,
  model: 'cnn',
  algorithm: { id: 'd-sum' },
  topology: 'ring',
  batchSize: 8,
  trainImages: 4_000,
  testImages: 100,
  steps,
  evaluateEvery: steps,
  backend: 'simd',
} as RunConfigInput

/** Pause between the arrival of the last tab and the measurement of the idle room. */
const CALM_MS = 5_000
/** Interval of the timer that measures how long the host's page does not react. */
const TIMER_MS = 20

interface Watched {
  sent: { messages: number; bytes: number }
  /** the longest time for which a timer had to wait */
  silentMs: number
}

interface TraceEvent {
  pid: number
  tid: number
  /** CPU time in microseconds */
  tdur?: number
  args?: { name?: string }
}

if (flags.dataset !== 'shapes10') await ensureDataset(flags.dataset)
const joining = ['all in', 'kB', 'messages']
const idling = ['idle: CPU', 'messages']
const training = [
  'ready',
  'a step',
  'its CPU',
  'kB',
  'messages',
  'lost',
  'host silent',
  'longest task',
]
const printRow = beginTable('tabs', ...joining, ...idling, ...training)
for (const size of sizes.length > 0 ? sizes.map(Number) : [4, 8, 16, 40])
  printRow(size, ...(await train(size)))
process.exit()

async function train(size: number): Promise<string[]> {
  const { server, browser, close } = await openLab()
  const parts: ChildProcess[] = []
  try {
    const link = `${server.url}#room=class&secret=bench`
    const pages: Page[] = []
    const open = async () => {
      const page = await browser.newPage({ viewport: DASHBOARD_VIEWPORT })
      await page.addInitScript(watch, TIMER_MS)
      // Only the host's dashboard is drawn.
      if (pages.length > 0) await hidePage(page)
      await page.goto(link)
      pages.push(page)
    }
    await open()
    const [host] = pages
    await until(async () => (await readPageState(host))?.room.phase === 'open')

    const others = size - Math.min(size, browserTabs)
    const startMs = performance.now()
    for (let i = 0; i < Math.min(processes, others); i++) {
      const part: ClassPart = {
        link,
        workers: Math.floor((others + i) / Math.min(processes, others)),
      }
      const profile = flags.profile ? ['--cpu-prof', '--cpu-prof-dir', flags.profile] : []
      parts.push(
        fork(
          fileURLToPath(new URL('support/class-member.mts', import.meta.url)),
          [JSON.stringify(part)],
          {
            execArgv: ['--import', 'tsx', ...profile],
          },
        ),
      )
    }
    while (pages.length < Math.min(size, browserTabs)) await open()
    const now = () => measure(browser, pages, parts)
    await until(async () => (await now()).members.every((members) => members === size))
    const [metMs, met] = [performance.now() - startMs, await now()]

    await host.waitForTimeout(CALM_MS)
    const calm = await now()
    await host.waitForTimeout(idleS * 1_000)
    const idle = await now()

    await host.evaluate((config) => {
      const page = globalThis as unknown as Watched
      page.silentMs = 0
      return window.lab.start(config)
    }, config)
    await browser.startTracing(host, { categories: ['toplevel'] })
    const endProfile = flags.profile
      ? await beginProfile(host, path.join(flags.profile, `host-of-${size}.cpuprofile`))
      : null
    const askedMs = performance.now()
    await until(async () => (await readPageState(host))?.run?.phase !== 'preparing')
    const runningMs = performance.now()
    await until(async () =>
      ['finished', 'failed', 'stopped'].includes((await readPageState(host))?.run?.phase ?? ''),
    )
    const stepMs = (performance.now() - runningMs) / steps
    const state = await readPageState(host)
    if (state?.run?.phase !== 'finished') throw new Error(state?.run?.message)
    const end = await now()
    await endProfile?.()
    const longestMs = longestTaskMs(await browser.stopTracing())
    const events = await host.evaluate(() => window.lab.metrics())
    const finished = events.filter(({ type }) => type === 'finished').length
    const silentMs = await host.evaluate(() => (globalThis as unknown as Watched).silentMs)
    const each = (value: number, digits = 0) => (value / size).toFixed(digits)
    return [
      `${(metMs / 1_000).toFixed(1)} s`,
      each(met.bytes / 1_000),
      each(met.messages),
      `${((idle.cpuMs - calm.cpuMs) / size / idleS / 10).toFixed(2)} %`,
      each(idle.messages - calm.messages, 1),
      `${((runningMs - askedMs) / 1_000).toFixed(1)} s`,
      `${(stepMs / 1_000).toFixed(2)} s`,
      `${((end.cpuMs - idle.cpuMs) / steps / 1_000).toFixed(2)} s`,
      each((end.bytes - idle.bytes) / 1_000),
      each(end.messages - idle.messages),
      String(size - finished),
      `${silentMs.toFixed(0)} ms`,
      `${longestMs.toFixed(0)} ms`,
    ]
  } finally {
    for (const part of parts) part.disconnect()
    await close()
  }
}

/**
 * Runs in the page before the lab's own code. Counts messages, and measures how long the page does
 * not react.
 */
function watch(timerMs: number): void {
  const page = globalThis as unknown as Watched
  page.sent = { messages: 0, bytes: 0 }
  const channel: { send(data: ArrayBuffer): void } = RTCDataChannel.prototype
  const { send } = channel
  channel.send = function (data) {
    page.sent.messages++
    page.sent.bytes += data.byteLength
    send.call(this, data)
  }
  page.silentMs = 0
  let lastMs = performance.now()
  setInterval(() => {
    page.silentMs = Math.max(page.silentMs, performance.now() - lastMs - timerMs)
    lastMs = performance.now()
  }, timerMs)
}

/**
 * CPU time of the longest task of a page's main thread. Unlike `silentMs`, it does not depend on
 * other load on the machine.
 */
function longestTaskMs(trace: Buffer): number {
  const { traceEvents }: { traceEvents: TraceEvent[] } = JSON.parse(trace.toString())
  const threadOf = ({ pid, tid }: TraceEvent) => `${pid} ${tid}`
  const pages = new Set(
    traceEvents.filter(({ args }) => args?.name === 'CrRendererMain').map(threadOf),
  )
  return traceEvents.reduce(
    (longest, event) =>
      pages.has(threadOf(event)) ? Math.max(longest, (event.tdur ?? 0) / 1_000) : longest,
    0,
  )
}

/** Everything that the tabs have sent and computed so far. */
async function measure(browser: Browser, pages: Page[], parts: ChildProcess[]): Promise<PartState> {
  const browserMs = 1_000 * (await browserSeconds(browser))
  const ofPages = pages.map(async (page): Promise<PartState> => {
    const { sent } = await page.evaluate(() => ({ sent: (globalThis as unknown as Watched).sent }))
    return { members: [countLinkedTabs(await readPageState(page))], ...sent, cpuMs: 0 }
  })
  const ofParts = parts.map(async (part): Promise<PartState> => {
    part.send('how are you?')
    return (await once(part, 'message'))[0]
  })
  const states = await Promise.all([...ofPages, ...ofParts])
  const sum = (of: (state: PartState) => number) =>
    states.reduce((total, state) => total + of(state), 0)
  return {
    members: states.flatMap(({ members }) => members),
    messages: sum(({ messages }) => messages),
    bytes: sum(({ bytes }) => bytes),
    cpuMs: sum(({ cpuMs }) => cpuMs) + browserMs,
  }
}
