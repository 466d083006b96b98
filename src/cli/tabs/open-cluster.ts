/*
 * Implements `import … from 'tabswarm/playwright'`. It checks a program's arguments, and wraps a
 * TabCluster, a group of browser tabs that train together, in the same style of API as the library.
 */

import type { Browser } from 'playwright'
import { setUp } from '../../../setup/index.mjs'
import {
  getDataTraits,
  MAX_WORKERS,
  type MetricEvent,
  type RunConfig,
  type SettingValues,
  usesBackbone,
} from '../../engine/index.ts'
import {
  copySettings,
  planWithSettings,
  printWarnings,
  resolveWithNotes,
} from '../../library/api/settings.ts'
import {
  checkEvaluationOptions,
  createArgumentError,
  createRunHandle,
  EvaluationReporter,
  parseLabUrl,
  raceWithAbort,
} from '../../library/index.ts'
import type * as publicApi from '../../library/playwright.d.ts'
import type { EvaluationOptions, RunEvent, Settings } from '../../library/tabswarm.d.ts'
import { ensureBackbone } from '../datasets/backbone.ts'
import { type DatasetProgress, ensureDataset } from '../datasets/prepare-dataset.ts'
import { loadModel } from '../library.ts'
import { type RunRecorder, recordInFolder } from '../runs/results.ts'
import { getChromiumLaunchOptions, launchChromium } from '../system/chromium.ts'
import { isPackage } from '../system/paths.ts'
import { TabsError } from './pages.ts'
import { recordEnd } from './run-in-tabs.ts'
import { TabCluster } from './tab-cluster.ts'

const DEFAULT_TABS = 4

export { ConfigError } from '../../engine/index.ts'

export const launchOptions: typeof publicApi.launchOptions = (choice = {}) => {
  checkOptions(choice, ['headed', 'softwareGpu'])
  for (const [name, value] of Object.entries(choice))
    if (value !== undefined && typeof value !== 'boolean')
      throw createArgumentError(name, value, 'true, false')
  return getChromiumLaunchOptions(choice)
}

export const launch: typeof publicApi.launch = async (choice) =>
  launchChromium(choice, { options: launchOptions(choice) })

