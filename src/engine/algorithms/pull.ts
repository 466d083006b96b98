/*
 * Quasi-global momentum adds to the momentum the change that gossip makes to the model. That
 * feedback is stable if the mixing matrix W is fixed and symmetric, with eigenvalues of at least
 * -1/3. On other graphs, the models oscillate and diverge, unless only a share of the change is
 * added. That share is called the pull. A lazy matrix, (I + W) / 2, would stabilize the torus, but
 * no directed or time-varying graph.
 */

import { isTimeVarying, type TopologyName } from '../topology/graphs.ts'
import { findOwnGraph } from '../topology/own-graph.ts'

const REDUCED_PULLS = { fixed: 0.25, timeVarying: 0.15, compressed: 0.1 }

interface GossipRun {
  algorithm: { id: string }
  topology: TopologyName | 'own-graph'
  graph?: string
  participation?: number
  dropRate?: number
  compressUpdates?: boolean
  compressor?: { id: string; ratio?: number }
  valueBits?: number
}

/** Returns the pull for a run's graph and compression. */
export const choosePull = (run: GossipRun): number =>
  Math.min(choosePullForGraph(run), choosePullForCompression(run))

/**
 * Compressed gossip acts on copies that lag behind the models, and delayed feedback is unstable
 * too.
 */
function choosePullForCompression({
  compressUpdates,
  compressor,
  valueBits = 32,
}: GossipRun): number {
  const ratio = compressor?.ratio ?? 1
  const isNearlyExact = ratio === 1 && valueBits >= 8 && compressor?.id !== 'sign'
  return !compressUpdates || isNearlyExact ? 1 : Math.min(REDUCED_PULLS.compressed, ratio / 2)
}

function choosePullForGraph({
  algorithm,
  topology,
  graph,
  participation = 1,
  dropRate = 0,
}: GossipRun): number {
  const ownGraph = findOwnGraph({ topology, graph })
  // A directed graph of the user's may mix far more slowly than the exponential one.
  if (isTimeVarying(topology) || participation < 1 || ownGraph?.isSymmetric === false)
    return REDUCED_PULLS.timeVarying
  if (ownGraph && ownGraph.eigenvalueFloor < -1 / 3) return REDUCED_PULLS.fixed
  // Lost messages make a graph directed, which calls for a smaller pull. QG-DSUM is exempt: it
  // stays stable with the full pull, and its stored runs must keep their results.
  const losesMessages = dropRate > 0 && algorithm.id !== 'qg-dsum'
  return ['torus', 'exponential', 'kautz'].includes(topology) || losesMessages
    ? REDUCED_PULLS.fixed
    : 1
}

/** Formats the pull as a factor in pseudocode, where 1 is left out. */
export const formatPullFactor = (pull = 1): string => (pull === 1 ? '' : `${pull} `)

export const REDUCED_PULL_NOTE = `To stay stable, its momentum takes up only ${REDUCED_PULLS.timeVarying} of the movement that gossip causes, and ${REDUCED_PULLS.fixed} on the torus, the exponential and the Kautz graph. This is the lab’s own change.`
