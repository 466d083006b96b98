// Times runs from the click on the start page to the result, beside the duration that the page has
// announced. One tab is visible, and the others are hidden. Every run gets a fresh profile, so that
// no earlier one corrects the announcement. `--threads` also says where the CPU time goes (Linux).
//   npx tsx scripts/bench/durations.mts [--tabs 4] [--threads] [demo resnet20 vit ...]

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Page } from 'playwright'
import { sleep, sum } from '../../src/engine/index.ts'
import { beginTable, browserSeconds, machine, readFlags, serveLab } from '../support/harness.mts'
import { printThreadTimes, readThreadTimes } from './support/thread-times.mts'
import { openUserBrowser } from './support/user-browser.mts'

const RUNS = {
  demo: { model: 'ResNet20', length: 'Short', dataset: 'shapes10' },
  resnet20: { model: 'ResNet20', length: 'Short', dataset: 'cifar10' },
  vit: { model: 'ViT', length: 'Short', dataset: 'cifar10' },
  lora: { model: 'LoRA', length: 'Short', dataset: 'cifar10' },
  'resnet20-full': { model: 'ResNet20', length: 'Full', dataset: 'cifar10' },
  'resnet20-cifar100': { model: 'ResNet20', length: 'Short', dataset: 'cifar100' },
  'vit-cifar100': { model: 'ViT', length: 'Short', dataset: 'cifar100' },
}
type RunName = keyof typeof RUNS

/** How long a user looks at the announced duration before the click. */
const READING_MS = 3_000
const POLL_MS = 250
const TIMEOUT_MS = 600_000
const SECONDS_BY_UNIT: Record<string, number> = { seconds: 1, minutes: 60, hours: 3_600 }

const [{ tabs, threads }, givenNames] = readFlags({ tabs: 4, threads: false })
for (const name of givenNames)
  if (!(name in RUNS)) throw new Error(`run: got ${name}; allowed: ${Object.keys(RUNS).join(', ')}`)
const names = (givenNames.length > 0 ? givenNames : Object.keys(RUNS)) as RunName[]

const printRow = beginTable(
  'run',
  'announced, s',
  'real, s',
  'ratio',
  'CPU s',
  'first step, s',
  'last step to accuracy, s',
  'control MB',
  'accuracy',
  'hash',
)
for (const name of names) await measureRun(name)
console.log(machine())
process.exit()

async function measureRun(name: RunName): Promise<void> {
  const { model, length, dataset } = RUNS[name]
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-durations-'))
  const server = await serveLab(
    dataset !== 'shapes10' ? { offersBackbone: true } : { datasets: path.join(folder, 'datasets') },
  )
  const { browser, page, kill } = await openUserBrowser(
    server.url,
    tabs,
    path.join(folder, 'profile'),
  )
  try {
    page.setDefaultTimeout(TIMEOUT_MS)
    if (dataset === 'cifar100') await page.getByText('CIFAR-100', { exact: true }).click()
    await page.getByText(model, { exact: true }).click()
    const announcedSeconds = await chooseLength(page, length)
    await sleep(READING_MS)

    const threadTimesBefore = threads ? await readThreadTimes(browser) : null
    const cpuSecondsBefore = await browserSeconds(browser)
    const moments = await trainAndWatch(page)
    const cpuSeconds = (await browserSeconds(browser)) - cpuSecondsBefore
    const summary = await page.evaluate(() => window.lab.summary())
    if (summary?.status !== 'finished') throw new Error(`${name} has ended as ${summary?.status}`)
    if (summary.config.dataset !== dataset)
      throw new Error(`${name} needs its data set: node scripts/lab.mjs datasets ${dataset}`)
    const controlBytes = sum(summary.workers.map(({ sentBytes }) => sentBytes.control))
    printRow(
      name,
      announcedSeconds,
      moments.end.toFixed(0),
      (announcedSeconds / moments.end).toFixed(2),
      cpuSeconds.toFixed(0),
      moments.firstStep.toFixed(1),
      (moments.accuracy - moments.lastStep).toFixed(1),
      (controlBytes / 1e6).toFixed(1),
      String(summary.accuracy?.averaged),
      String(summary.parametersSha256).slice(0, 8),
    )
    if (threadTimesBefore) printThreadTimes(threadTimesBefore, await readThreadTimes(browser))
  } finally {
    await kill()
    await server.close()
    rmSync(folder, { recursive: true, maxRetries: 5 })
  }
}

/** Resolves with the announced seconds. */
async function chooseLength(page: Page, length: string): Promise<number> {
  const option = page.getByText(new RegExp(`^${length}: about `))
  await option.click()
  const [, count, unit] = /about (\d+) (\w+)/.exec(String(await option.textContent())) ?? []
  return Number(count) * SECONDS_BY_UNIT[unit]
}

/**
 * Clicks the button, and resolves with the seconds after which each moment was first seen. The page
 * watches itself, because a question from outside would cost it more time.
 */
function trainAndWatch(page: Page) {
  return page
    .getByRole('button', { name: /^Train/ })
    .evaluate(async (button: HTMLButtonElement, pollMs) => {
      const moments = { firstStep: 0, lastStep: 0, accuracy: 0, end: 0 }
      if (button.disabled) throw new Error('the start page refuses this run')
      const clickedAtMs = performance.now()
      button.click()
      let totalSteps: number | undefined
      while (!moments.end) {
        await new Promise((resolve) => setTimeout(resolve, pollMs))
        const seconds = (performance.now() - clickedAtMs) / 1_000
        const { run } = window.lab.state()
        if (!run?.step && run?.phase !== 'failed') continue
        moments.firstStep ||= seconds
        totalSteps ??= window.lab.summary()?.config.steps
        if (run.step === totalSteps) moments.lastStep ||= seconds
        if (run.phase !== 'running') moments.end = seconds
        const progressText = document.querySelector('.progress-text')?.textContent ?? ''
        if (moments.end || progressText.includes('%')) moments.accuracy ||= seconds
      }
      return moments
    }, POLL_MS)
}
