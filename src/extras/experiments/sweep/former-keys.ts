/*
 * The keys that runs had up to version 10, which hashed the old names of settings. Links with
 * results and the summaries of `lab paper --known` have only these keys, without configurations.
 * For the user's own data, they are also the only trace of which data a run had.
 */

import {
  filterValues,
  findDifferentialPrivacy,
  getRunIdentity,
  hasPublicNoise,
  hasUnequalGroups,
  hasUnevenShards,
  loraSettings,
  type RunConfig,
  readPastConfig,
  renamedSettings,
  toOldValue,
  usesClientSampling,
} from '../../../engine/index.ts'
import type { SweepPlan } from './plan-types.ts'
import { hashSettings } from './run-key.ts'
import { listNeededRuns, listPossibleRuns, type RunRecord } from './tuning.ts'

/** Gives runs with a former key the key that they have in this plan. Other runs stay as they are. */
export function migrateRunKeys<Run extends Pick<RunRecord, 'key' | 'earlierTrainer'>>(
  runs: readonly Run[],
  plan: SweepPlan,
): Run[] {
  const plannedRuns = new Map(listPossibleRuns(plan).map((run) => [run.key, run]))
  if (runs.every(({ key }) => plannedRuns.has(key))) return [...runs]
  const runsByFormerKey = new Map(
    [...plannedRuns.values()].flatMap((run) =>
      listFormerKeys(run.config).map(({ key, switches }) => [key, { ...run, switches }] as const),
    ),
  )
  return runs.map((run) => {
    const plannedRun = runsByFormerKey.get(run.key)
    if (!plannedRun) return run
    const { key, config, switches } = plannedRun
    const { earlierTrainer } = readPastConfig({ ...config, ...switches, version: 10 })
    return { ...run, key, ...(earlierTrainer && { earlierTrainer: true }) }
  })
}

/**
 * Migrates the runs in a link of an earlier release. If a recipe has changed since, their keys fit
 * no planned run. Then their order identifies them, provided that the link has all runs.
 */
export function migrateReportedRuns<Run extends Pick<RunRecord, 'key' | 'earlierTrainer'>>(
  reportedRuns: readonly Run[],
  plan: SweepPlan,
): Run[] {
  const runs = migrateRunKeys(reportedRuns, plan)
  const isTuned = plan.rows.some(({ candidates }) => candidates.length > 1)
  const plannedKeys = listNeededRuns(plan, new Map()).map(({ key }) => key)
  if (isTuned || runs.length !== plannedKeys.length) return runs
  return runs.map((run, i) =>
    plannedKeys.includes(run.key) ? run : { ...run, key: plannedKeys[i], earlierTrainer: true },
  )
}

/**
 * Returns a key for each setting of the version switches with which the run may have been computed.
 * @param dataHash a hash of the user's own data, if the run has any
 */
export function listFormerKeys(config: RunConfig, dataHash?: string) {
  const identity = getFormerIdentity(config, dataHash)
  const hasBalancedGroups =
    config.dirichletGroups === 'balanced' &&
    hasUnequalGroups(config.partition, config.clients || config.workers)
  // A key has no switch at its lowest value. Data without a given test set had pipeline 6.
  const pipelineVersions = dataHash && config.testSplit !== 'ungrouped' ? [6, 7] : [5]
  const allSwitches = [6, 7, 8, 9].flatMap((trainerVersion) =>
    (hasBalancedGroups ? [6] : [4, 5]).flatMap((drawVersion) =>
      pipelineVersions.map((pipelineVersion) => ({ trainerVersion, drawVersion, pipelineVersion })),
    ),
  )
  return allSwitches.map(({ trainerVersion, drawVersion, pipelineVersion }) => ({
    switches: { drawVersion, trainerVersion },
    key: hashSettings({
      ...identity,
      ...(drawVersion > 4 && { drawVersion }),
      ...(trainerVersion > 6 && { trainerVersion }),
      ...(pipelineVersion > 5 && { pipelineVersion }),
    }),
  }))
}

/** Settings that were left out at their default, although that is not 0, false or none. */
const settingsWithNeutralDefault = new Set([
  ...`participation speedRatio imageSize imageStatistics biasRate cropPadding paddingMode
  horizontalFlip testTimeAugmentation valueBits clientsPerRound localEpochs table parent graph
  indices layers fineTuneRate`.split(/\s+/),
  ...Object.keys(loraSettings),
])
const defaultsOfVersion10: Record<string, unknown> = readPastConfig({ version: 10 })
const oldNames = new Map([...renamedSettings].map(([oldName, name]) => [name, oldName]))

function getFormerIdentity(config: RunConfig, dataHash?: string) {
  const { dirichletGroups, testSplit, earlierTrainer, epochs, rounds, ...settings } = config
  const { weighted, trackingStrength = 1, overSenders, ...basicAlgorithm } = config.algorithm
  const usesLaterHyperparameters =
    (weighted && hasUnevenShards(config)) || trackingStrength !== 1 || overSenders
  const differentialPrivacy = findDifferentialPrivacy(config)
  const hasBound = config.robustAggregation !== 'none' && config.byzantineBound !== 'fixed-share'
  // A setting that made no difference is 0 here, so that the filter below removes it.
  const effectiveSettings = {
    ...settings,
    algorithm: usesLaterHyperparameters ? config.algorithm : basicAlgorithm,
    batchSizes: getRunIdentity(config).batchSizes || 0,
    batchSizesMeasured: 0,
    workers: usesClientSampling(config) ? 0 : config.workers,
    optimizer: config.optimizer.id === 'sgd' ? 0 : config.optimizer,
    classesPerWorker: config.partition === 'classes' ? config.classesPerWorker : 0,
    loraRank: config.loraRank || 'linear probe',
    canaryShare: config.canary === 'none' ? 0 : config.canaryShare,
    byzantineBound: hasBound ? config.byzantineBound : 0,
    privacy: toOldPrivacy(config.privacy),
    repeatableNoise: differentialPrivacy && !hasPublicNoise(config, true) ? 'no' : 0,
    repeatableOnPublicData: 0,
    ofRows: dataHash ?? 0,
  }
  const isLeftOut = (name: string, value: unknown) =>
    [0, false, 'none'].some((offValue) => offValue === value) ||
    (settingsWithNeutralDefault.has(name) && value === defaultsOfVersion10[name])
  return Object.fromEntries(
    Object.entries(filterValues(effectiveSettings, (name, value) => !isLeftOut(name, value))).map(
      ([name, value]) => [oldNames.get(name) ?? name, toOldValue(name, value)],
    ),
  )
}

function toOldPrivacy({ id, noiseMultiplier, dpClipNorm, ...others }: Record<string, unknown>) {
  return {
    ...others,
    id: toOldValue('privacy.id', id),
    ...(noiseMultiplier !== undefined && { noise: noiseMultiplier, clip: dpClipNorm }),
  }
}
