/*
 * Lets a sweep continue in a folder that an earlier release has written, without computing any run
 * again. That takes two things:
 *
 * 1. The sweep must plan the same runs. So its file is read in the version of its first start. Where
 *    recipes have changed since, the stored configurations say which values the runs keep.
 *    summary.json remembers both as `start`, so they are worked out only once.
 * 2. The runs must have today's keys, in the summary, in the folder `runs` and in a server's queue.
 */

import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../../../setup/files.mjs'
import { formatJsonFile } from '../../../../cli/runs/results.ts'
import {
  CONFIG_VERSION,
  filterValues,
  findDifferingPaths,
  findUserData,
  parseChoices,
  type RunConfig,
  readPastConfig,
  type SettingValues,
  toSettingName,
  usesClientSampling,
} from '../../../../engine/index.ts'
import { listFormerKeys } from '../../sweep/former-keys.ts'
import { planSweep } from '../../sweep/plan.ts'
import type { PlannedRun, SweepPlan, TuningCandidate } from '../../sweep/plan-types.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import type { SweepData, SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { listPossibleRuns, type RunRecord } from '../../sweep/tuning.ts'
import { getRunsFolder, readFolderSummary, writeSweepFile } from './collect.ts'
import type { SweepQueue } from './queue.ts'
import { attachUserData } from './user-data.ts'

type KeptValues = Record<string, SettingValues>

/** Reads a sweep's data, and plans it to fit the runs that its folder has. This writes nothing. */
export async function planSweepInFolder(
  folder: string,
  file: SweepFile,
): Promise<{ sweep: SweepFile; plan: SweepPlan }> {
  const summary = await readFolderSummary(folder)
  // The summaries of the first release name no version.
  const firstVersion = summary ? (summary.start?.version ?? 1) : CONFIG_VERSION
  const version = file.version ?? firstVersion
  // A file without a version may have old names, so it does not get today's version.
  const sweep = await attachUserData(version === CONFIG_VERSION ? file : { ...file, version })
  const plan = planSweep(sweep)
  if (version === CONFIG_VERSION) return { sweep, plan: { ...plan, start: { version } } }
  if (!summary || version !== firstVersion)
    return { sweep, plan: { ...plan, start: { version, keptValues: {} } } }
  const keptValues =
    summary.start?.keptValues ??
    findKeptValues(plan, sweep, listStoredRuns(summary, await readFormerRuns(folder, sweep.data)))
  const rows = plan.rows.map((row) => ({
    ...row,
    candidates: row.candidates.map((candidate) => applyKeptValues(candidate, keptValues, sweep)),
  }))
  const notes = [...(plan.notes ?? []), describeStart(version, keptValues)]
  return { sweep, plan: { ...plan, rows, notes, start: { version, keptValues } } }
}

/**
 * Gives the runs of an earlier release today's keys. The summary comes first, because it needs the
 * folders under their former names. After an interruption, the next call does the rest.
 */
export async function migrateFolder(folder: string, plan: SweepPlan, data?: SweepData) {
  const formerRuns = await readFormerRuns(folder, data)
  if (formerRuns.size === 0) return
  const computeKey = data?.computeKey ?? computeRunKey
  const summary = await readFolderSummary(folder)
  const recordedKeys = new Set(summary?.runs.map(({ key }) => key))
  const runsFolder = getRunsFolder(folder)
  if (summary) {
    const runs = summary.runs.map((run) => {
      const config = formerRuns.get(run.key)
      return config ? { ...run, key: computeKey(config) } : run
    })
    const text = formatJsonFile({ ...summary, start: plan.start, runs })
    await writeSweepFile(folder, 'summary.json', text)
  }
  // Runs that differ only in their trainer get one key. The one in the summary takes it.
  const recordedFirst = [...formerRuns].sort(
    ([a], [b]) => Number(recordedKeys.has(b)) - Number(recordedKeys.has(a)),
  )
  for (const [formerKey, config] of recordedFirst) {
    const target = path.join(runsFolder, computeKey(config))
    if (!existsSync(target)) await renameWithRetries(path.join(runsFolder, formerKey), target)
  }
}

/**
 * Gives this sweep's runs in a server's queue today's keys, with their checkpoints and results. An
 * embedded queue needs none of this, because its runs are in the folder.
 */
export async function migrateQueue(queue: SweepQueue, plan: SweepPlan): Promise<void> {
  const formerJobs = await queue.listJobsOfEarlierVersions()
  if (formerJobs.length === 0) return
  const plannedRuns = new Map(listPossibleRuns(plan).map((run) => [run.key, run]))
  for (const { key, config } of formerJobs) {
    const plannedRun = plannedRuns.get(computeRunKey(config))
    if (plannedRun) await queue.replaceJob(key, plannedRun)
  }
}

/**
 * Returns the configurations of the runs that still have a former key, by that key. It leaves out
 * runs on other data than the sweep has now.
 */
