/*
 * Byzantine workers, which attack a run, and robust aggregation as the defense: which settings go
 * together, who attacks, and what attackers send or learn. How a defense combines vectors is in
 * p2p/exchange/robust-aggregation.ts.
 */

import { findAlgorithm } from '../algorithms/index.ts'
import type { Examples } from '../data/shard.ts'
import { graphOf, type Topology, type TopologyName } from '../topology/graphs.ts'
import { topologyOf } from '../topology/own-graph.ts'
import { participantsOf, type Sampled } from './sampling.ts'

export const attackNames = [
  'none',
  'sign-flip',
  'times-1000',
  'nan',
  'zeros',
  'wrong-labels',
] as const
export const robustAggregationNames = [
  'none',
  'clipping',
  'trimmed-mean',
  'median',
  'krum',
  'multi-krum',
  'geometric-median',
] as const
export const byzantineBoundNames = ['attackers', 'fixed-share'] as const

/**
 * Topologies on which a defense works. In the others, some workers receive from a single neighbor
 * in some rounds, and have nobody to compare it with.
 */
export const robustTopologies: readonly RobustRun['topology'][] = [
  'ring',
  'complete',
  'torus',
  'exponential',
]

interface Attacked {
  attack: (typeof attackNames)[number]
  attackers: number
  workers: number
}

/** What decides whether a defense withstands the attackers. */
export interface RobustRun extends Attacked, Sampled {
  defence: (typeof robustAggregationNames)[number]
  defendAgainst: (typeof byzantineBoundNames)[number]
  topology: TopologyName | 'own-graph'
  graph?: string
}

/** Says why a defense cannot withstand as many attackers as it should; null if it can. */
export function weaknessOf(config: RobustRun): string | null {
  const { attackers, defence } = config
  const isGossip = findAlgorithm(config.algorithm)?.partners === 'neighbors'
  const overrun = overrunOf(config)
  if (!overrun) return null
  const { combined, wrong } = overrun
  const others = robustAggregationNames.filter(
    (name) => name !== 'none' && !overrunOf({ ...config, defence: name }),
  )
  const graphs = isGossip
    ? robustTopologies.filter((name) => !overrunOf({ ...config, topology: name }))
    : []
  const fewer = Array.from({ length: attackers - 1 }, (_, i) => attackers - 1 - i).find(
    (count) => !overrunOf({ ...config, attackers: count }),
  )
  const ways = [
    ...(graphs.length > 0 ? [`the topology ${graphs.join(' or ')}`] : []),
    ...(fewer ? [`at most ${fewer} ${fewer === 1 ? 'attacker' : 'attackers'}`] : []),
    // On a ring, a worker has two neighbors however many there are.
    ...(overrunOf({ ...config, workers: 4 * config.workers }) ? [] : ['more workers']),
  ]
  const rule = isKrum(defence) ? 'more than 2 f + 2' : 'more than 2 f'
  return (
    `allowed here: ${['none', ...others].join(', ')}. A worker combines ${combined} vectors, and ${wrong} can be Byzantine (attackers: ${attackers}); ` +
    `${defence} needs ${rule} for f Byzantine ones. Or take ${ways.join(', or ') || 'the topology complete and more workers'}`
  )
}

const isKrum = (defence: RobustRun['defence']) => defence === 'krum' || defence === 'multi-krum'

/**
 * How many Byzantine vectors among this many a defense withstands: 2 f + 2 < n for Krum (Blanchard
 * et al. 2017), a minority for the others.
 */
const withstood = (defence: RobustRun['defence'], combined: number) =>
  Math.max(0, (combined - (isKrum(defence) ? 3 : 1)) >> 1)

/**
 * The vectors that a worker combines, if more of them can be false than the defense withstands.
 * Null if that happens to no honest worker.
 */
function overrunOf(config: RobustRun): { combined: number; wrong: number } | null {
  const overrun = combinedVectors(config).filter(
    ({ combined, wrong }) => wrong > withstood(config.defence, combined),
  )
  return overrun.sort((a, b) => b.wrong - a.wrong)[0] ?? null
}

/**
 * For a run that some have left: says that its defense is too weak for the workers that remain.
 * Null if it is not, or if nothing is checked.
 */
export function weakenedAggregation(config: RobustRun): string | null {
  const { attackers, defence, defendAgainst, workers } = config
  if (defence === 'none' || defendAgainst === 'fixed-share' || !overrunOf(config)) return null
  return `With ${workers} workers, ${defence} cannot withstand ${attackers} ${attackers === 1 ? 'attacker' : 'attackers'}.`
}

