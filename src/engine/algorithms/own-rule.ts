import { z } from 'zod'
import { programOf, ruleOf, toldOf } from '../rules/read.ts'
import { isChanging, topologyNames } from '../topology/graphs.ts'
import { needsCommonModel, ruleAlgorithm, type Sent, sentBy } from './from-rule/algorithm.ts'
import type { AlgorithmDefinition } from './types.ts'

/** Momentum and gossip, to begin with. */
const FIRST_RULE = `m = beta m + g
x = x - eta m
every K steps:  x = mix(x)

beta = 0.9
K = 4`

const hyperparameters = z.object({
  rule: z
    .string()
    .superRefine((text, context) => {
      const found = ruleOf(text)
      if ('problems' in found)
        context.addIssue({ code: 'custom', message: toldOf(found.problems), input: text })
    })
    .default(FIRST_RULE)
    .meta({ format: 'lines' })
    .describe('What each worker does, line by line, as a paper prints it'),
})

type OwnRule = AlgorithmDefinition<typeof hyperparameters.shape>

/** A rule that somebody has typed. */
export const ownRule: OwnRule = {
  id: 'own-rule',
  title: 'Your own rule',
  goodFor: 'A custom update that you type, as a paper prints it',
  source: 'Typed, not from a paper',
  whatIsSent: 'What its lines mix or average.',
  bytesPerStep: '4D deg / K',
  box: ({ rule }) => rule,
  whenMembersChange: 'All vectors except the models begin again, as at the start.',
  partners: 'neighbors',
  onTimeVaryingTopologies: 'Whether it suits changing neighbors depends on its lines.',
  compressors: 0,
  hyperparameters,
  // If its workers also exchange at each step, each step is a round.
  stepsPerRound: ({ rule }) => {
    const { step } = sentBy(programOf(rule))
    return step.vectors + step.messages > 0 ? 1 : programOf(rule).stepsPerRound
  },
  create: ({ rule }, parts) => ruleAlgorithm(programOf(rule), parts),
}

/** What holds for rules that add up what neighbors send, compressed. */
const addsUp = {
  topologies: {
    names: topologyNames.filter((name) => !isChanging(name)),
    reason:
      'It adds up the compressed vectors of its neighbors, which only fits neighbors that stay the same.',
  },
  whyNoRobustAggregation: 'What it adds up holds only if every change is added as it was sent.',
}

/** What is special about one rule: with whom it exchanges, and what. */
export function definitionOf(text: string): OwnRule {
  const found = ruleOf(text)
  if ('problems' in found) return ownRule
  const { how, step, round } = sentBy(found.rule.program)
  const messages = step.messages + round.messages
  return {
    ...ownRule,
    partners: how === null ? 'nobody' : how === 'mix' ? 'neighbors' : 'everybody',
    compressors: messages > 0 ? 1 : 0,
    whatIsSent: sentence(how, step, round, found.rule.program.stepsPerRound),
    ...(messages > 0 && how === 'mix' && addsUp),
    ...(needsCommonModel(found.rule.program) && {
      whyNoSecureAggregation:
        'Its workers never average their models, from which all could continue when one of them leaves.',
    }),
  }
}

function sentence(how: 'mix' | 'average' | null, step: Sent, round: Sent, steps: number): string {
  if (how === null) return 'Nothing.'
  const told = ({ vectors, messages }: Sent) =>
    [
      ...(vectors > 0 ? [vectors === 1 ? 'one vector' : `${vectors} vectors`] : []),
      ...(messages > 0
        ? [messages === 1 ? 'one compressed vector' : `${messages} compressed vectors`]
        : []),
    ].join(' and ')
  const parts = [
    ...(told(step) ? [`${told(step)} after every step`] : []),
    ...(told(round) ? [`${told(round)} after every ${steps} steps`] : []),
  ]
  const text = parts.join(', and ')
  return `${text[0].toUpperCase()}${text.slice(1)}, to every ${how === 'mix' ? 'neighbor' : 'other worker'}.`
}