async function readFormerRuns(folder: string, data?: SweepData): Promise<Map<string, RunConfig>> {
  const runsFolder = getRunsFolder(folder)
  const configs = new Map<string, RunConfig>()
  for (const key of await readdir(runsFolder).catch(() => [])) {
    // A run that was cut off at its start has no whole configuration, and no results either.
    const stored = await readFile(path.join(runsFolder, key, 'config.json'), 'utf8')
      .then(JSON.parse)
      .catch(() => null)
    if (!stored || stored.version >= CONFIG_VERSION) continue
    const config = readPastConfig(stored)
    if (key === (data?.computeKey ?? computeRunKey)(config)) continue
    if (data ? await hadSameData(key, config, data) : !findUserData(config))
      configs.set(key, config)
  }
  return configs
}

async function hadSameData(formerKey: string, config: RunConfig, data: SweepData) {
  const hasKeyWith = (dataHash: string) =>
    listFormerKeys(config, dataHash).some(({ key }) => key === formerKey)
  if (hasKeyWith(data.examplesHash)) return true
  // Up to version 5, images were scaled in another way, so only their number can be compared.
  const facts = data.options.data
  if (facts?.modality === 'images' && config.testSplit === 'ungrouped')
    return config.trainImages + config.testImages === facts.count
  // Data that these settings cannot load is other data.
  return data.hashExamples(config).then(hasKeyWith, () => false)
}

/** A configuration in the folder, with the place in the sweep that it was planned for. */
type StoredRun = Pick<RunRecord, 'purpose' | 'settings'> & { config: RunConfig }

/** A row has the configuration of its results even before one of them has ended. */
function listStoredRuns({ runs, table }: SweepSummary, configs: Map<string, RunConfig>) {
  const endedRuns = runs.flatMap(({ key, purpose, settings }): StoredRun[] => {
    const config = configs.get(key)
    return config ? [{ purpose, settings, config }] : []
  })
  const runsOfRows = table.flatMap(({ settings, tuned, config }): StoredRun[] =>
    config
      ? [{ purpose: 'result', settings: { ...settings, ...tuned }, config: readPastConfig(config) }]
      : [],
  )
  // A row does not say which data it had, so it counts only if a run vouches for that.
  const hasKnownData = ({ config }: StoredRun) => !findUserData(config) || configs.size > 0
  return [...runsOfRows.filter(hasKnownData), ...endedRuns]
}

function describePlace({ purpose, settings: { seed, ...settings } }: Omit<StoredRun, 'config'>) {
  return JSON.stringify([purpose, Object.entries(settings).sort()])
}

const computeSeedlessKey = (config: RunConfig) => computeRunKey({ ...config, seed: 0 })

/** A run that has not begun keeps the values of another in its row, so that they are comparable. */
function findKeptValues(plan: SweepPlan, { base }: SweepFile, storedRuns: StoredRun[]): KeptValues {
  const storedConfigs = new Map(storedRuns.map((run) => [describePlace(run), run.config]))
  const namedPaths = base.flatMap(({ draft }) => Object.keys(draft))
  const keptValues: KeptValues = {}
  for (const row of plan.rows) {
    const runs = listPossibleRuns({ rows: [row] }).map((run) => {
      const storedConfig = storedConfigs.get(describePlace(run))
      return { ...run, changes: storedConfig && findChanges(run.config, storedConfig) }
    })
    // If a named value differs, the user has changed the file, and wants other runs.
    const begunRuns = runs.filter(
      ({ changes }) => changes && !namedPaths.some((namedPath) => namedPath in changes),
    )
    for (const run of runs) {
      const model = begunRuns.includes(run)
        ? run
        : (begunRuns.find(({ purpose }) => purpose === run.purpose) ?? begunRuns.at(0))
      if (model?.changes && Object.keys(model.changes).length > 0)
        keptValues[computeSeedlessKey(run.config)] = model.changes
    }
  }
  return keptValues
}

/** Returns the stored values that differ from the planned ones. */
function findChanges(planned: RunConfig, stored: RunConfig): SettingValues {
  // With client sampling, a run's folder has the number of threads as `workers`.
  const workers = usesClientSampling(stored) ? planned.workers : stored.workers
  const storedValues = parseChoices({ ...stored, workers, seed: planned.seed })
  const changedPaths = findDifferingPaths(storedValues, parseChoices(planned))
  return filterValues(storedValues, (settingPath) => changedPaths.includes(settingPath))
}

function applyKeptValues(
  candidate: TuningCandidate,
  keptValues: KeptValues,
  sweep: SweepFile,
): TuningCandidate {
  const applyToRun = (run: PlannedRun): PlannedRun => {
    const values = keptValues[computeSeedlessKey(run.config)]
    if (!values) return run
    const config = readPastConfig({ ...parseChoices(run.config), ...values })
    return { ...run, config, key: (sweep.data?.computeKey ?? computeRunKey)(config) }
  }
  const planNextCandidate = () => {
    const nextCandidate = candidate.planNextCandidate?.()
    return nextCandidate ? applyKeptValues(nextCandidate, keptValues, sweep) : null
  }
  const { trial, runs } = candidate
  return { ...candidate, trial: applyToRun(trial), runs: runs.map(applyToRun), planNextCandidate }
}

function describeStart(version: number, keptValues: KeptValues): string {
  const names = [...new Set(Object.values(keptValues).flatMap(Object.keys))].map(toSettingName)
  const keptText = names.length > 0 ? ` Its rows also keep their ${names.join(', ')}.` : ''
  return `This sweep began with the defaults of version ${version}, and keeps them.${keptText} "version: ${CONFIG_VERSION}" in the file takes today’s.`
}