export const openCluster: typeof publicApi.openCluster = async (browser, options = {}) => {
  checkBrowser(browser)
  checkOptions(options, ['tabs', 'lab', 'drawnTabs', 'signal'])
  const { tabs: tabCount = DEFAULT_TABS, drawnTabs = 1, signal } = options
  checkCount('tabs', tabCount, MAX_WORKERS)
  checkCount('drawnTabs', drawnTabs, tabCount)
  const labUrl = options.lab === undefined ? undefined : parseLabUrl(options.lab)
  signal?.throwIfAborted()
  if (!labUrl && !isPackage) await setUp({ build: true, stream: process.stderr })
  const cluster = await TabCluster.open(browser, {
    count: tabCount,
    drawnCount: drawnTabs,
    lab: labUrl,
    offersBackbone: true,
    signal,
  })
  const closeController = new AbortController()
  const close = () => {
    closeController.abort(new TabsError('the cluster has been closed'))
    return cluster.close()
  }
  /**
   * Settles when all earlier runs have ended. A run whose event loop the caller has left with
   * `break` still takes a moment to stop.
   */
  let allRunsEnded: Promise<unknown> = Promise.resolve()

  async function train(
    settings: Settings | undefined,
    options: EvaluationOptions,
    emit: (event: RunEvent) => void,
    signal: AbortSignal,
  ): Promise<publicApi.ClusterResult> {
    cluster.checkOpen()
    const {
      config,
      notes,
      saved: savedWorkers,
    } = await planWithSettings(settings, (choices, options) =>
      resolveWithNotes(setWorkersToTabs(choices, cluster.pages.length), options),
    )
    printWarnings(notes)
    // A lab that is already running prepares its own data sets.
    if (!labUrl) await prepareData(config, emit, AbortSignal.any([signal, closeController.signal]))
    let recorder: RunRecorder | undefined
    const evaluations = new EvaluationReporter(config, options, (event) => {
      recorder?.onEvent(event)
      emit(event)
    })
    const onEvent = (event: MetricEvent) => evaluations.add(event)
    const trainInTabs = () =>
      cluster
        .train(config, { signal, ...recorder, onEvent, evaluations }, savedWorkers)
        .catch((error) => {
          throw evaluations.hookError ?? error
        })
    let outcome!: Awaited<ReturnType<typeof trainInTabs>>
    let folder: string | undefined
    if (options.out === undefined) outcome = await trainInTabs()
    else
      folder = await recordInFolder({ root: options.out, notes, signal }, async (newRecorder) => {
        recorder = newRecorder
        outcome = await trainInTabs()
        return recordEnd(cluster, outcome, recorder, (note) => printWarnings([note]))
      })
    signal.throwIfAborted()
    return {
      summary: { ...outcome.summary, notes },
      model: outcome.model && loadModel(outcome.model),
      rows: evaluations.rows,
      ...(folder && { folder }),
    }
  }

  return {
    url: cluster.url,
    get pages() {
      return cluster.pages
    },
    train(givenSettings, givenOptions = {}) {
      checkOptions(givenOptions, ['signal', 'out', 'onEvaluation', 'onRow'])
      checkEvaluationOptions(givenOptions)
      const settings = copySettings(givenSettings)
      const options = { ...givenOptions }
      return createRunHandle((emit, signal) => {
        const previousRunsEnded = allRunsEnded
        const result = raceWithAbort(previousRunsEnded, signal).then(() =>
          train(settings, options, emit, signal),
        )
        allRunsEnded = Promise.allSettled([previousRunsEnded, result])
        return result
      }, options.signal)
    },
    screenshot: (options) => cluster.screenshot(options),
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** @throws ConfigError */
function setWorkersToTabs(choices: SettingValues, tabCount: number): SettingValues {
  if (choices.workers !== undefined && choices.workers !== tabCount)
    throw createArgumentError('workers', choices.workers, `${tabCount}, one for each tab`)
  if (!getDataTraits(choices).isLoadable)
    throw createArgumentError(
      'dataset',
      choices.dataset,
      'a built-in or published data set, such as shapes10 or cifar10',
    )
  return { ...choices, workers: tabCount }
}

async function prepareData(
  { dataset, startFrom, model }: RunConfig,
  emit: (event: RunEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  const onProgress = ({ stage, fraction }: DatasetProgress) =>
    emit({ type: 'preparing', stage, fraction })
  // The data set `shapes10` is built in, and needs no preparation.
  if (dataset !== 'shapes10') await ensureDataset(dataset, { onProgress, signal })
  if (usesBackbone({ startFrom, model })) await ensureBackbone({ onProgress, signal })
}

function checkBrowser(browser: Browser): void {
  const allowedText = 'an open browser of Playwright, as from await launch()'
  if (typeof browser?.newContext !== 'function')
    throw createArgumentError(
      'browser',
      browser instanceof Promise ? 'a promise' : browser,
      allowedText,
    )
  if (!browser.isConnected()) throw createArgumentError('browser', 'a closed browser', allowedText)
}

function checkOptions(options: object, allowedNames: string[]): void {
  const allowedText = `an object with ${allowedNames.join(', ')}`
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw createArgumentError('options', options, allowedText)
  for (const [name, value] of Object.entries(options)) {
    if (!allowedNames.includes(name))
      throw createArgumentError('options', name, allowedNames.join(', '))
    if (name === 'signal' && value !== undefined && !(value instanceof AbortSignal))
      throw createArgumentError(name, value, 'an AbortSignal')
  }
}

function checkCount(field: string, value: number, max: number): void {
  if (!Number.isInteger(value) || value < 1 || value > max)
    throw createArgumentError(field, value, `whole numbers from 1 to ${max}`)
}
