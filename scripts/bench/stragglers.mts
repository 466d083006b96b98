// What does a device cost that is four times as slow as the others, with equal batches and with a
// smaller one for it?
//   npx tsx scripts/bench/stragglers.mts [--steps 12]
// The first table is for eight workers, by the simulator's clock. The second has two real browsers,
// each pinned to a core, of which one is stopped for three quarters of the time. That needs Linux.

import { execFileSync } from 'node:child_process'
import { setUp } from '../../setup/index.mjs'
import { startServer } from '../../src/cli/server/server.ts'
import { getChromiumLaunchOptions, launchChromium } from '../../src/cli/system/chromium.ts'
import { chooseBatchSizesBySpeed } from '../../src/cluster/coordinator/host/straggler-batches.ts'
import { predictStepSeconds } from '../../src/cluster/limits/dry-run.ts'
import { measureRunSpeed, resolveConfig, sleep } from '../../src/engine/index.ts'
import { getWorkerBatchSize } from '../../src/engine/settings/batch-sizes.ts'
import { beginTable, machine, readFlags, until } from '../support/harness.mts'

const [{ steps }] = readFlags({ steps: 12 })
const WARMUP = 2
const job = { recipe: 'cifar10-resnet20', backend: 'int16', evaluateEvery: 0 } as const
const cases = [
  { slowdown: 1, batchSizes: 'by-speed' },
  { slowdown: 4, batchSizes: 'equal' },
  { slowdown: 4, batchSizes: 'by-speed' },
]
await setUp({ chromium: true, build: true, stream: process.stderr })

async function compare(
  measure: (how: (typeof cases)[number]) => Promise<[batches: string, seconds: number]>,
): Promise<void> {
  const printRow = beginTable('slowdown', 'batches', 'seconds a step', 'ratio')
  let first = 0
  for (const how of cases) {
    const [batches, seconds] = await measure(how)
    first ||= seconds
    printRow(
      how.slowdown,
      batches.replace('by-speed', 'equal'),
      seconds.toFixed(3),
      (seconds / first).toFixed(2),
    )
  }
}

const { config } = resolveConfig({ ...job, workers: 8 })
const speed = await measureRunSpeed(config)
for (const mbits of [100 / 8, 100]) {
  console.log(`\nEight workers with ${mbits} Mbit/s each:`)
  await compare(async ({ slowdown, batchSizes: wish }) => {
    const devices = Array.from({ length: config.workers }, (_, rank) => ({
      computer: `${rank}`,
      stepMs: rank === 0 ? slowdown : 1,
    }))
    const run = {
      ...config,
      batchSizes:
        (wish === 'by-speed' && chooseBatchSizesBySpeed(config.batchSize, devices)) || wish,
    }
    const gradientSeconds = devices.map(
      ({ stepMs }, rank) =>
        stepMs * (getWorkerBatchSize(run, rank) * speed.secondsPerImage + speed.secondsPerUpdate),
    )
    return [
      run.batchSizes,
      await predictStepSeconds({
        config,
        gradientSeconds,
        linksFrom: () => ({ latencyMs: 5, bitsPerSecond: 1e6 * mbits }),
      }),
    ]
  })
}

// By a loopback address, both would count as one computer.
const server = await startServer({ allow: ['lab.test'] })
const options = getChromiumLaunchOptions({ softwareGpu: true })
options.args.push('--host-resolver-rules=MAP lab.test 127.0.0.1')

async function deviceOn(core: number) {
  const browser = await launchChromium({}, { options })
  const page = await browser.newPage()
  await page.addInitScript("Object.defineProperty(navigator, 'hardwareConcurrency', { value: 1 })")
  await page.goto(`${server.getUrlForHost('lab.test')}?v=8#room=stragglers`)
  await until(() =>
    page.evaluate(
      (count) => window.lab?.state().room.members.filter(({ backend }) => backend).length === count,
      core + 1,
    ),
  )
  const { processInfo } = await (await browser.newBrowserCDPSession()).send(
    'SystemInfo.getProcessInfo',
  )
  for (const { id } of processInfo)
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', `${core}`, `${id}`])
  // Playwright makes the browser the leader of a process group.
  return { browser, page, group: -Number(processInfo.find(({ type }) => type === 'browser')?.id) }
}

const [{ page, browser }, slow] = [await deviceOn(0), await deviceOn(1)]

async function throttle(slowdown: number, signal: AbortSignal): Promise<void> {
  while (slowdown > 1 && !signal.aborted) {
    process.kill(slow.group, 'SIGSTOP')
    await sleep(10 * (slowdown - 1))
    process.kill(slow.group, 'SIGCONT')
    await sleep(10)
  }
}

console.log('\nTwo browsers:')
await compare(async ({ slowdown, batchSizes }) => {
  const done = new AbortController()
  const throttled = throttle(slowdown, done.signal)
  try {
    await page.evaluate((settings) => window.lab.start(settings), { ...job, batchSizes })
    await until(
      () => page.evaluate((step) => (window.lab.state().run?.step ?? 0) >= step, WARMUP + steps),
      500,
    )
    await page.evaluate(() => window.lab.stop())
  } finally {
    done.abort()
    await throttled
  }
  const { events, summary } = await page.evaluate(() => ({
    events: window.lab.metrics(),
    summary: window.lab.summary(),
  }))
  const seconds = events.flatMap((event) =>
    event.type === 'step' && event.rank === 0 ? event.seconds : [],
  )
  // Pages that have nothing to do measure how long their next run would take.
  await sleep(8_000)
  return [
    String(summary?.config.batchSizes),
    (seconds[WARMUP + steps - 1] - seconds[WARMUP - 1]) / steps,
  ]
})
console.log(machine(browser.version()))
await Promise.all([browser.close(), slow.browser.close(), server.close()])
process.exit()