/**
 * How many vectors honest workers combine, their own included, and how many of these can be false.
 * The attackers are the last workers.
 */
function combinedVectors(config: RobustRun): { combined: number; wrong: number }[] {
  const { algorithm, attackers, workers } = config
  const present = participantsOf(config, workers, 0).length
  if (findAlgorithm(algorithm)?.partners !== 'neighbors')
    return workers === 1 ? [] : [{ combined: present, wrong: Math.min(attackers, present) }]
  if (present < workers) return [{ combined: present, wrong: Math.min(attackers, present - 1) }]
  const honest = Math.max(1, workers - attackers)
  const heard = heardBy(topologyOf(config), workers)
  return heard.slice(0, honest).map((from) => ({
    combined: from.length + 1,
    wrong: from.filter((rank) => rank >= honest).length,
  }))
}

/**
 * Whom each worker hears. Empty if the topology does not exist for so many workers, which is
 * reported elsewhere.
 */
function heardBy(topology: Topology, workers: number): number[][] {
  try {
    const heard: number[][] = Array.from({ length: workers }, () => [])
    graphOf(topology, workers).forEach((targets, from) => {
      for (const to of targets) heard[to].push(from)
    })
    return heard
  } catch {
    return []
  }
}

/**
 * How many of the vectors that a worker combines a defense takes for false: as many as there are
 * attackers, as far as it can withstand them.
 */
export function expectedByzantine(
  { attackers, defence, defendAgainst }: Pick<RobustRun, 'attackers' | 'defence' | 'defendAgainst'>,
  combined: number,
): number {
  if (defendAgainst === 'fixed-share')
    return isKrum(defence)
      ? withstood(defence, combined)
      : combined < 3
        ? 0
        : Math.max(1, combined >> 2)
  // Where others have left, Krum still leaves out the oddest vector. It would be a plain mean if it
  // took none for false.
  return Math.min(attackers, Math.max(isKrum(defence) ? 1 : 0, withstood(defence, combined)))
}

/**
 * Whether a worker is Byzantine. The attackers are the last workers, by their rank at the start of
 * the run.
 */
export const isAttacker = ({ attack, attackers, workers }: Attacked, rank: number): boolean =>
  attack !== 'none' && rank >= workers - attackers && rank < workers

/**
 * The factor by which a worker multiplies everything that it sends for training. Its own training
 * is not affected.
 */
export function sendingFactor(config: Attacked, rank: number): number {
  if (!isAttacker(config, rank)) return 1
  switch (config.attack) {
    case 'sign-flip':
      return -1
    case 'times-1000':
      return 1_000
    case 'nan':
      return Number.NaN
    case 'zeros':
      return 0
    case 'none':
    case 'wrong-labels':
      return 1
    default:
      config.attack satisfies never
      return 1
  }
}

/**
 * A worker's images with the labels that it learns. With the attack `wrong-labels`, the order of
 * the classes is reversed, and targets are mirrored at their mean.
 */
export function taughtExamples(
  config: Attacked,
  rank: number,
  { images, labels, targets }: Examples,
  classes: number,
): Examples {
  const isWrong = config.attack === 'wrong-labels' && isAttacker(config, rank)
  if (!isWrong) return { images, labels, targets }
  return {
    images,
    labels: labels.map((label) => classes - 1 - label),
    targets: targets?.map((target) => -target),
  }
}

/**
 * Stands in the reason of every run that has diverged, by which pages recognize those that they
 * have stored.
 */
export const DIVERGED = 'training diverged'

/**
 * Says what to do about a loss that is not finite. Messages with such values are never mixed, so
 * without an attack the worker's own steps were too long.
 */
export function whyDiverged({
  attack,
  attackers,
  defence,
  learningRate,
  clipNorm,
  clients,
  clipClients,
}: Pick<RobustRun, 'attack' | 'attackers' | 'defence'> &
  Record<'learningRate' | 'clipNorm' | 'clients' | 'clipClients', number>): string {
  if (attack === 'none') {
    const unclipped = [
      ...(clipNorm === 0 ? ['gradients'] : []),
      ...(clients > 0 && clipClients === 0 ? ['clients'] : []),
    ]
    return `${DIVERGED}; take a smaller learning rate than ${learningRate}${unclipped.length > 0 ? `, or clip ${unclipped.join(' or ')}` : ''}`
  }
  const who = `${attackers} ${attackers === 1 ? 'worker' : 'workers'}`
  return `${DIVERGED} under the attack ${attack} of ${who}; take ${defence === 'none' ? 'robust aggregation' : `another aggregator than ${defence}`}, or fewer attackers`
}
