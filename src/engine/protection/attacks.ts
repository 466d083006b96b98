/*
 * Byzantine workers, which attack a run, and robust aggregation as the defense: which settings go
 * together, who attacks, and what attackers send or learn. A defense is overwhelmed if a worker
 * receives more Byzantine vectors than it tolerates. How a defense combines vectors is in
 * p2p/exchange/robust-aggregation.ts.
 */

import { findAlgorithm } from '../algorithms/index.ts'
import type { Examples } from '../data/shard.ts'
import { buildGraph, type Topology, type TopologyName } from '../topology/graphs.ts'
import { resolveTopology } from '../topology/own-graph.ts'
import { drawParticipants, type ParticipationSettings } from './sampling.ts'

export const attackNames = [
  'none',
  'sign-flip',
  'times-1000',
  'nan',
  'zeros',
  'label-flip',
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
/**
 * How many Byzantine vectors a defense assumes: as many as the run has attackers, or a fixed share
 * of all.
 */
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

interface AttackSettings {
  attack: (typeof attackNames)[number]
  attackers: number
  workers: number
}

/** What decides whether a defense withstands the attackers. */
export interface RobustRun extends AttackSettings, ParticipationSettings {
  robustAggregation: (typeof robustAggregationNames)[number]
  byzantineBound: (typeof byzantineBoundNames)[number]
  topology: TopologyName | 'own-graph'
  graph?: string
}

/** Says why a defense cannot withstand as many attackers as it should; null if it can. */
export function explainWeakDefense(config: RobustRun): string | null {
  const { attackers, robustAggregation } = config
  const isGossip = findAlgorithm(config.algorithm)?.partners === 'neighbors'
  const overwhelmedWorker = findOverwhelmedWorker(config)
  if (!overwhelmedWorker) return null
  const { vectorCount, byzantineCount } = overwhelmedWorker
  const sufficientDefenses = robustAggregationNames.filter(
    (name) => name !== 'none' && !findOverwhelmedWorker({ ...config, robustAggregation: name }),
  )
  const workingTopologies = isGossip
    ? robustTopologies.filter((name) => !findOverwhelmedWorker({ ...config, topology: name }))
    : []
  // This is the largest smaller number of attackers that the defense withstands.
  const toleratedAttackers = Array.from(
    { length: attackers - 1 },
    (_, i) => attackers - 1 - i,
  ).find((count) => !findOverwhelmedWorker({ ...config, attackers: count }))
  const remedies = [
    ...(workingTopologies.length > 0 ? [`the topology ${workingTopologies.join(' or ')}`] : []),
    ...(toleratedAttackers
      ? [`at most ${toleratedAttackers} ${toleratedAttackers === 1 ? 'attacker' : 'attackers'}`]
      : []),
    // More workers do not always help: on a ring, each has two neighbors whatever their number. So
    // the advice is tested with four times as many.
    ...(findOverwhelmedWorker({ ...config, workers: 4 * config.workers }) ? [] : ['more workers']),
  ]
  const requiredVectorsText = isKrum(robustAggregation) ? 'more than 2 f + 2' : 'more than 2 f'
  return (
    `allowed here: ${['none', ...sufficientDefenses].join(', ')}. A worker combines ${vectorCount} vectors, and ${byzantineCount} can be Byzantine (attackers: ${attackers}); ` +
    `${robustAggregation} needs ${requiredVectorsText} for f Byzantine ones. Or take ${remedies.join(', or ') || 'the topology complete and more workers'}`
  )
}

const isKrum = (robustAggregation: RobustRun['robustAggregation']) =>
  robustAggregation === 'krum' || robustAggregation === 'multi-krum'

/**
 * Returns how many Byzantine vectors among this many a defense tolerates: 2 f + 2 < n for Krum
 * (Blanchard et al. 2017), a minority for the others.
 */
const countTolerated = (robustAggregation: RobustRun['robustAggregation'], vectorCount: number) =>
  Math.max(0, (vectorCount - (isKrum(robustAggregation) ? 3 : 1)) >> 1)

/**
 * Finds the honest worker whose defense is overwhelmed by the most Byzantine vectors. Returns null
 * if there is none.
 */
function findOverwhelmedWorker(
  config: RobustRun,
): { vectorCount: number; byzantineCount: number } | null {
  const overwhelmedWorkers = countCombinedVectors(config).filter(
    ({ vectorCount, byzantineCount }) =>
      byzantineCount > countTolerated(config.robustAggregation, vectorCount),
  )
  return overwhelmedWorkers.sort((a, b) => b.byzantineCount - a.byzantineCount)[0] ?? null
}

/**
 * For a run that workers have left: returns a warning if its defense is too weak for those that
 * remain, and otherwise null.
 */
export function warnOfWeakenedDefense(config: RobustRun): string | null {
  const { attackers, robustAggregation, byzantineBound, workers } = config
  if (
    robustAggregation === 'none' ||
    byzantineBound === 'fixed-share' ||
    !findOverwhelmedWorker(config)
  )
    return null
  return `With ${workers} workers, ${robustAggregation} cannot withstand ${attackers} ${attackers === 1 ? 'attacker' : 'attackers'}.`
}

/**
 * Counts, for each honest worker, the vectors that it combines, its own included, and how many of
 * these can be Byzantine. The attackers are the last workers.
 */
function countCombinedVectors(
  config: RobustRun,
): { vectorCount: number; byzantineCount: number }[] {
  const { algorithm, attackers, workers } = config
  const participantCount = drawParticipants(config, workers, 0).length
  if (findAlgorithm(algorithm)?.partners !== 'neighbors')
    return workers === 1
      ? []
      : [{ vectorCount: participantCount, byzantineCount: Math.min(attackers, participantCount) }]
  if (participantCount < workers)
    return [
      { vectorCount: participantCount, byzantineCount: Math.min(attackers, participantCount - 1) },
    ]
  const honestCount = Math.max(1, workers - attackers)
  const inNeighbors = listInNeighbors(resolveTopology(config), workers)
  return inNeighbors.slice(0, honestCount).map((from) => ({
    vectorCount: from.length + 1,
    byzantineCount: from.filter((rank) => rank >= honestCount).length,
  }))
}

/**
 * Lists the in-neighbors of each worker. The list is empty if the topology does not exist for this
 * number of workers, which is reported elsewhere.
 */
function listInNeighbors(topology: Topology, workers: number): number[][] {
  try {
    const inNeighbors: number[][] = Array.from({ length: workers }, () => [])
    buildGraph(topology, workers).forEach((targets, from) => {
      for (const to of targets) inNeighbors[to].push(from)
    })
    return inNeighbors
  } catch {
    return []
  }
}

/**
 * Returns how many of a worker's vectors a defense assumes to be Byzantine: as many as there are
 * attackers, as far as it tolerates them.
 */
export function countAssumedByzantine(
  {
    attackers,
    robustAggregation,
    byzantineBound,
  }: Pick<RobustRun, 'attackers' | 'robustAggregation' | 'byzantineBound'>,
  vectorCount: number,
): number {
  if (byzantineBound === 'fixed-share') {
    if (isKrum(robustAggregation)) return countTolerated(robustAggregation, vectorCount)
    // The fixed share is a quarter, and at least one of three or more vectors.
    return vectorCount < 3 ? 0 : Math.max(1, vectorCount >> 2)
  }
  // Even after workers have left, Krum still drops the farthest outlier. It would be a plain mean
  // if it assumed no Byzantine vector.
  return Math.min(
    attackers,
    Math.max(isKrum(robustAggregation) ? 1 : 0, countTolerated(robustAggregation, vectorCount)),
  )
}

/**
 * Whether a worker is Byzantine. The attackers are the last workers, by their rank at the start of
 * the run.
 */
export const isAttacker = ({ attack, attackers, workers }: AttackSettings, rank: number): boolean =>
  attack !== 'none' && rank >= workers - attackers && rank < workers

/**
 * The factor by which a worker multiplies every vector that it sends for training. Its own training
 * is not affected.
 */
export function getAttackFactor(config: AttackSettings, rank: number): number {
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
    case 'label-flip':
      return 1
    default:
      config.attack satisfies never
      return 1
  }
}

