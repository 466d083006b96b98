/*
 * Implements the library's `simulate`: it trains all workers of a run on this computer, on a
 * built-in data set or on the program's own data.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { toModelWithProvenance } from '../../cluster/index.ts'
import {
  ConfigError,
  getDataTraits,
  PASSAGE_BYTES,
  type ResolveOptions,
  type RunConfig,
  type SettingValues,
  sum,
} from '../../engine/index.ts'
import {
  buildOwnExamples,
  listDistinctLabels,
  listIndicesOfRunClasses,
  type OwnData,
  parseOwnData,
} from '../../extras/own-data/library/data.ts'
import { libraryOptionNames } from '../../extras/own-data/library/rows.ts'
import { prepareUserDataRun, type UserDataSource } from '../../extras/own-data/pipeline/prepare.ts'
import { toModelImage } from '../../extras/own-data/pipeline/scale.ts'
import {
  type ImageSampler,
  sampleForStatistics,
} from '../../extras/own-data/pipeline/statistics.ts'
import { createTableSource } from '../../extras/own-data/pipeline/table-source.ts'
import { matchTables } from '../../extras/own-data/tables/match-tables.ts'
import { getTableOutline } from '../../extras/own-data/tables/outline.ts'
import { createArgumentError } from '../argument-error.ts'
import { checkEvaluationOptions } from '../evaluations.ts'
import { parseLabUrl } from '../room-link.ts'
import { createRunHandle } from '../run.ts'
import type { Settings, simulate } from '../tabswarm.d.ts'
import type { Environment } from './environment.ts'
import { createPublicModel, describeRunOutcome } from './model.ts'
import { copySettings, planWithSettings, printWarnings, resolveWithNotes } from './settings.ts'
import { ThreadSimulation } from './thread-simulation.ts'

type SimulateOptions = NonNullable<Parameters<typeof simulate>[1]>

/** Simulates the workers in a training thread. */
export function runSimulation(
  environment: Environment,
  givenSettings?: Settings,
  { data, lab, signal, ...evaluationOptions }: SimulateOptions = {},
): ReturnType<typeof simulate> {
  const settings = copySettings(givenSettings)
  return createRunHandle(async (emit, signal) => {
    checkEvaluationOptions(evaluationOptions)
    const { out } = evaluationOptions
    if (out !== undefined && !environment.recordInFolder)
      throw createArgumentError('out', out, 'none in a page, which has no files')
    const {
      config,
      shards,
      notes,
      given: inputForm,
      provenance,
      saved,
    } = await planWithSettings(settings, (choices, options) =>
      planSimulation(choices, data, { ...options, isSimulated: true }),
    )
    if (lab !== undefined && !environment.lab)
      throw createArgumentError(
        'lab',
        lab,
        'none outside of a page; Node downloads its own data sets',
      )
    const labUrl = lab === undefined ? environment.lab : parseLabUrl(lab)
    const datasetsUrl = labUrl ? new URL('datasets/', labUrl).href : ''
    printWarnings(notes)
    const run = bytesToHex(randomBytes(16))
    const simulation = new ThreadSimulation(
      environment,
      { type: 'simulate', run, config, datasetsUrl, userExamples: shards, saved },
      evaluationOptions,
      emit,
    )
    let folder: string | undefined
    if (out === undefined) await simulation.run(signal)
    else
      folder = await environment.recordInFolder?.(
        { root: out, notes: [...notes], provenance, signal },
        (recorder) => simulation.run(recorder.signal, recorder),
      )
    signal.throwIfAborted()
    const { summary, weights, rows } = simulation
    const { privacy, disagreement, warnings = [] } = summary.build('finished')
    printWarnings(warnings)
    const trainedModel = {
      ...toModelWithProvenance(config, weights, privacy, provenance),
      given: inputForm,
    }
    return {
      ...createPublicModel(trainedModel, environment),
      ...describeRunOutcome(
        config,
        summary.events().findLast((metric) => metric.type === 'evaluation'),
        [...notes, ...warnings],
        disagreement,
      ),
      rows,
      ...(folder && { folder }),
    }
  }, signal)
}

