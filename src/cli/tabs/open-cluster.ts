/*
 * `import … from 'tabswarm/playwright'`: checks what a program passes, and gives it a TabCluster in
 * the manner of the library.
 */

import type { Browser } from 'playwright'
import { setUp } from '../../../setup/index.mjs'
import {
  MAX_WORKERS,
  type RunConfig,
  type SettingValues,
  userDataOf,
  usesBackbone,
} from '../../engine/index.ts'
import { planWithSettings, printWarnings, resolveWithNotes } from '../../library/api/settings.ts'
import {
  createArgumentError,
  createRunHandle,
  parseLabUrl,
  raceWithAbort,
} from '../../library/index.ts'
import type * as promised from '../../library/playwright.d.ts'
import type { RunEvent, Settings } from '../../library/tabswarm.d.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { type DatasetProgress, ensureDataset } from '../datasets/prepare-dataset.ts'
import { loadModel } from '../library.ts'
import { launchChromium, launchOptionsFor } from '../system/chromium.ts'
import { isPackage } from '../system/paths.ts'
import { TabsError } from './pages.ts'
import { TabCluster } from './tab-cluster.ts'

const DEFAULT_TABS = 4

export { ConfigError } from '../../engine/index.ts'

export const launchOptions: typeof promised.launchOptions = (choice = {}) => {
  checkOptions(choice, ['headed', 'softwareGpu'])
  for (const [name, value] of Object.entries(choice))
    if (value !== undefined && typeof value !== 'boolean')
      throw createArgumentError(name, value, 'true, false')
  return launchOptionsFor(choice)
}

export const launch: typeof promised.launch = async (choice) =>
  launchChromium(choice, { options: launchOptions(choice) })

export const openCluster: typeof promised.openCluster = async (browser, options = {}) => {
  checkBrowser(browser)
  checkOptions(options, ['tabs', 'lab', 'drawnTabs', 'signal'])
  const { tabs = DEFAULT_TABS, drawnTabs = 1, signal } = options
  checkCount('tabs', tabs, MAX_WORKERS)
  checkCount('drawnTabs', drawnTabs, tabs)
  const lab = options.lab === undefined ? undefined : parseLabUrl(options.lab)
  signal?.throwIfAborted()
  if (!lab && !isPackage) await setUp({ build: true, stream: process.stderr })
  const cluster = await TabCluster.open(browser, {
    count: tabs,
    drawn: drawnTabs,
    lab,
    photos: true,
    signal,
  })
  const closed = new AbortController()
  const close = () => {
    closed.abort(new TabsError('the cluster has been closed'))
    return cluster.close()
  }
  /**
   * Settles when the tabs are free again. A run whose loop was left still takes a moment to stop.
   */
  let free: Promise<unknown> = Promise.resolve()

  async function train(
    settings: Settings | undefined,
    tell: (event: RunEvent) => void,
    signal: AbortSignal,
  ): Promise<promised.ClusterResult> {
    cluster.checkOpen()
    const { config, notes, saved } = await planWithSettings(settings, (given, options) =>
      resolveWithNotes(forTabs(given, cluster.pages.length), options),
    )
    printWarnings(notes)
    // A lab that is running already has its own data sets.
    if (!lab) await prepareData(config, tell, AbortSignal.any([signal, closed.signal]))
    const { summary, model } = await cluster.train(config, { onEvent: tell, signal }, saved)
    signal.throwIfAborted()
    return { summary: { ...summary, notes }, model: model && loadModel(model) }
  }

  return {
    url: cluster.url,
    get pages() {
      return cluster.pages
    },
    train(settings, options = {}) {
      checkOptions(options, ['signal'])
      return createRunHandle((tell, signal) => {
        const before = free
        const result = raceWithAbort(before, signal).then(() => train(settings, tell, signal))
        free = Promise.allSettled([before, result])
        return result
      }, options.signal)
    },
    screenshot: (options) => cluster.screenshot(options),
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** @throws ConfigError */
function forTabs(given: SettingValues, tabs: number): SettingValues {
  if (given.workers !== undefined && given.workers !== tabs)
    throw createArgumentError('workers', given.workers, `${tabs}, one for each tab`)
  if (userDataOf(given))
    throw createArgumentError(
      'dataset',
      given.dataset,
      'a built-in or published data set, such as shapes10 or cifar10',
    )
  return { ...given, workers: tabs }
}

async function prepareData(
  { dataset, startFrom, model }: RunConfig,
  tell: (event: RunEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  const onProgress = ({ stage, fraction }: DatasetProgress) =>
    tell({ type: 'preparing', stage, fraction })
  if (dataset !== 'shapes10') await ensureDataset(dataset, { onProgress, signal })
  if (usesBackbone({ startFrom, model })) await ensureBackbone({ onProgress, signal })
}

function checkBrowser(browser: Browser): void {
  const allowed = 'an open browser of Playwright, as from await launch()'
  if (typeof browser?.newContext !== 'function')
    throw createArgumentError(
      'browser',
      browser instanceof Promise ? 'a promise' : browser,
      allowed,
    )
  if (!browser.isConnected()) throw createArgumentError('browser', 'a closed browser', allowed)
}

function checkOptions(options: object, names: string[]): void {
  const allowed = `an object with ${names.join(', ')}`
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw createArgumentError('options', options, allowed)
  for (const [name, value] of Object.entries(options)) {
    if (!names.includes(name)) throw createArgumentError('options', name, names.join(', '))
    if (name === 'signal' && value !== undefined && !(value instanceof AbortSignal))
      throw createArgumentError(name, value, 'an AbortSignal')
  }
}

function checkCount(field: string, value: number, max: number): void {
  if (!Number.isInteger(value) || value < 1 || value > max)
    throw createArgumentError(field, value, `whole numbers from 1 to ${max}`)
}
