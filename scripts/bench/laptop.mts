// Trains the main job in an ordinary, visible Chromium, without the flags by which tests and
// scripts keep hidden tabs fast. It needs a display (on a server, `xvfb-run`), and CIFAR-10.
//   npx tsx scripts/bench/laptop.mts hidden [--turns 2] [--steps 60]   hidden tabs against windows
//   npx tsx scripts/bench/laptop.mts killed [--epochs 0.7]             kills the browser twice
//   npx tsx scripts/bench/laptop.mts checkpoints                       what a checkpoint costs

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { chromium, type Page } from 'playwright'
import { findChromium } from '../../setup/chromium.mjs'
import { waitForLinks } from '../../src/cli/tabs/pages.ts'
import {
  beginTable,
  browserSeconds,
  machine,
  readFlags,
  serveLab,
  until,
} from '../support/harness.mts'

const TABS = 4
const CHECKPOINT_INTERVAL_SECONDS = 30
const STORED_CHECKPOINTS = 20
const recipe = 'cifar10-resnet20'

const [{ turns, steps, epochs }, [name]] = readFlags({ turns: 2, steps: 60, epochs: 0.7 })
const measurements = { hidden: compareLayouts, killed: killTwice, checkpoints: timeCheckpoints }
if (!(name in measurements))
  throw new Error(`got ${name}; allowed: ${Object.keys(measurements).join(', ')}`)

const server = await serveLab()
const profile = mkdtempSync(path.join(tmpdir(), 'tabswarm-laptop-'))
try {
  await measurements[name as keyof typeof measurements]()
  console.log(machine())
} finally {
  await server.close()
  rmSync(profile, { recursive: true, maxRetries: 5 })
}
process.exit()

/** Starts Chromium with the same profile each time, and waits until its tabs are linked. */
async function openBrowser(layout: 'tabs' | 'windows') {
  const address = `${server.url}?simulated=false`
  const portFile = path.join(profile, 'DevToolsActivePort')
  rmSync(portFile, { force: true })
  const flags = [
    `--user-data-dir=${profile}`,
    '--remote-debugging-port=0',
    '--no-first-run',
    '--hide-crash-restore-bubble',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    '--disable-quic',
    '--disable-features=WebRtcHideLocalIpsWithMdns',
    ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
  ]
  const addresses = new Array<string>(layout === 'tabs' ? TABS : 1).fill(address)
  const child = spawn(String(findChromium()), [...flags, ...addresses], {
    stdio: 'ignore',
    detached: true,
  })
  const readPort = () => existsSync(portFile) && readFileSync(portFile, 'utf8').split('\n')[0]
  await until(() => Boolean(readPort()))
  // By default, Playwright makes every page count as visible.
  const browser = await chromium.connectOverCDP(`http://127.0.0.1:${readPort()}`, {
    noDefaults: true,
  })
  const [context] = browser.contexts()
  await until(() => context.pages().length === addresses.length)
  while (context.pages().length < TABS) {
    const [first] = context.pages()
    await waitForLinks(context.pages(), context.pages().length)
    const opened = context.waitForEvent('page')
    await first.getByRole('button', { name: 'Small window' }).click()
    await opened
  }
  const pages = context.pages()
  await waitForLinks(pages, TABS)
  const areHidden = await Promise.all(pages.map((page) => page.evaluate(() => document.hidden)))
  return {
    browser,
    page: pages[areHidden.indexOf(false)],
    hiddenCount: areHidden.filter(Boolean).length,
    /** Ends all of the browser's processes at once, as a power cut would. */
    async kill() {
      const exited = once(child, 'exit')
      process.kill(-Number(child.pid), 'SIGKILL')
      await exited
    },
  }
}

function start(page: Page, settings: object) {
  const config: object = { recipe, ...settings }
  return page.evaluate((own) => window.lab.start(own, { simulated: false }), config)
}

function readRun(page: Page) {
  return page.evaluate(() => window.lab.state().run)
}

async function waitForSummary(page: Page) {
  await until(async () => (await readRun(page))?.phase === 'finished', 1_000)
  return page.evaluate(() => window.lab.summary())
}

