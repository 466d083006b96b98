/*
 * The algorithm whose update rule the user types as pseudocode. `engine/rules` parses and compiles
 * the text.
 */

import { z } from 'zod'
import { compileRule, formatRuleProblems, getRuleProgram } from '../rules/compile.ts'
import { isTimeVarying, topologyNames } from '../topology/graphs.ts'
import {
  countSent,
  createRuleAlgorithm,
  needsCommonModel,
  type SentCounts,
} from './from-rule/algorithm.ts'
import { findCompressible } from './from-rule/compression.ts'
import type { AlgorithmDefinition } from './types.ts'

/** The rule that the editor starts with: momentum and gossip. */
const DEFAULT_RULE = `m = beta m + g
x = x - eta m
every K steps:  x = mix(x)

beta = 0.9
K = 4`

const hyperparameters = z.object({
  rule: z
    .string()
    .superRefine((text, context) => {
      const compilation = compileRule(text)
      if ('problems' in compilation)
        context.addIssue({
          code: 'custom',
          message: formatRuleProblems(compilation.problems),
          input: text,
        })
    })
    .default(DEFAULT_RULE)
    .meta({ format: 'lines' })
    .describe('What each worker does, line by line, as a paper prints it'),
})

type OwnRule = AlgorithmDefinition<typeof hyperparameters.shape>

/** The definition without a particular rule. `defineOwnRule` adapts it to one. */
export const ownRule: OwnRule = {
  id: 'own-rule',
  title: 'Your own rule',
  goodFor: 'A custom update that you type, as a paper prints it',
  source: 'Typed, not from a paper',
  whatIsSent: 'What its lines mix or average.',
  bytesPerStepFormula: '4D deg / K',
  pseudocode: ({ rule }) => rule,
  whenMembersChange: 'All vectors except the models begin again, as at the start.',
  partners: 'neighbors',
  timeVaryingTopologyNote: 'Whether it suits changing neighbors depends on its lines.',
  compressorCount: 0,
  hyperparameters,
  // A rule that communicates in every step has rounds of one step.
  stepsPerRound: ({ rule }) => {
    const { step } = countSent(getRuleProgram(rule))
    return step.vectors + step.messages > 0 ? 1 : getRuleProgram(rule).stepsPerRound
  },
  create: ({ rule }, parts) => createRuleAlgorithm(getRuleProgram(rule), parts),
}

/** The restrictions of rules that accumulate their neighbors' compressed messages. */
const accumulatingRestrictions = {
  topologies: {
    names: topologyNames.filter((name) => !isTimeVarying(name)),
    reason:
      'It adds up the compressed vectors of its neighbors, which only fits neighbors that stay the same.',
  },
  whyNoRobustAggregation: 'What it adds up holds only if every change is added as it was sent.',
}

/**
 * Returns the definition for a rule's text, which says with whom it exchanges, and what it sends.
 */
export function defineOwnRule(text: string): OwnRule {
  const compilation = compileRule(text)
  if ('problems' in compilation) return ownRule
  const {
    method: exchangeKind,
    step: sentPerStep,
    round: sentPerRound,
  } = countSent(compilation.rule.program)
  const compressedMessageCount = sentPerStep.messages + sentPerRound.messages
  const partnersByExchange = { mix: 'neighbors', average: 'everybody' } as const
  return {
    ...ownRule,
    partners: exchangeKind === null ? 'nobody' : partnersByExchange[exchangeKind],
    compressorCount: compressedMessageCount > 0 ? 1 : 0,
    ...findCompressible(compilation.rule.program),
    whatIsSent: describeWhatIsSent(
      exchangeKind,
      sentPerStep,
      sentPerRound,
      compilation.rule.program.stepsPerRound,
    ),
    ...(compressedMessageCount > 0 && exchangeKind === 'mix' && accumulatingRestrictions),
    ...(needsCommonModel(compilation.rule.program) && {
      whyNoSecureAggregation:
        'Its workers never average their models, from which all could continue when one of them leaves.',
    }),
  }
}

function describeWhatIsSent(
  exchangeKind: 'mix' | 'average' | null,
  sentPerStep: SentCounts,
  sentPerRound: SentCounts,
  stepsPerRound: number,
): string {
  if (exchangeKind === null) return 'Nothing.'
  const describeCounts = ({ vectors, messages }: SentCounts) =>
    [
      ...(vectors > 0 ? [vectors === 1 ? 'one vector' : `${vectors} vectors`] : []),
      ...(messages > 0
        ? [messages === 1 ? 'one compressed vector' : `${messages} compressed vectors`]
        : []),
    ].join(' and ')
  const parts = [
    ...(describeCounts(sentPerStep) ? [`${describeCounts(sentPerStep)} after every step`] : []),
    ...(describeCounts(sentPerRound)
      ? [`${describeCounts(sentPerRound)} after every ${stepsPerRound} steps`]
      : []),
  ]
  const text = parts.join(', and ')
  return `${text[0].toUpperCase()}${text.slice(1)}, to every ${exchangeKind === 'mix' ? 'neighbor' : 'other worker'}.`
}
