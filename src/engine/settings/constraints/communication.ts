/* Constraints on what workers send, and to whom. */

import { takesDownlink } from '../../algorithms/compressed/updates.ts'
import { stepsPerRound } from '../../algorithms/index.ts'
import { hasUnevenShards } from '../../modalities/index.ts'
import { isChanging, twoWayTopologies } from '../../topology/graphs.ts'
import { ownGraphOf } from '../../topology/own-graph.ts'
import { hasClients } from '../fields/clients.ts'
import { exchangeGraph, isCompressed } from '../rounds.ts'
import {
  algorithmsWith,
  type Constraint,
  doubtful,
  ignored,
  inapplicable,
  inert,
  type Judged,
  refused,
  tolerated,
  unlessAlgorithm,
} from './row.ts'

const unlessCompressible = unlessAlgorithm(
  ({ compressible }) => compressible,
  `has no dense updates that can be compressed (these have: ${algorithmsWith('compressible')})`,
)
const unlessGossip = unlessAlgorithm(({ partners }) => partners === 'neighbors', 'does not gossip')

function unlessCompressed(run: Judged): string | false {
  const unless = run.definition.compressible ? `, unless ${run.name('compressUpdates')} is set` : ''
  return !isCompressed(run) && `${run.named('algorithm.id')} sends without compression${unless}`
}

