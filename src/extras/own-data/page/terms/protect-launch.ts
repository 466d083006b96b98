import { addToLog, type LaunchRequest } from '../../../../app/api/lab.ts'
import { addProtection, type Tab } from '../../../../cluster/index.ts'
import {
  findAlgorithm,
  findDifferentialPrivacy,
  findUserData,
  hasSecureAggregation,
  isSameConfig,
  parseChoices,
  parseRunConfig,
  type RunConfig,
  type SettingValues,
  tryResolveConfig,
} from '../../../../engine/index.ts'
import { proposeForRoom, proposeForSimulation } from '../../room/owners.ts'
import { termsTexts } from './texts.ts'

/** Returns the settings of a new run on own data, with the protection that its owners ask for. */
export function protectLaunch(
  {
    config,
    choices: userChoices,
    simulated,
  }: Pick<LaunchRequest, 'config' | 'choices' | 'simulated'>,
  tab: Tab,
): LaunchRequest['config'] {
  const kind = findUserData(config)?.presenceField
  if (!kind) return config
  // If the choices do not give this configuration, it is from a file, and all its values are chosen.
  const resolveForm = (choices: SettingValues) => tryResolveConfig(choices, { frontEnd: 'form' })
  const isFromChoices =
    userChoices !== undefined &&
    isSameConfig(resolveForm(userChoices).config, parseRunConfig(config))
  const choices = isFromChoices ? userChoices : parseChoices(config)
  const resolve = isFromChoices
    ? resolveForm
    : (values: SettingValues) => tryResolveConfig(values, { frontEnd: 'internal' })

  const original = resolve(choices).config
  const proposal = simulated ? proposeForSimulation(tab, kind) : proposeForRoom(tab, kind)
  const protectedChoices = addProtection(choices, proposal, resolve)
  if (protectedChoices === choices) return config
  const protectedConfig = resolve(protectedChoices).config
  logAddedProtection(original, protectedConfig)
  return protectedConfig
}

function logAddedProtection(before: RunConfig, after: RunConfig): void {
  const protections = [
    ...(hasSecureAggregation(after) && !hasSecureAggregation(before) ? ['secure aggregation'] : []),
    ...(findDifferentialPrivacy(after) && !findDifferentialPrivacy(before)
      ? ['differential privacy']
      : []),
  ]
  const newAlgorithm = after.algorithm.id !== before.algorithm.id && findAlgorithm(after.algorithm)
  if (protections.length > 0)
    addToLog('info', termsTexts.proposed(protections, newAlgorithm ? newAlgorithm.title : null))
}
