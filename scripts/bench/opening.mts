import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import type { Browser, BrowserContext } from 'playwright'
import { launchChromium } from '../../src/cli/system/chromium.ts'
import { DASHBOARD } from '../../src/cli/tabs/pages.ts'
import { medianOf } from '../../src/engine/index.ts'
import { beginProfile, machine, readFlags, serveLab } from '../harness.mts'

/**
 * `path`: what to open, such as `/?lesson=...`; `profile`: a file for a profile of the page's main
 * thread, for the browser's developer tools
 */
const [flags] = readFlags({ times: 7, path: '/', profile: '' })

/** The page has opened when its main thread has worked less than a tenth of this time. */
const QUIET_MS = 1_000

interface Opening {
  'sent, kB': number
  'scripts, ms': number
  'main thread, ms': number
  'until Start, ms': number
}

const server = await serveLab()
const wire = await countingWire(server.port)
try {
  const first: Opening[] = []
  const second: Opening[] = []
  let version = ''
  for (let time = 0; time < flags.times; time++) {
    // Chromium keeps compiled scripts in memory for all of its windows, so each time needs a
    // browser of its own.
    const browser: Browser = await launchChromium({ softwareGpu: true })
    version = browser.version()
    const context = await browser.newContext({ viewport: DASHBOARD })
    first.push(await open(context, time === 0 ? flags.profile : undefined))
    second.push(await open(context))
    await browser.close()
  }
  console.table({ 'first visit': medians(first), 'second tab': medians(second) })
  console.log(machine(version))
} finally {
  await server.close()
}
process.exit()

async function open(context: BrowserContext, profile?: string): Promise<Opening> {
  const page = await context.newPage()
  const session = await context.newCDPSession(page)
  // Counts time in which the thread really ran, so that other programs disturb the measurement
  // less.
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  const endProfile = profile ? await beginProfile(page, profile) : null
  const metrics = async () => {
    const { metrics } = await session.send('Performance.getMetrics')
    return (name: string) => 1_000 * (metrics.find((metric) => metric.name === name)?.value ?? 0)
  }
  const sentBefore = wire.sentBytes
  const startMs = performance.now()
  await page.goto(`http://127.0.0.1:${wire.port}${flags.path}`)
  await page.getByRole('button', { name: 'Start', exact: true }).click({ trial: true })
  const startableMs = performance.now() - startMs
  let now = await metrics()
  for (let before = now; ; before = now) {
    await page.waitForTimeout(QUIET_MS)
    now = await metrics()
    if (now('TaskDuration') - before('TaskDuration') < QUIET_MS / 10) break
  }
  await endProfile?.()
  return {
    'sent, kB': (wire.sentBytes - sentBefore) / 1_000,
    'scripts, ms': now('ScriptDuration'),
    'main thread, ms': now('TaskDuration'),
    'until Start, ms': startableMs,
  }
}

/**
 * Forwards connections to the lab, and counts the bytes that the lab sends: to pages, workers and
 * sockets alike.
 */
async function countingWire(port: number) {
  const wire = { port: 0, sentBytes: 0 }
  const door = createServer((visitor) => {
    const lab = connect(port, '127.0.0.1')
    lab.on('data', (data) => {
      wire.sentBytes += data.length
    })
    // A browser that closes ends its connections in any way it likes.
    pipeline(visitor, lab, visitor, () => {})
  })
  await new Promise<void>((listening) => door.listen(0, '127.0.0.1', listening))
  wire.port = (door.address() as AddressInfo).port
  return wire
}

function medians(openings: Opening[]): Opening {
  const names = Object.keys(openings[0]) as (keyof Opening)[]
  return Object.fromEntries(
    names.map((name) => [name, Math.round(medianOf(openings.map((opening) => opening[name])))]),
  ) as unknown as Opening
}
