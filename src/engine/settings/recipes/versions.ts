/*
 * Recipe stages that depend on the version of the settings. A stage returns layers of suggested
 * values, each with its `origin` (stage.ts). A version switch is a setting, such as `drawVersion`,
 * whose lower values reproduce the runs of earlier releases.
 */

import { DIRICHLET_GROUP_SIZE } from '../../data/partition.ts'
import type { SettingNote } from '../errors.ts'
import { needsBalancedGroups } from '../fields/data.ts'
import type { RunConfig } from '../fields/index.ts'
import { toDocumentedName } from '../paths.ts'
import { hasQuickEvaluations } from '../rounds.ts'
import { getRunBehavior } from '../versions/behavior.ts'
import { freezesBatchNorm, isCompleteConfig } from '../versions/versions.ts'
import type { StageInput, StageLayers } from './stage.ts'

/**
 * The defaults of flags and sweeps. Scripts expect evaluations at exact multiples of
 * `evaluateEvery`. This changes when a run reports, and not what it learns.
 */
export const scriptDefaults = { evaluateBetweenRounds: false }

export function suggestVersionDefaults(input: StageInput): StageLayers {
  const { versionRules, run, choices, frontEnd, file } = input
  const isScript = !file && (frontEnd === 'flags' || frontEnd === 'sweep')
  const values = { ...(isScript && scriptDefaults), ...versionRules.getDefaults(run, choices) }
  return [{ origin: 'version', values }]
}

/**
 * Raises a version switch only where that makes a difference, so that other runs keep their
 * identity (`getRunIdentity`), and still open in earlier releases.
 */
export function selectNewestBehavior({ versionRules, run, choices }: StageInput): StageLayers {
  if (isCompleteConfig(choices)) return []
  const foldsBatchNorm = versionRules.foldsBatchNorm && freezesBatchNorm(run)
  const balancesGroups = versionRules.balancesGroups && needsBalancedGroups(run)
  const evaluatesCheaply = versionRules.evaluatesCheaply && hasQuickEvaluations(run)
  return [
    foldsBatchNorm && { origin: 'model', values: { trainerVersion: 8 } },
    // This ranks below a configuration file, so that a stored run keeps its trainer.
    evaluatesCheaply && { origin: 'recipe', above: 'algorithm', values: { trainerVersion: 9 } },
    balancesGroups && { origin: 'dataset', values: { drawVersion: 6 } },
  ]
}

/**
 * Warns if a reused configuration draws its Dirichlet partition in unequal groups of workers. Such
 * a configuration keeps its `drawVersion`, even if the user has raised the number of workers.
 */
export function warnOfUnequalGroups(input: StageInput): StageLayers {
  const { choices, file, formatName = toDocumentedName } = input
  if (!isCompleteConfig(choices) && file === undefined) return []
  const findWarnings = (run: RunConfig): SettingNote[] => {
    if (getRunBehavior(run).balancesGroups || !needsBalancedGroups(run) || run.clients > 0)
      return []
    const name = formatName('drawVersion')
    const text = `${name} ${run.drawVersion}: the last Dirichlet group has only ${run.workers % DIRICHLET_GROUP_SIZE} of ${run.workers} workers, whose shards are closer to IID than the others. ${name} 6 balances the groups.`
    return [{ field: 'drawVersion', text }]
  }
  return [{ origin: 'version', values: {}, findWarnings }]
}
