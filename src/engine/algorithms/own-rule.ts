/*
 * The algorithm whose update rule the user types as pseudocode. `engine/rules` parses and compiles
 * the text.
 */

import { z } from 'zod'
import { createMuonConfig } from '../optimizers/index.ts'
import { compileRule, formatRuleProblems, getRuleProgram } from '../rules/compile.ts'
import { isTimeVarying, topologyNames } from '../topology/graphs.ts'
import {
  createRuleAlgorithm,
  listProgramTransfers,
  needsCommonModel,
} from './from-rule/algorithm.ts'
import { findCompressible } from './from-rule/compression.ts'
import type { AlgorithmDefinition, Transfer } from './types.ts'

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
  pseudocode: ({ rule }) => rule,
  whenMembersChange: 'All vectors except the models begin again, as at the start.',
  partners: 'neighbors',
  timeVaryingTopologyNote: 'Whether it suits changing neighbors depends on its lines.',
  compressorCount: 0,
  hyperparameters,
  // A rule that communicates in every step has rounds of one step.
  stepsPerRound: ({ rule }) => {
    const program = getRuleProgram(rule)
    return listProgramTransfers(program)[0]?.period ?? program.stepsPerRound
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
  const { program } = compilation.rule
  const transfers = listProgramTransfers(program)
  const mixes = transfers.filter(({ method }) => method === 'mix')
  const hasMessages = ({ messages }: Transfer) => messages > 0
  const tracksGradients = mixes.some(
    ({ period, vectors }) => period === 1 && vectors.includes('tracker'),
  )
  return {
    ...ownRule,
    partners: findPartners(transfers),
    compressorCount: transfers.some(hasMessages) ? 1 : 0,
    ...findCompressible(program),
    whatIsSent: describeTransfers(transfers),
    ...(tracksGradients && { hasCloseModels: true }),
    ...(program.muonBeta !== null && {
      ownOptimizer: () => createMuonConfig(program.muonBeta),
      ...(tracksGradients && { tunedLike: 'gt-muon' }),
    }),
    ...(mixes.some(hasMessages) && accumulatingRestrictions),
    ...(needsCommonModel(program) && {
      whyNoSecureAggregation:
        'Its workers never average their models, from which all could continue when one of them leaves.',
    }),
  }
}

/** A rule that both gossips and averages needs a topology, so it counts as gossip. */
function findPartners(transfers: readonly Transfer[]): OwnRule['partners'] {
  if (transfers.length === 0) return 'nobody'
  return transfers.some(({ method }) => method === 'mix') ? 'neighbors' : 'everybody'
}

function describeTransfers(transfers: readonly Transfer[]): string {
  const listCount = (count: number, noun: string) =>
    count === 0 ? [] : [count === 1 ? `one ${noun}` : `${count} ${noun}s`]
  const parts = transfers.map(({ method, period, vectors, messages }) => {
    const content = [
      ...listCount(vectors.length, 'vector'),
      ...listCount(messages, 'compressed vector'),
    ].join(' and ')
    const when = period === 1 ? 'step' : `${period} steps`
    return `${content} after every ${when}, to every ${method === 'mix' ? 'neighbor' : 'other worker'}`
  })
  const text = parts.join('; ') || 'nothing'
  return `${text[0].toUpperCase()}${text.slice(1)}.`
}
