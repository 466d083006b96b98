import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { modelOfRun, RunningSummary, type WorkerEvent } from '../../cluster/index.ts'
import {
  ConfigError,
  PASSAGE_BYTES,
  type ResolveOptions,
  type RunConfig,
  type SettingValues,
  sum,
  userDataOf,
  usesLegacyPipeline,
} from '../../engine/index.ts'
import {
  classesAmong,
  examplesFor,
  knownAmong,
  type OwnData,
  ownData,
} from '../../extras/own-data/library/data.ts'
import { controls } from '../../extras/own-data/library/rows.ts'
import { prepare, type Source } from '../../extras/own-data/pipeline/prepare.ts'
import { imageFor } from '../../extras/own-data/pipeline/scale.ts'
import { type Sampler, sampleOf } from '../../extras/own-data/pipeline/statistics.ts'
import { tableSource } from '../../extras/own-data/pipeline/table-source.ts'
import { fitTables } from '../../extras/own-data/tables/fit.ts'
import { outlineOf } from '../../extras/own-data/tables/outline.ts'
import { createArgumentError } from '../argument-error.ts'
import { labAddress } from '../room-link.ts'
import { runOf, unlessAborted } from '../run.ts'
import type { Data, Run, Settings, TextData } from '../tabswarm.d.ts'
import type { Environment, StartedWorker } from './environment.ts'
import { modelFrom, outcomeOf } from './model.ts'
import { warnAbout, withNotes, withSettings } from './settings.ts'

interface Options {
  data?: Data | TextData | readonly (Data | TextData)[]
  lab?: string | URL
  signal?: AbortSignal
}

/** Trains simulated workers in a training worker that ends with the run. */
export function simulateIn(
  environment: Environment,
  settings?: Settings,
  { data, lab, signal }: Options = {},
): Run {
  return runOf(async (tell, signal) => {
    const {
      config,
      shards: brought,
      notes,
      given,
      provenance,
      saved,
    } = await withSettings(settings, (given, options) =>
      planned(given, data, { ...options, isSimulated: true }),
    )
    if (lab !== undefined && !environment.lab)
      throw createArgumentError(
        'lab',
        lab,
        'none outside of a page; Node downloads its own data sets',
      )
    const source = lab === undefined ? environment.lab : labAddress(lab)
    const datasetsUrl = source ? new URL('datasets/', source).href : ''
    warnAbout(notes)
    const backends = Array.from({ length: config.workers }, () => null)
    const running = new RunningSummary({ run: '', simulated: true, config, backends })
    let worker: StartedWorker | undefined
    const averaged = new Promise<Float32Array>((resolve, reject) => {
      let [weights, finished]: [Float32Array, number] = [new Float32Array(), 0]
      const take = (event: WorkerEvent) => {
        if (event.type === 'progress')
          tell({ type: 'preparing', stage: event.stage, fraction: event.fraction })
        else if (event.type === 'ready') worker?.post({ type: 'go' })
        else if (event.type === 'failed') reject(new Error(event.message))
        else if (
          event.type === 'insight' &&
          event.insight.type === 'models' &&
          event.insight.rank === 0
        )
          weights = event.insight.averaged
        else if (event.type === 'metrics') {
          event.events.forEach(tell)
          for (const one of event.events) running.add(one)
          finished += event.events.filter(({ type }) => type === 'finished').length
          if (finished === config.workers) resolve(weights)
        }
      }
      worker = environment.startWorker(take, (message) => reject(new Error(message)), datasetsUrl)
      worker.post({ type: 'cores', most: environment.cores })
      worker.post({
        type: 'simulate',
        run: bytesToHex(randomBytes(16)),
        config,
        datasetsUrl,
        brought,
        saved,
      })
    })
    try {
      const weights = await unlessAborted(averaged, signal)
      const { privacy, disagreement, warnings = [] } = running.now('finished')
      warnAbout(warnings)
      const trained = { ...modelOfRun(config, weights, privacy, provenance), given }
      return {
        ...modelFrom(trained, environment),
        ...outcomeOf(
          config,
          running.events().findLast((one) => one.type === 'evaluation'),
          [...notes, ...warnings],
          disagreement,
        ),
      }
    } finally {
      worker?.close()
    }
  }, signal)
}

/** Returns the settings, and what each worker learns from if the data is the program's own. */
async function planned(given: SettingValues, data: Options['data'], options: ResolveOptions) {
  if (data === undefined) {
    if (userDataOf(given))
      throw createArgumentError('dataset', given.dataset, 'a data set; your own goes into `data`')
    return {
      ...withNotes(given, options),
      shards: undefined,
      given: undefined,
      provenance: undefined,
    }
  }
  if (given.dataset !== undefined)
    throw createArgumentError('dataset', given.dataset, 'none beside data of your own')
  const areOwned = Array.isArray(data)
  const fieldOf = (i: number) => (areOwned ? `data[${i}]` : 'data')
  const all = [data]
    .flat()
    .map((one, i) => ownData(one, fieldOf(i), usesLegacyPipeline(given, options.version)))
  if (new Set(all.map(({ modality }) => modality)).size !== 1)
    throw createArgumentError(
      'data',
      `${all.length} parts`,
      'at least one part, and either images, rows or text in all',
    )
  if (areOwned && (given.workers ?? all.length) !== all.length)
    throw createArgumentError(
      'workers',
      given.workers,
      `${all.length}, one for each part of the data`,
    )
  const source = sourceOf(all, areOwned)
  const prepared = await prepare(
    source,
    areOwned ? { ...given, workers: all.length } : given,
    options,
  )
  const ofParts = all.flatMap(({ notes }, i) => notes.map((note) => `${fieldOf(i)}: ${note}`))
  return { ...prepared, notes: [...ofParts, ...prepared.notes], given: all[0].given }
}

/** @param areShards whether each part is a worker's */
function sourceOf(all: readonly OwnData[], areShards: boolean): Source {
  const [first] = all
  const load = (config: RunConfig) => ({
    parts: all.flatMap((one) => examplesFor(one, config) ?? []),
    areShards,
    ...('labels' in first &&
      !areShards && { indices: Uint32Array.from(knownAmong(first.labels, config)) }),
  })
  if (first.modality !== 'tabular') {
    const labels = all.flatMap((one) => ('labels' in one ? one.labels : []))
    const count =
      labels.length +
      sum(all.map((one) => ('passages' in one ? one.passages.length / PASSAGE_BYTES : 0)))
    const sample: Sampler = (shape) =>
      sampleOf(all.flatMap((one) => ('pictures' in one ? one.pictures : []))).map((pixels) =>
        imageFor(pixels, shape),
      )
    return {
      modality: first.modality,
      classNames: classesAmong(labels),
      count,
      ownerCount: areShards ? all.length : 0,
      notes: [],
      load,
      sample,
    }
  }
  const tables = all.flatMap((one) => ('table' in one ? [one.table] : []))
  const { wanted, problem, outside, leftOut } = fitTables(
    tables.map((table) => ({ name: table.name, outline: outlineOf(table) })),
    first.choice,
  )
  // Parts that do not go together are a mistake of the program.
  const misfit = leftOut.find(({ why }) => why === 'lacking' || why === 'differs')
  const message =
    (wanted ? outside[0] : problem) ?? (misfit && `“${misfit.name}” ${misfit.reason}.`)
  if (message) throw new ConfigError([{ field: 'data', message }])
  return { ...tableSource(tables, first.choice, { areOwned: areShards, controls }), load }
}