/**
 * Returns the run's configuration. With the program's own data, it also returns each worker's
 * shard, and in `given` the form in which that data was passed.
 */
async function planSimulation(
  choices: SettingValues,
  data: SimulateOptions['data'],
  options: ResolveOptions,
) {
  if (data === undefined) {
    if (!getDataTraits(choices).isLoadable)
      throw createArgumentError('dataset', choices.dataset, 'a data set; your own goes into `data`')
    return {
      ...resolveWithNotes(choices, options),
      shards: undefined,
      given: undefined,
      provenance: undefined,
    }
  }
  if (choices.dataset !== undefined)
    throw createArgumentError('dataset', choices.dataset, 'none beside data of your own')
  const areShards = Array.isArray(data)
  const namePart = (i: number) => (areShards ? `data[${i}]` : 'data')
  const parts = [data].flat().map((part, i) => parseOwnData(part, namePart(i)))
  if (new Set(parts.map(({ modality }) => modality)).size !== 1)
    throw createArgumentError(
      'data',
      `${parts.length} parts`,
      'at least one part, and either images, rows or text in all',
    )
  if (areShards && (choices.workers ?? parts.length) !== parts.length)
    throw createArgumentError(
      'workers',
      choices.workers,
      `${parts.length}, one for each part of the data`,
    )
  const source = createDataSource(parts, areShards)
  const preparedRun = await prepareUserDataRun(
    source,
    areShards ? { ...choices, workers: parts.length } : choices,
    options,
  )
  const partNotes = parts.flatMap(({ notes }, i) => notes.map((note) => `${namePart(i)}: ${note}`))
  return {
    ...preparedRun,
    notes: [...partNotes, ...preparedRun.notes],
    given: parts[0].inputFormat,
  }
}

/**
 * Wraps the program's data as a source for the data pipeline.
 * @param areShards whether each part is the shard of one worker
 */
function createDataSource(parts: readonly OwnData[], areShards: boolean): UserDataSource {
  const [firstPart] = parts
  const load = (config: RunConfig) => ({
    parts: parts.flatMap((part) => buildOwnExamples(part, config) ?? []),
    areShards,
    ...('labels' in firstPart &&
      !areShards && {
        indices: Uint32Array.from(listIndicesOfRunClasses(firstPart.labels, config)),
      }),
  })
  if (firstPart.modality !== 'tabular') {
    const labels = parts.flatMap((part) => ('labels' in part ? part.labels : []))
    const count =
      labels.length +
      sum(parts.map((part) => ('passages' in part ? part.passages.length / PASSAGE_BYTES : 0)))
    const sample: ImageSampler = (shape) =>
      sampleForStatistics(parts.flatMap((part) => ('images' in part ? part.images : []))).map(
        (pixels) => toModelImage(pixels, shape),
      )
    return {
      modality: firstPart.modality,
      classNames: listDistinctLabels(labels),
      count,
      ownerCount: areShards ? parts.length : 0,
      notes: [],
      load,
      sample,
    }
  }
  const tables = parts.flatMap((part) => ('table' in part ? [part.table] : []))
  const { selection, problem, exclusionNotes, leftOut } = matchTables(
    tables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
    firstPart.choice,
  )
  // Parts that do not go together are a mistake of the program.
  const incompatibleColumn = leftOut.find(({ cause }) => cause === 'lacking' || cause === 'differs')
  const message =
    (selection ? exclusionNotes[0] : problem) ??
    (incompatibleColumn && `“${incompatibleColumn.name}” ${incompatibleColumn.reason}.`)
  if (message) throw new ConfigError([{ field: 'data', message }])
  return {
    ...createTableSource(tables, firstPart.choice, {
      areOwned: areShards,
      optionNames: libraryOptionNames,
    }),
    load,
  }
}
