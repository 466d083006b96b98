// `npx tsx scripts/test/class.mts`: a teacher and eight pupils, each with a browser profile of their own and a
// slow network. One mistypes the code, one comes late, and the teacher reloads during the run.
// Nobody may be lost. Flags: --times 20, --latency 200 (milliseconds).

import { chromium, expect as expectSoon, type Page } from '@playwright/test'
import { quickRun, Tab } from '../../e2e/lab-fixture.ts'
import {
  FAR_HOST,
  giveName,
  mistyped,
  openClass,
  press,
  sendCode,
  startFarServer,
  visit,
} from '../../e2e/people.ts'
import { chromiumFlags } from '../../setup/chromium.mjs'
import { setUp } from '../../setup/index.mjs'
import { getErrorMessage } from '../../src/engine/index.ts'
import { beginTable, machine, readFlags, until } from '../support/harness.mts'

const PUPILS = 8
const [{ times, latency }] = readFlags({ times: 20, latency: 200 })
const expect = expectSoon.configure({ timeout: 120_000 })
const { chromium: executablePath } = await setUp({ chromium: true, build: true })
const server = await startFarServer()
const browser = await chromium.launch({
  executablePath: executablePath ?? undefined,
  args: [...chromiumFlags, `--host-resolver-rules=MAP ${FAR_HOST} 127.0.0.1`],
})

/**
 * Chromium delays the packets of WebRTC too, on their way out and in. With a limit on bandwidth as
 * well, it now and then never loads a page. The page keeps its last connection, so that the delay
 * can be read.
 */
async function slowDown(page: Page): Promise<void> {
  page.setDefaultTimeout(120_000)
  const session = await page.context().newCDPSession(page)
  await session.send('Network.enable')
  await session.send('Network.emulateNetworkConditions', {
    offline: false,
    latency,
    downloadThroughput: -1,
    uploadThroughput: -1,
  })
  await page.addInitScript(() => {
    const { createDataChannel } = RTCPeerConnection.prototype
    RTCPeerConnection.prototype.createDataChannel = function (...options) {
      Object.assign(window, { lastConnection: this })
      return createDataChannel.apply(this, options)
    }
  })
}

const roundTripMs = (page: Page) =>
  page.evaluate(async () => {
    const { lastConnection } = window as unknown as { lastConnection: RTCPeerConnection }
    const stats = [...(await lastConnection.getStats()).values()]
    return Math.round(1000 * stats.find(({ nominated }) => nominated)?.currentRoundTripTime)
  })

async function comeIn(code: string, number: number): Promise<Tab> {
  const page = await visit(browser, server.address, slowDown)
  await press(page, 'I have a code')
  if (number === 1) {
    await sendCode(page, mistyped(code))
    await expect(page.getByRole('alert')).toContainText('Nobody is in')
  }
  await sendCode(page, code)
  await giveName(page, `Pupil ${number}`)
  return new Tab(page)
}

/**
 * Watches a tab for new steps. Returns a function that ends this, with the seconds between them.
 */
function timeSteps(tab: Tab): () => Promise<number[]> {
  const gaps: number[] = []
  let [last, lastAtMs, isOver] = [0, performance.now(), false]
  const watching = until(async () => {
    const step = Math.max(
      ...(await tab.metrics()).map((event) => (event.type === 'step' ? event.step : 0)),
    )
    if (step > last) {
      gaps.push((performance.now() - lastAtMs) / 1000)
      ;[last, lastAtMs] = [step, performance.now()]
    }
    return isOver
  }, 500).catch(() => {})
  return async () => {
    isOver = true
    await watching
    return gaps
  }
}

/**
 * @param isTeacherSlow Chromium drops the packets that it holds back when a page closes, so a slow
 * teacher vanishes without a goodbye
 * @returns seconds until the punctual pupils are in, the longest time between two steps, and the
 * round trip in milliseconds
 */
async function teachOnce(isTeacherSlow: boolean): Promise<number[]> {
  const teacher = new Tab(
    await visit(browser, server.address, isTeacherSlow ? slowDown : undefined),
  )
  const code = await openClass(teacher.page)
  const openedAtMs = performance.now()
  const pupils = await Promise.all(
    Array.from({ length: PUPILS - 1 }, (_, i) => comeIn(code, i + 1)),
  )
  const inSeconds = (performance.now() - openedAtMs) / 1000
  const roundTrip = await roundTripMs(pupils[0].page)
  await teacher.start({
    ...quickRun,
    steps: 100_000,
    batchSize: 4,
    testImages: 20,
    evaluateEvery: 0,
    float16: true,
    backend: 'simd',
  })
  const late = comeIn(code, PUPILS)
  await pupils[0].waitForStep(2)
  const endTiming = timeSteps(pupils[0])
  await teacher.page.reload()
  const all = [teacher, ...pupils, await late]
  for (const tab of all) {
    await expect.poll(() => tab.memberCount()).toBe(PUPILS + 1)
    await expect
      .poll(async () => (await tab.state()).run)
      .toMatchObject({ phase: 'running', workers: PUPILS + 1 })
    await expect
      .poll(async () => (await tab.state()).room.members.find(({ host }) => host)?.name)
      .toBe('Teacher')
  }
  await expect(teacher.page.getByRole('region', { name: 'Join this class' })).toContainText(code)
  // Everybody has to take part in further steps.
  await teacher.waitForStep(((await teacher.state()).run?.step ?? 0) + 2)
  const gaps = await endTiming()
  await teacher.call('stop')
  for (const tab of all) await tab.waitForPhase('stopped')
  return [inSeconds, Math.max(...gaps), roundTrip].map(Math.round)
}

const print = beginTable(
  'class',
  'goodbye',
  'seven are in after (s)',
  'longest wait for a step (s)',
  'round trip (ms)',
)
let failed = 0
for (let time = 1; time <= times; time++) {
  try {
    print(time, time % 2 === 0 ? 'lost' : 'sent', ...(await teachOnce(time % 2 === 0)))
  } catch (error) {
    failed++
    console.log(`class ${time} FAILED: ${getErrorMessage(error)}`)
  }
  for (const context of browser.contexts()) await context.close()
}
console.log(`${machine(browser.version())}\n${times - failed} passed, ${failed} failed`)
await browser.close()
process.exit(failed > 0 ? 1 : 0)
