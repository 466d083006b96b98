/*
 * Quasi-global momentum takes up the movement that gossip causes. That feedback is stable if the
 * mixing matrix is fixed and symmetric, with eigenvalues of at least -1/3. On other graphs, the
 * models swing further and further apart, unless the momentum takes up only a share: the pull. A
 * lazy matrix, (I + W) / 2, would mend the torus, but no directed or time-varying graph.
 */

import { isChanging, type TopologyName } from '../topology/graphs.ts'
import { ownGraphOf } from '../topology/own-graph.ts'

const PULL = { fixed: 0.25, timeVarying: 0.15, compressed: 0.1 }

interface Gossip {
  algorithm: { id: string }
  topology: TopologyName | 'own-graph'
  graph?: string
  participation?: number
  dropRate?: number
  compressUpdates?: boolean
  compressor?: { id: string; ratio?: number }
  valueBits?: number
}

/** The share of gossip's movement that a quasi-global momentum takes up in a run. */
export const pullOf = (run: Gossip): number => Math.min(pullOnGraph(run), pullWithCompression(run))

/**
 * Compressed gossip acts on public copies, which lag behind the models, and late feedback swings up
 * too.
 */
function pullWithCompression({ compressUpdates, compressor, valueBits = 32 }: Gossip): number {
  const ratio = compressor?.ratio ?? 1
  const isNearlyExact = ratio === 1 && valueBits >= 8 && compressor?.id !== 'sign'
  return !compressUpdates || isNearlyExact ? 1 : Math.min(PULL.compressed, ratio / 2)
}

function pullOnGraph({
  algorithm,
  topology,
  graph,
  participation = 1,
  dropRate = 0,
}: Gossip): number {
  const own = ownGraphOf({ topology, graph })
  // A directed graph of the user's may mix far more slowly than the exponential one.
  if (isChanging(topology) || participation < 1 || own?.isSymmetric === false)
    return PULL.timeVarying
  if (own && own.eigenvalueFloor < -1 / 3) return PULL.fixed
  // Lost messages make a graph directed. QG-DSUM stays stable then, and its stored runs must keep
  // their results.
  const isUpset = dropRate > 0 && algorithm.id !== 'qg-dsum'
  return ['torus', 'exponential', 'kautz'].includes(topology) || isUpset ? PULL.fixed : 1
}

/** The pull as a factor in a box, where 1 is left out. */
export const factorOf = (pull = 1): string => (pull === 1 ? '' : `${pull} `)

export const pullOnOtherGraphs = `To stay stable, its momentum takes up only ${PULL.timeVarying} of the movement that gossip causes, and ${PULL.fixed} on the torus, the exponential and the Kautz graph. This is the lab’s own change.`
