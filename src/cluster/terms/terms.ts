/*
 * The terms on which an owner's data may train, and the one function that compares them with what
 * a tab is about to send. A *device* is a browser, or a process without one: its tabs have one
 * owner, and need no protection from each other.
 */

import { z } from 'zod'
import {
  convertEpsilonToRho,
  convertRhoToEpsilon,
  DEFAULT_EPSILON,
  MIN_SECURE_AGGREGATION_WORKERS,
  type UserData,
} from '../../engine/index.ts'

import { MAX_TABS } from '../../p2p/index.ts'

export type DataKind = UserData['presenceField']
export const dataKinds = ['pictures', 'passages', 'table'] as const satisfies DataKind[]
export const dataKindSchema = z.enum(dataKinds)

export const epsilonRange = { min: 0.1, max: 100 }

export const termsSchema = z.object({
  /** Other devices get only sums over three devices or more. */
  secureAggregation: z.boolean(),
  /** The devices with which the owner has agreed to go without that, and the owner's own. */
  agreedDevices: z.array(z.string().max(32)).max(MAX_TABS),
  differentialPrivacy: z.boolean(),
  /** With differential privacy, the largest epsilon of everything that other devices ever get. */
  maxEpsilon: z.number().min(epsilonRange.min).max(epsilonRange.max),
  /** How much of that is used up, as rho of zero-concentrated DP, which adds up over releases. */
  spentRho: z.number().min(0),
})

export type Terms = z.output<typeof termsSchema>
/** What an owner can choose. */
export type ChosenTerms = Partial<Omit<Terms, 'agreedDevices' | 'spentRho'>>

export const defaultTerms: Terms = {
  secureAggregation: true,
  agreedDevices: [],
  differentialPrivacy: false,
  maxEpsilon: DEFAULT_EPSILON,
  spentRho: 0,
}

/** Something that a tab computes from its data and is about to send, such as a run's vectors. */
export interface Release {
  /** Whether a tab of another device can get it. */
  reachesOtherDevices: boolean
  /** The devices that get it now. */
  devices: readonly string[]
  /** The number of devices whose parts are in the masked sum; 0 without secure aggregation. */
  maskedDevices: number
  /** What it costs of the privacy budget; infinite without noise. */
  rho: number
}

export const breachSchema = z.object({
  /** The term that the release would break. */
  term: termsSchema.keyof().exclude(['agreedDevices', 'spentRho']),
  /** A clause that can follow “declined, because”. */
  reason: z.string().max(500),
})

export type Breach = z.output<typeof breachSchema>

/** Sums of rho are rounded, so a budget that is exactly used up may seem slightly exceeded. */
const RHO_TOLERANCE = 1e-9

/** Returns the term that a release would break, or null if it may be sent. */
export function findBreach(terms: Terms, release: Release): Breach | null {
  const { reachesOtherDevices, devices, maskedDevices, rho } = release
  if (terms.differentialPrivacy) {
    if (!Number.isFinite(rho))
      return {
        term: 'differentialPrivacy',
        reason: 'its data trains only with differential privacy',
      }
    const spentRho = isBudgetCharged(terms, reachesOtherDevices) ? terms.spentRho : 0
    if (spentRho + rho > convertEpsilonToRho(terms.maxEpsilon) + RHO_TOLERANCE)
      return { term: 'maxEpsilon', reason: describeOverspending(terms.maxEpsilon, spentRho, rho) }
  }
  const isHidden = !reachesOtherDevices || maskedDevices >= MIN_SECURE_AGGREGATION_WORKERS
  if (isHidden || allowsUnmasked(terms, devices)) return null
  const problem =
    maskedDevices > 0
      ? 'secure aggregation hides nothing among fewer than three devices'
      : 'there is no secure aggregation'
  return { term: 'secureAggregation', reason: `${problem}, and its owner has not agreed to that` }
}

/** Whether these devices may get what is not masked. */
export const allowsUnmasked = (terms: Terms, devices: readonly string[]): boolean =>
  !terms.secureAggregation || devices.every((id) => terms.agreedDevices.includes(id))

/**
 * Whether releases count against the budget. Those among the tabs of one device do not, unless a
 * program has given up secure aggregation: any device that joins later then gets their model too.
 */
export const isBudgetCharged = (terms: Terms, reachesOtherDevices: boolean): boolean =>
  reachesOtherDevices || !terms.secureAggregation

function describeOverspending(maxEpsilon: number, spentRho: number, rho: number): string {
  const earlierRuns = spentRho > 0 ? `, with the ${roundUpEpsilon(spentRho)} of earlier runs` : ''
  return `its data would reach epsilon ${roundUpEpsilon(spentRho + rho)}${earlierRuns}, and its owner allows ${maxEpsilon}`
}

/** Returns the epsilon of a cost, rounded up to tenths. */
export const roundUpEpsilon = (rho: number): number =>
  Math.ceil(10 * convertRhoToEpsilon(rho) - 1e-6) / 10
