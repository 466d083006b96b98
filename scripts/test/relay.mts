// Starts two real browsers in networks that cannot reach each other. Both must say so. After the
// lab is started again with --relay, they must train together, first over UDP, and then over TCP
// while UDP is blocked.
//   npx tsx scripts/test/relay.mts
// This needs Linux, root and coturn. Screenshots of the dashboard are in test-results/relay.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { chromium } from 'playwright'
import { root, simulate } from '../../e2e/command-line.ts'
import { expect, quickRun, Tab } from '../../e2e/lab-fixture.ts'
import { chromiumFlags } from '../../setup/chromium.mjs'
import { runScript, SetupError, setUp } from '../../setup/index.mjs'
import type { RunConfigInput } from '../../src/engine/index.ts'
import { checkNeeds, openTwoNetworks } from './two-networks.mts'

const PORT = 5173
const RELAY_PORT = 3478
const pictures = path.join(root, 'test-results/relay')
const config: RunConfigInput = { ...quickRun, workers: 2, backend: 'simd' }

await runScript(async () => {
  checkNeeds('ip', 'nft', 'turnserver')
  const { chromium: executable } = await setUp({ chromium: true, build: true })
  const { sides, between, blockUdp } = openTwoNetworks(String(executable))
  const { parametersSha256: expected } = await simulate(
    config,
    '--algorithm d-sum --local-steps 1',
    pictures,
  )
  const lab = await startLab(between, '--lan')
  const browsers = await Promise.all(
    sides.map(({ chromium: executablePath }) =>
      chromium.launch({ executablePath, args: chromiumFlags }),
    ),
  )
  const tabs: Tab[] = []
  for (const [index, browser] of browsers.entries()) {
    const context = await browser.newContext({
      ignoreHTTPSErrors: true,
      viewport: { width: 1280, height: 900 },
    })
    const tab = new Tab(await context.newPage())
    tabs.push(tab)
    await tab.page.goto(`https://${sides[index].labAddress}:${PORT}/?simulated=false`)
    if (index === 0) await expect.poll(() => tab.memberCount(), { timeout: 60_000 }).toBe(1)
  }
  await showReason(tabs[1], 'The networks keep these devices apart.')
  await showReason(tabs[0], 'Somebody who wants to join')
  say('without a relay, both sides are told why they cannot meet')

  await end(lab)
  const relayed = await startLab(between, '--relay')
  await train(tabs, 'udp', expected)

  const stranger = new Tab(await tabs[0].page.context().newPage())
  await stranger.page.goto(
    `${tabs[0].page.url().replace(/[?#].*/, '')}?ice=turn:somebody:wrong@${sides[0].labAddress}:${RELAY_PORT}`,
  )
  await showReason(stranger, 'The relay does not accept this tab’s password.')
  await stranger.page.close()
  say('a wrong password is named')

  blockUdp()
  for (const { page } of tabs) await page.reload()
  await train(tabs, 'tcp', expected)
  await end(relayed)
})
// Processes that still run in the two networks end with them.
process.exit()

/** Starts the lab, and waits until it can be opened. */
async function startLab([program, ...args]: string[], flag: string): Promise<ChildProcess> {
  const lab = spawn(
    program,
    [
      ...args,
      process.execPath,
      'scripts/lab.mjs',
      'serve',
      flag,
      '--port',
      String(PORT),
      '--no-open',
      '--no-backbone',
    ],
    {
      cwd: root,
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  await new Promise<void>((resolve, reject) => {
    lab.stdout.on('data', (text) => String(text).includes('Tabswarm is at') && resolve())
    lab.once('exit', (code) => reject(new SetupError(`The lab ended with ${code}.`)))
  })
  return lab
}

async function end(lab: ChildProcess): Promise<void> {
  lab.kill('SIGINT')
  await once(lab, 'exit')
}

/** Opens “Why can’t we connect?”, and waits until it shows this text. */
async function showReason({ page }: Tab, text: string): Promise<void> {
  for (const details of await page.getByRole('button', { name: 'Details', expanded: false }).all())
    await details.click()
  await page
    .getByRole('button', { name: /^Why can’t we connect|^Connections$/ })
    .first()
    .click()
  await expect(page.getByRole('dialog').getByText(text).first()).toBeVisible({ timeout: 120_000 })
  await page.screenshot({ path: path.join(pictures, `${text.replace(/\W+/g, '-')}.png`) })
  await page.keyboard.press('Escape')
}

async function train(tabs: Tab[], protocol: string, expected: string | null): Promise<void> {
  for (const tab of tabs)
    await expect.poll(() => tab.memberCount(), { timeout: 120_000 }).toBe(tabs.length)
  await tabs[0].start(config)
  for (const tab of tabs) await tab.waitForPhase('finished')
  for (const tab of tabs) {
    expect((await tab.summary())?.parametersSha256).toBe(expected)
    const [{ measured }] = await tab.links()
    expect(measured?.way).toMatchObject({ local: 'relay', remote: 'relay', protocol })
    await expect(tab.page.getByRole('button', { name: 'via relay' })).toBeVisible()
  }
  await showReason(tabs[0], 'Connected through a relay.')
  say(
    `they trained through a relay over ${protocol.toUpperCase()}: ${expected?.slice(0, 12)}…, as simulated`,
  )
}

function say(what: string): void {
  console.log(`ok, after ${Math.round(performance.now() / 1_000)} s: ${what}`)
}