async function compareLayouts(): Promise<void> {
  const printRow = beginTable('turn', 'layout', 'hidden', 'images/s')
  for (let turn = 1; turn <= turns; turn++)
    for (const layout of ['tabs', 'windows'] as const) {
      const { page, hiddenCount, kill } = await openBrowser(layout)
      await start(page, { steps, testImages: 100, evaluateEvery: 0 })
      const summary = await waitForSummary(page).finally(kill)
      printRow(turn, layout, hiddenCount, Number(summary?.imagesPerSecond).toFixed(0))
    }
}

async function killTwice(): Promise<void> {
  const printRow = beginTable('run', 'seconds', 'accuracy', 'hash')
  for (const killedShares of [[], [0.35, 0.7]]) {
    let opened = await openBrowser('tabs')
    await start(opened.page, { epochs })
    const startedMs = performance.now()
    const killedSteps: number[] = []
    for (const share of killedShares) {
      await until(async () => {
        const summary = await opened.page.evaluate(() => window.lab.summary())
        return summary !== null && summary.steps >= share * summary.config.steps
      }, 1_000)
      killedSteps.push(Number((await readRun(opened.page))?.step))
      await opened.kill()
      opened = await openBrowser('tabs')
      await opened.page.getByRole('button', { name: 'Continue', exact: true }).click()
    }
    const summary = await waitForSummary(opened.page).finally(opened.kill)
    printRow(
      killedSteps.length > 0 ? `killed at steps ${killedSteps.join(' and ')}` : 'undisturbed',
      ((performance.now() - startedMs) / 1_000).toFixed(0),
      String(summary?.accuracy?.averaged),
      String(summary?.parametersSha256),
    )
  }
}

/**
 * Two runs differ by far more than checkpoints cost. So this stores a real checkpoint again and
 * again in a stopped browser, and counts the CPU time of all its processes.
 */
async function timeCheckpoints(): Promise<void> {
  const { browser, page, kill } = await openBrowser('tabs')
  await start(page, {})
  const storage = await page.evaluateHandle(() => ({
    states: [] as { algorithm: { vectors: Record<string, Float32Array> } }[],
    settle<Result>(request: IDBRequest<Result>) {
      return new Promise<Result>((resolve) =>
        request.addEventListener('success', () => resolve(request.result)),
      )
    },
  }))
  await until(
    () =>
      storage.evaluate(async (own, count) => {
        const databases = await indexedDB.databases()
        if (!databases.some(({ name }) => name === 'tabswarm-checkpoints')) return false
        const database = await own.settle(indexedDB.open('tabswarm-checkpoints'))
        own.states = await own.settle(database.transaction('states').objectStore('states').getAll())
        return own.states.length === count
      }, TABS),
    3_000,
  )
  await page.evaluate(() => window.lab.stop())
  await until(async () => (await readRun(page))?.phase === 'stopped', 3_000)
  const secondsBefore = await browserSeconds(browser)
  const bytes = await storage.evaluate(async ({ settle, states }, repetitions) => {
    const database = await settle(indexedDB.open('tabswarm-checkpoints'))
    for (let repetition = 0; repetition < repetitions; repetition++)
      for (const [worker, state] of states.entries()) {
        const transaction = database.transaction('states', 'readwrite', { durability: 'strict' })
        transaction.objectStore('states').put(structuredClone(state), ['measured', 0, worker])
        await new Promise((resolve) => transaction.addEventListener('complete', resolve))
      }
    const vectors = states.flatMap(({ algorithm }) => Object.values(algorithm.vectors))
    return vectors.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }, STORED_CHECKPOINTS)
  const seconds = ((await browserSeconds(browser)) - secondsBefore) / STORED_CHECKPOINTS
  const cores = await page.evaluate(() => navigator.hardwareConcurrency)
  await kill()
  const share = seconds / (CHECKPOINT_INTERVAL_SECONDS * cores)
  beginTable('MB in a checkpoint', 'CPU seconds', 'share of all cores')(
    (bytes / 1e6).toFixed(0),
    seconds.toFixed(2),
    `${(100 * share).toFixed(1)} %`,
  )
}
