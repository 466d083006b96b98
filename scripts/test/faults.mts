// Does to real tabs in a run what happens to them in a classroom, and tells whether the run lives
// on:
//   npm run faults -- [--tries 20] [--limit 120] [--links direct] [FAULT ...]
import { setTimeout as sleep } from 'node:timers/promises'
import { type Fault, faults, Swarm } from '../../e2e/faults.ts'
import type { Tab } from '../../e2e/lab-fixture.ts'
import { setUp } from '../../setup/index.mjs'
import { launchChromium } from '../../src/cli/system/chromium.ts'
import { computeMedian, parseRunConfig } from '../../src/engine/index.ts'
import { beginTable, readFlags } from '../support/harness.mts'
import { missingFor } from './two-networks.mts'

/** `limit`: seconds to recover in */
const [flags, positionals] = readFlags({ tries: 20, limit: 120, links: 'webrtc' })
const { links } = parseRunConfig({ links: flags.links })
const [tries, limitMs] = [flags.tries, flags.limit * 1_000]
const asked = faults.filter(
  ({ name }) => positionals.length === 0 || positionals.some((part) => name.includes(part)),
)
if (asked.length === 0)
  throw new Error(
    `expected parts of these: ${faults.map(({ name }) => name).join(', ')}; got ${positionals.join(' ')}`,
  )
const missing = missingFor('ip')
const chosen = asked.filter(({ apart }) => apart !== 'network' || missing.length === 0)
for (const { name } of asked)
  if (!chosen.some((fault) => fault.name === name))
    console.error(`Left out: ${name}. It needs ${missing.join('; ')}.`)

await setUp({ chromium: true, build: true, stream: process.stderr })
/** After a longer recovery, the logs of all tabs say what took so long. */
const SLOW_SECONDS = 15
const rows: (string | number)[][] = []
let survivedAll = true
for (const fault of chosen) {
  const outcomes: (number | null)[] = []
  while (outcomes.length < tries) await suffer(fault, outcomes)
  const seconds = outcomes.filter((outcome) => outcome !== null).sort((a, b) => a - b)
  survivedAll &&= seconds.length === tries
  const [median, longest] = [computeMedian(seconds), seconds.at(-1)].map(
    (value) => value?.toFixed(1) ?? '',
  )
  rows.push([fault.name, tries, seconds.length, median, longest])
}
const printRow = beginTable('fault', 'tries', 'survived', 'seconds to recover, median', 'longest')
for (const row of rows) printRow(...row)
process.exit(survivedAll ? 0 : 1)

/**
 * One run after the other, in the same tabs, until a try fails or all are done. Adds the seconds
 * that each took; null: it did not survive.
 */
async function suffer(fault: Fault, outcomes: (number | null)[]): Promise<void> {
  const browser = await launchChromium({ softwareGpu: true })
  const swarm = new Swarm(await browser.newContext(), limitMs, {
    ...fault,
    config: { ...fault.config, links },
  })
  try {
    while (outcomes.length < tries) {
      if (swarm.tabs.length > 0) await sleep(fault.restMs ?? 0)
      // Until the opposite is known.
      outcomes.push(null)
      await swarm.begin()
      await fault.strike(swarm)
      const startMs = performance.now()
      await swarm.goOn(fault.steps)
      const seconds = (performance.now() - startMs) / 1_000
      outcomes[outcomes.length - 1] = seconds
      console.error(
        `${fault.name}: ${outcomes.length} of ${tries} survived after ${seconds.toFixed(1)} s`,
      )
      if (seconds > SLOW_SECONDS)
        for (const tab of swarm.tabs) console.error(await lastWordsOf(tab))
    }
    await swarm.finish()
  } catch (error) {
    outcomes[outcomes.length - 1] = null
    console.error(`${fault.name}: try ${outcomes.length} of ${tries} failed.`, error)
    for (const tab of swarm.tabs) console.error(await lastWordsOf(tab))
  } finally {
    await swarm.end()
    await browser.close()
  }
}

/** Where a tab was when the run did not go on, and its log, newest first. */
async function lastWordsOf(tab: Tab): Promise<string> {
  try {
    const { run, room } = await tab.state()
    // Hidden pages draw nothing.
    await tab.page.evaluate(() => {
      Object.defineProperty(document, 'hidden', { value: false, configurable: true })
      document.dispatchEvent(new Event('visibilitychange'))
    })
    await tab.page.getByRole('button', { name: 'Log', exact: true }).click()
    const log = await tab.page.locator('.log li').allTextContents()
    const where = JSON.stringify({
      ...run,
      backends: undefined,
      tabs: room.members.map(({ name }) => name),
    })
    return [where, ...log, ...tab.problems].join('\n')
  } catch (error) {
    return String(error)
  }
}
