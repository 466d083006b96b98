import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Page } from 'playwright'
import {
  beginTable,
  browserSeconds,
  machine,
  readFlags,
  serveLab,
  until,
} from '../support/harness.mts'
import { openUserBrowser } from './support/user-browser.mts'

const TABS = 4
const CHECKPOINT_INTERVAL_SECONDS = 30
const STORED_CHECKPOINTS = 20
const recipe = 'cifar10-resnet20'

const [{ epochs }, [name]] = readFlags({ epochs: 0.7 })
const measurements = { killed: killTwice, checkpoints: timeCheckpoints }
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
function openBrowser() {
  return openUserBrowser(`${server.url}?simulated=false`, TABS, profile)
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

async function killTwice(): Promise<void> {
  const printRow = beginTable('run', 'seconds', 'accuracy', 'hash')
  for (const killedShares of [[], [0.35, 0.7]]) {
    let opened = await openBrowser()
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
      opened = await openBrowser()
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
  const { browser, page, kill } = await openBrowser()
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
        if (!databases.some(({ name }) => name === 'tabswarm')) return false
        const database = await own.settle(indexedDB.open('tabswarm'))
        own.states = await own.settle(
          database.transaction('checkpointParts').objectStore('checkpointParts').getAll(),
        )
        return own.states.length === count
      }, TABS),
    3_000,
  )
  await page.evaluate(() => window.lab.stop())
  await until(async () => (await readRun(page))?.phase === 'stopped', 3_000)
  const secondsBefore = await browserSeconds(browser)
  const bytes = await storage.evaluate(async ({ settle, states }, repetitions) => {
    const database = await settle(indexedDB.open('tabswarm'))
    for (let repetition = 0; repetition < repetitions; repetition++)
      for (const [worker, state] of states.entries()) {
        const transaction = database.transaction('checkpointParts', 'readwrite', {
          durability: 'strict',
        })
        transaction
          .objectStore('checkpointParts')
          .put(structuredClone(state), ['measured', 0, worker])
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