/**
 * Returns a worker's examples with the labels that it trains on. With the attack `label-flip`,
 * the order of the classes is reversed, and regression targets are negated. They are standardized,
 * so that mirrors them at their mean.
 */
export function applyLabelAttack(
  config: AttackSettings,
  rank: number,
  { images, labels, targets }: Examples,
  classes: number,
): Examples {
  const flipsLabels = config.attack === 'label-flip' && isAttacker(config, rank)
  if (!flipsLabels) return { images, labels, targets }
  return {
    images,
    labels: labels.map((label) => classes - 1 - label),
    targets: targets?.map((target) => -target),
  }
}

/**
 * This text is part of the error of every run that has diverged. Pages recognize such stored runs
 * by it.
 */
export const DIVERGED_MESSAGE = 'training diverged'

/**
 * Says what to do about a loss that is not finite. Messages with values that are not finite are
 * never mixed in. So without an attack, the cause is that the worker's own steps were too long.
 */
export function explainDivergence({
  attack,
  attackers,
  robustAggregation,
  learningRate,
  clipNorm,
  clients,
  clientClipNorm,
}: Pick<RobustRun, 'attack' | 'attackers' | 'robustAggregation'> &
  Record<'learningRate' | 'clipNorm' | 'clients' | 'clientClipNorm', number>): string {
  if (attack === 'none') {
    const clippingTargets = [
      ...(clipNorm === 0 ? ['gradients'] : []),
      ...(clients > 0 && clientClipNorm === 0 ? ['clients'] : []),
    ]
    return `${DIVERGED_MESSAGE}; take a smaller learning rate than ${learningRate}${clippingTargets.length > 0 ? `, or clip ${clippingTargets.join(' or ')}` : ''}`
  }
  const attackerPhrase = `${attackers} ${attackers === 1 ? 'worker' : 'workers'}`
  return `${DIVERGED_MESSAGE} under the attack ${attack} of ${attackerPhrase}; take ${robustAggregation === 'none' ? 'robust aggregation' : `another aggregator than ${robustAggregation}`}, or fewer attackers`
}
