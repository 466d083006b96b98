/*
 * Chooses a run's protection so that every owner in the room accepts it: the strictest of their
 * terms. It is only a proposal, made from what tabs say, and each tab still checks it for itself.
 */

import {
  computeStatisticsRho,
  convertEpsilonToRho,
  convertRhoToEpsilon,
  countDpPasses,
  findAlgorithm,
  findDifferentialPrivacy,
  findNoiseMultiplier,
  MAX_NOISE_MULTIPLIER,
  MIN_SECURE_AGGREGATION_WORKERS,
  type RunConfig,
  type SettingValues,
} from '../../engine/index.ts'
import type { About } from '../coordinator/plan.ts'
import { UNKNOWN_DEVICE } from './devices.ts'
import {
  allowsUnmasked,
  type DataKind,
  defaultTerms,
  isBudgetCharged,
  type Terms,
} from './terms.ts'

export interface Proposal {
  /** Whether an owner asks for secure aggregation, and it can work. */
  secureAggregation: boolean
  /** The epsilon that every owner can still afford; undefined if none asks for DP. */
  targetEpsilon?: number
}

/** With less than this left, a run would learn nothing, so its owner is asked for more instead. */
const MIN_USEFUL_EPSILON = 1

export const readTerms = ({ terms }: Pick<About, 'terms'>, kind: DataKind): Terms =>
  terms[kind] ?? defaultTerms

export const listDevices = (tabs: readonly Pick<About, 'device'>[]): string[] =>
  tabs.map(({ device }) => device?.id ?? UNKNOWN_DEVICE)

export const countDevices = (tabs: readonly Pick<About, 'device'>[]): number =>
  new Set(tabs.flatMap(({ device }) => device?.id ?? [])).size

/** Whether secure aggregation among these tabs would hide each of their devices. */
export const canHideDevices = (tabs: readonly Pick<About, 'device'>[]): boolean =>
  countDevices(tabs) >= MIN_SECURE_AGGREGATION_WORKERS &&
  tabs.every(({ device }) => device?.canMask)

/** Whether any of these tabs' owners has not agreed to go without masks with these devices. */
export const asksForSecureAggregation = (
  tabs: readonly Pick<About, 'terms'>[],
  kind: DataKind,
  devicesInRoom: readonly string[],
): boolean => tabs.some((tab) => !allowsUnmasked(readTerms(tab, kind), devicesInRoom))

export function findStrictestTerms(
  kind: DataKind,
  abouts: readonly About[],
  devicesInRoom: readonly string[],
): Proposal {
  const epsilons = abouts
    .map((about) => readTerms(about, kind))
    .filter(({ differentialPrivacy }) => differentialPrivacy)
    .map((terms) => findAffordableEpsilon(terms, devicesInRoom.length > 1))
  return {
    secureAggregation:
      asksForSecureAggregation(abouts, kind, devicesInRoom) && canHideDevices(abouts),
    targetEpsilon: epsilons.length > 0 ? Math.min(...epsilons) : undefined,
  }
}

function findAffordableEpsilon(terms: Terms, hasOtherDevices: boolean): number {
  const { maxEpsilon, spentRho } = terms
  if (spentRho === 0 || !isBudgetCharged(terms, hasOtherDevices)) return maxEpsilon
  const epsilonLeft = convertRhoToEpsilon(Math.max(0, convertEpsilonToRho(maxEpsilon) - spentRho))
  return epsilonLeft >= Math.min(MIN_USEFUL_EPSILON, maxEpsilon / 2) ? epsilonLeft : maxEpsilon
}

const hasChosen = (choices: SettingValues, protection: string) =>
  protection in choices || 'privacy.id' in choices

/** Turns DP on if an owner asks for it, unless the user has chosen. */
export const addDifferentialPrivacy = (
  choices: SettingValues,
  targetEpsilon?: number,
): SettingValues =>
  targetEpsilon === undefined || hasChosen(choices, 'differentialPrivacy')
    ? choices
    : { ...choices, differentialPrivacy: true }

/**
 * Adds the proposed protection to a user's choices. What the user has chosen stays, even if owners
 * will decline it, and so secure aggregation is left out if a choice rules it out.
 * @param resolve returns the configuration of some choices, and what is wrong with it
 */
export function addProtection(
  choices: SettingValues,
  { secureAggregation, targetEpsilon }: Proposal,
  resolve: (choices: SettingValues) => { config: RunConfig; issues: readonly unknown[] },
): SettingValues {
  let protectedChoices = addDifferentialPrivacy(choices, targetEpsilon)
  if (secureAggregation && !hasChosen(choices, 'secureAggregation')) {
    let maskedChoices: SettingValues = { ...protectedChoices, secureAggregation: true }
    // Masks cancel only in a global average, so the default of gossip gives way.
    if (findAlgorithm(resolve(maskedChoices).config.algorithm)?.partners === 'neighbors')
      maskedChoices = { 'algorithm.id': 'pr-sgd-m', ...maskedChoices }
    if (resolve(maskedChoices).issues.length === 0) protectedChoices = maskedChoices
  }

  const { config } = resolve(protectedChoices)
  const hasChosenNoise = 'privacy.noiseMultiplier' in choices
  if (targetEpsilon === undefined || hasChosenNoise || !findDifferentialPrivacy(config))
    return protectedChoices
  const statisticsRho = config.dataset === 'own-table' ? computeStatisticsRho(targetEpsilon) : 0
  const noiseMultiplier = findNoiseMultiplier(targetEpsilon, countDpPasses(config), statisticsRho)
  return {
    ...protectedChoices,
    'privacy.noiseMultiplier': Math.min(noiseMultiplier, MAX_NOISE_MULTIPLIER),
  }
}