export const ofCommunication: Constraint[] = [
  inapplicable('compressUpdates', unlessCompressible),
  refused(
    'compressUpdates',
    (run) =>
      run.compressUpdates &&
      (run.dropRate > 0 || run.maxStaleRounds > 0) &&
      'allowed: false with dropRate or maxStaleRounds, because public copies need every message in its turn',
  ),
  ignored(['compressor', 'valueBits'], unlessCompressed),
  inapplicable(
    'valueBits',
    (run) =>
      ['byte', 'sign'].includes(run.compressor.id) &&
      `${run.named('compressor.id')} has a quantizer of its own`,
  ),
  ignored(
    'resetCompressor',
    unlessAlgorithm(({ compressors }) => compressors > 1, 'has no error reset'),
  ),
  inapplicable(
    'compressDownlink',
    unlessAlgorithm(takesDownlink, 'gets no answer from a server that could be compressed'),
  ),
  inapplicable('compressDownlink', unlessCompressed),
  refused(
    'compressDownlink',
    (run) =>
      run.compressDownlink &&
      hasClients(run) &&
      'allowed: false with clients, which have missed earlier answers and need the whole model',
  ),
  ignored(
    'consensusStepSize',
    (run) => unlessGossip(run) || unlessCompressible(run) || unlessCompressed(run),
  ),

  tolerated(
    'aggregation',
    unlessAlgorithm(({ partners }) => partners === 'everybody', 'computes no global averages'),
  ),
  refused(
    'aggregation',
    (run) =>
      run.compressDownlink &&
      run.aggregation !== 'server' &&
      'allowed with a compressed downlink: server',
  ),
  tolerated(
    'float16',
    unlessAlgorithm(({ partners }) => partners !== 'nobody', 'sends nothing'),
  ),
  inert(
    ['aggregation', 'float16'],
    (run) => hasClients(run) && 'workers add up the updates of their clients exactly',
  ),
  doubtful(
    'aggregation',
    (run) =>
      run.aggregation === 'ring' &&
      exchangeGraph(run) === 'complete' &&
      'it is for dense vectors, so compressed ones go from everyone to everyone',
  ),
  inert(
    'float16',
    (run) =>
      isCompressed(run) &&
      !('rule' in run.algorithm) &&
      `it is for dense vectors, and compressed ones have ${run.name('valueBits')}`,
  ),
  inert('links', (run) => run.isSimulated && 'simulated workers have no links'),
  tolerated(['topology', 'graph'], unlessGossip),
  refused('topology', (run) => {
    const { title, topologies } = run.definition
    if (!topologies) return null
    const own = ownGraphOf(run)
    if (own)
      return (
        topologies.own?.fits(own) === false &&
        `allowed with ${title}: ${topologies.own.needs}. ${topologies.reason}`
      )
    return (
      !topologies.names.includes(run.topology) &&
      `${title} runs on: ${topologies.names.join(', ')}. ${topologies.reason}`
    )
  }),
  inapplicable(
    'graph',
    (run) => run.topology !== 'own-graph' && `it is for ${run.name('topology')} own-graph`,
  ),
  refused(
    'graph',
    (run) =>
      run.topology === 'own-graph' &&
      run.graph === '' &&
      'allowed with own-graph: edges such as 0 1;1 2, or the rows of a mixing matrix',
  ),
  refused('workers', (run) => {
    const nodes = ownGraphOf(run)?.links.length || run.workers
    return nodes !== run.workers && `allowed: ${nodes}, one for each node of the graph`
  }),
  doubtful('graph', (run) => ownGraphOf(run)?.remarks.join('; ')),
  doubtful(
    'graph',
    (run) =>
      ownGraphOf(run)?.eigenvalueFloor === -1 &&
      !run.definition.mixesLazily &&
      'its mixing matrix can have eigenvalues below -0.7, on which momentum and gradient tracking may diverge. (I + W) / 2 has none',
  ),
  inapplicable(
    'maxStaleRounds',
    unlessAlgorithm(
      ({ onStaleVectors }) => onStaleVectors,
      `needs the vectors of all from the same round (these do not: ${algorithmsWith('onStaleVectors')})`,
    ),
  ),
  refused(
    'maxStaleRounds',
    (run) =>
      run.maxStaleRounds > 0 &&
      isChanging(run.topology) &&
      `allowed: 0 on ${run.topology}, where a worker has other neighbors in the next round`,
  ),
  inapplicable('dropRate', unlessGossip),
  inapplicable(
    'dropRate',
    unlessAlgorithm(
      ({ compressors }) => compressors === 0,
      'keeps copies of its neighbors, which would be wrong after a loss',
    ),
  ),

  refused('participation', ({ participation, topology, graph, maxStaleRounds, definition }) => {
    const { title, partners, onTimeVaryingTopologies, samplesWorkers } = definition
    if (participation === 1) return null
    if (partners === 'nobody') return `allowed: 1 with ${title}, where nobody exchanges anything`
    if (partners === 'everybody')
      return (
        !samplesWorkers &&
        `allowed: 1 with ${title}, which needs something from every worker in each round`
      )
    if (!onTimeVaryingTopologies)
      return `allowed: 1 with ${title}, which needs the same neighbors in every round`
    if (maxStaleRounds > 0)
      return 'allowed: 1 if vectors may be old, because a worker then has other neighbors in each round'
    // If a worker skips a round, its neighbors keep the weight that they would have given each
    // other.
    if (topology === 'own-graph')
      return (
        !ownGraphOf({ topology, graph })?.isSymmetric &&
        'allowed: 1 with a mixing matrix that is not symmetric'
      )
    return (
      !twoWayTopologies.includes(topology) &&
      `allowed: 1 on ${topology}, whose links go one way; less than 1 on ${twoWayTopologies.join(', ')}`
    )
  }),
  refused('speedRatio', (run) => {
    if (run.speedRatio === 1) return null
    if (!run.definition.samplesWorkers)
      return `allowed: 1 with ${run.definition.title}, whose workers all take the same number of steps. They may differ with: ${algorithmsWith('samplesWorkers')}`
    return (
      stepsPerRound(run) === 1 &&
      'allowed: 1 with a single local step, which even the slowest worker takes. Or set algorithm.localSteps to 2 or more'
    )
  }),
  refused(
    'workers',
    ({ workers, definition: { title, maxWorkers = workers } }) =>
      workers > maxWorkers && `${title} takes at most ${maxWorkers}`,
  ),
  doubtful(
    [
      'partition',
      'alpha',
      'sizeAlpha',
      'shift',
      'topology',
      'aggregation',
      'dropRate',
      'participation',
      'speedRatio',
      'defence',
    ],
    (run) =>
      run.workers === 1 && !hasClients(run) && 'it takes several workers to make a difference',
  ),
  inert('algorithm.weighted', (run) => !hasUnevenShards(run) && 'all shards have the same size'),
]
