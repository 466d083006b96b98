import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { trainedIn, type WorkerEvent } from '../cluster/index.ts'
import {
  agreeHere,
  ConfigError,
  dealPictures,
  fitTables,
  isOwnData,
  type LabeledImages,
  MIN_SECURE_AGGREGATION_WORKERS,
  outlineOf,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
} from '../engine/index.ts'
import { classesAmong, imagesFor, type OwnData, type OwnPictures, type OwnRows, ownData, wrong } from './data.ts'
import type { Environment, StartedWorker } from './environment.ts'
import { modelFrom } from './model.ts'
import { labAddress } from './room-link.ts'
import { runOf, unlessAborted } from './run.ts'
import { forPictures, forTables, warnAbout, withSettings } from './settings.ts'
import type { Data, Run, Settings } from './tabswarm.d.ts'

interface Options {
  data?: Data | readonly Data[]
  lab?: string | URL
  signal?: AbortSignal
}

/** Trains simulated workers in a training worker that ends with the run. */
export function simulateIn(environment: Environment, settings?: Settings, { data, lab, signal }: Options = {}): Run {
  return runOf(async (tell, signal) => {
    const { config, ownPictures } = await withSettings(settings, (given) => planned(given, data))
    if (lab !== undefined && !environment.lab) throw wrong('lab', lab, 'none outside of a page; Node downloads its own data sets')
    const source = lab === undefined ? environment.lab : labAddress(lab)
    const datasetsUrl = source ? new URL('datasets/', source).href : ''
    const notes = warnAbout(config, settings)
    let worker: StartedWorker | undefined
    const averaged = new Promise<Float32Array>((resolve, reject) => {
      let [weights, finished]: [Float32Array, number] = [new Float32Array(), 0]
      const take = (event: WorkerEvent) => {
        if (event.type === 'progress') tell({ type: 'preparing', stage: event.stage, fraction: event.fraction })
        else if (event.type === 'ready') worker?.post({ type: 'go' })
        else if (event.type === 'failed') reject(new Error(event.message))
        else if (event.type === 'insight' && event.insight.type === 'models') weights = event.insight.averaged
        else if (event.type === 'metrics') {
          event.events.forEach(tell)
          finished += event.events.filter(({ type }) => type === 'finished').length
          if (finished === config.workers) resolve(weights)
        }
      }
      worker = environment.startWorker(take, (message) => reject(new Error(message)), datasetsUrl)
      worker.post({ type: 'cores', most: environment.cores })
      worker.post({ type: 'simulate', run: bytesToHex(randomBytes(16)), config, datasetsUrl, ownPictures })
    })
    try {
      return { ...modelFrom(trainedIn(config, await unlessAborted(averaged, signal)), environment), notes }
    } finally {
      worker?.close()
    }
  }, signal)
}

const isList = (data: Data | readonly Data[]): data is readonly Data[] => Array.isArray(data)

/** Returns the settings, and what each worker learns from if the data is the program's own. */
function planned(given: RunConfigInput, data: Options['data']): { config: RunConfig; ownPictures?: LabeledImages[] } {
  if (data === undefined) {
    if (isOwnData(given.dataset)) throw wrong('dataset', given.dataset, 'a data set; your own goes into `data`')
    return { config: parseRunConfig(given) }
  }
  const all = isList(data) ? data.map((one, i) => ownData(one, `data[${i}]`)) : [ownData(data, 'data')]
  if (all.length === 0 || all.some((one) => 'table' in one !== 'table' in all[0]))
    throw wrong('data', `${all.length} parts`, 'at least one part, and either images or rows in all')
  if (isList(data) && (given.workers ?? all.length) !== all.length)
    throw wrong('workers', given.workers, `${all.length}, one for each part of the data`)
  const { workers } = parseRunConfig({ workers: isList(data) ? all.length : given.workers })
  const config =
    'table' in all[0] ? withTables(given, all as OwnRows[], workers, isList(data)) : withPictures(given, all as OwnPictures[], workers)
  const images = all.map((one: OwnData) => imagesFor(one, config) as LabeledImages)
  return { config, ownPictures: isList(data) ? images : dealPictures(images[0], config) }
}

function withPictures(given: RunConfigInput, all: readonly OwnPictures[], workers: number): RunConfig {
  const labels = all.flatMap(({ labels }) => labels)
  return forPictures(given, classesAmong(labels), labels.length, workers)
}

function withTables(given: RunConfigInput, all: readonly OwnRows[], workers: number, areOwned: boolean): RunConfig {
  const tables = all.map(({ table }) => table)
  const { wanted, problem, outside, leftOut } = fitTables(
    tables.map((table) => ({ name: table.name, outline: outlineOf(table) })),
    all[0].choice,
  )
  // A page says what it leaves out. A program has nobody to tell, so it gets an error.
  const misfit = leftOut.find(({ why }) => why === 'lacking' || why === 'differs')
  const message = (wanted ? outside[0] : problem) ?? (misfit && `“${misfit.name}” ${misfit.reason}.`)
  if (message) throw new ConfigError([{ field: 'data', message }])
  const dealt = areOwned ? given : { partition: 'dirichlet' as const, ...given }
  return forTables(
    dealt,
    agreeHere(tables, all[0].choice).layout,
    workers,
    workers >= MIN_SECURE_AGGREGATION_WORKERS && globalThis.crypto.subtle !== undefined,
  )
}
