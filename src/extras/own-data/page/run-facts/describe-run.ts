/*
 * Puts into words what a run on own data is. All of it is read from the run's configuration, so
 * every tab says the same, whatever its user has chosen. The terms only name who requires it.
 */

import { formatStepCount, isolateBidi, type ShownTab } from '../../../../app/api/base.ts'
import {
  formatModelName,
  formatSettingValue,
  getAlgorithmTitle,
} from '../../../../app/api/records.ts'
import { allowsUnmasked, countDevices, readTerms, type Terms } from '../../../../cluster/index.ts'
import {
  findDifferentialPrivacy,
  findPartnerKind,
  findUserData,
  getTask,
  hasSecureAggregation,
  type RunConfig,
} from '../../../../engine/index.ts'
import { formatTabs } from '../images/texts.ts'

export type RunOwner = Pick<ShownTab, 'name' | 'self' | 'terms' | 'device'>

/**
 * @param owners the tabs whose data the run trains on
 * @param devices the ids of all devices in the room
 */
export function describeRun(
  config: RunConfig,
  owners: readonly RunOwner[],
  devices: readonly string[],
): string[] {
  const { algorithm, steps, workers } = config
  const sendsVectors = workers > 1 && findPartnerKind(config) !== 'nobody'
  return [
    `${nameModel(config)}, ${getAlgorithmTitle(algorithm)}, ${formatStepCount(config, steps)}.`,
    ...(sendsVectors ? [describeSecureAggregation(config, owners, devices)] : []),
    describeDifferentialPrivacy(config, owners),
    ...describeAttackAndDefense(config),
  ]
}

const nameModel = (config: RunConfig) =>
  config.model === 'logistic' && getTask(config) === 'regression'
    ? 'Linear regression'
    : formatModelName(config)

function describeSecureAggregation(
  config: RunConfig,
  owners: readonly RunOwner[],
  devices: readonly string[],
): string {
  if (!hasSecureAggregation(config))
    return 'No secure aggregation: workers see what the others send.'
  // The term protects from other devices only.
  const clause =
    countDevices(owners) > 1
      ? nameRequirers(config, owners, (terms) => !allowsUnmasked(terms, devices))
      : ''
  return `Secure aggregation${clause}: workers see only sums.`
}

const describeDifferentialPrivacy = (config: RunConfig, owners: readonly RunOwner[]) =>
  findDifferentialPrivacy(config)
    ? `Differential privacy${nameRequirers(config, owners, (terms) => terms.differentialPrivacy)}.`
    : 'No differential privacy.'

/** Returns the clause that names the owners who require a protection, if there are any. */
function nameRequirers(
  config: RunConfig,
  owners: readonly RunOwner[],
  requiresIt: (terms: Terms) => boolean,
): string {
  const kind = findUserData(config)?.presenceField
  const names = owners
    .filter((owner) => kind && requiresIt(readTerms(owner, kind)))
    .map(({ name, self }) => (self ? 'this tab' : isolateBidi(name)))
  return names.length > 0 ? `, which the terms of ${formatTabs(names)} require` : ''
}

function describeAttackAndDefense({ attack, attackers, workers, robustAggregation }: RunConfig) {
  const sentences: string[] = []
  if (attack !== 'none')
    sentences.push(
      `Attack by ${attackers} of ${workers} workers: ${formatSettingValue('attack', attack)}.`,
    )
  if (robustAggregation !== 'none')
    sentences.push(
      `Robust aggregation: ${formatSettingValue('robustAggregation', robustAggregation)}.`,
    )
  return sentences
}
