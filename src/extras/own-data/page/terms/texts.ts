/* The texts about the terms on which own data trains. */

import { isolateBidi } from '../../../../app/api/base.ts'
import type { DataKind } from '../../../../cluster/index.ts'
import { formatTabs } from '../images/texts.ts'

const dataNouns: Record<DataKind, string> = {
  pictures: 'pictures',
  passages: 'texts',
  table: 'rows',
}

export const termsTexts = {
  title: (kind: DataKind) => `Terms for your ${dataNouns[kind]}`,
  secureAggregation: 'Secure aggregation',
  secureAggregationHelp:
    'Other devices see only a masked sum over three devices or more, and never your own model.',
  differentialPrivacy: 'Differential privacy',
  differentialPrivacyHelp: (kind: DataKind) =>
    `Noise limits what anybody learns about a single one of your ${dataNouns[kind]}. It costs accuracy, the more so the fewer you have.`,
  maxEpsilon: 'Largest ε',
  maxEpsilonHelp: (spentEpsilon: number) =>
    `Smaller is more private. It covers all runs with other devices together${spentEpsilon > 0 ? `, which have spent ${spentEpsilon} so far` : ''}.`,

  bar: 'Terms of the data in this room',
  question: (kind: DataKind) =>
    `Secure aggregation cannot protect you here, so the others in this room would get your own model, from which they can learn about your ${dataNouns[kind]}.`,
  agree: 'Agree for these devices',
  waitingFor: (names: readonly string[]) =>
    `Secure aggregation cannot work here, so ${formatTabs(names.map(isolateBidi))} must agree to train without it.`,
  declined: (name: string | null, reason: string) =>
    `${name === null ? 'This tab' : isolateBidi(name)} has declined, because ${reason}.`,
  raiseEpsilon: (epsilon: number) => `Allow ε = ${epsilon}`,

  proposed: (protections: readonly string[], algorithmTitle: string | null) =>
    `The terms of the data in this room ask for ${protections.join(' and ')}${algorithmTitle ? `, so this run averages with ${algorithmTitle}` : ''}.`,
}
