/*
 * Constraints on what workers send, and to whom. Each names settings, and has a function that
 * returns the reason why it applies to a run, or a falsy value. To drop a setting is to reset it to
 * its default. `dropStrictlyIf` makes that an error for flags, files and programs, `dropIf` only
 * for flags, and `dropLenientlyIf` never (constraint.ts). `algorithmLacks(test, text)` gives `text`
 * as the reason if the run's algorithm fails the test.
 */

import { canCompressDownlink } from '../../algorithms/compressed/updates.ts'
import { stepsPerRound } from '../../algorithms/index.ts'
import { hasUnevenShards } from '../../modalities/index.ts'
import { hasSecureAggregation, MIN_SECURE_AGGREGATION_WORKERS } from '../../protection/privacy.ts'
import { isTimeVarying, twoWayTopologies } from '../../topology/graphs.ts'
import { findOwnGraph } from '../../topology/own-graph.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { findExchangeGraph, hasGlobalAverages, usesCompressor } from '../rounds.ts'
import {
  algorithmLacks,
  type CheckedRun,
  type Constraint,
  dropIf,
  dropLenientlyIf,
  dropStrictlyIf,
  listAlgorithmsWith,
  noteNoEffectIf,
  refuseIf,
  warnIf,
} from './constraint.ts'

function explainIncompressible(run: CheckedRun): string | false {
  const { compressible, whyNoCompression } = run.algorithmDefinition
  if (compressible) return false
  const reason =
    whyNoCompression ??
    `has no dense updates that can be compressed (these have: ${listAlgorithmsWith('compressible')})`
  return `${run.formatWithValue('algorithm.id')} ${reason}`
}

const explainNoGossip = algorithmLacks(
  ({ partners }) => partners === 'neighbors',
  'does not gossip',
)

function explainNoCompression(run: CheckedRun): string | false {
  const hint = run.algorithmDefinition.compressible
    ? `, unless ${run.formatName('compressUpdates')} is set`
    : ''
  return (
    !usesCompressor(run) &&
    `${run.formatWithValue('algorithm.id')} sends without compression${hint}`
  )
}

function gossipsTrackerOnFixedGraph(run: CheckedRun): boolean {
  const { hasCloseModels, compressible = [] } = run.algorithmDefinition
  return (
    Boolean(hasCloseModels) &&
    compressible.toSorted().join() === 'model,tracker' &&
    !isTimeVarying(run.topology) &&
    run.participation === 1
  )
}

/** Heavy-ball gossip is stable only with real eigenvalues, and with messages that do not lag. */
function explainUnstableMomentum(run: CheckedRun): string | false {
  const { topology, compressor, valueBits } = run
  const isSymmetric =
    topology === 'own-graph' ? findOwnGraph(run)?.isSymmetric : twoWayTopologies.includes(topology)
  if (!isSymmetric || isTimeVarying(topology))
    return `allowed: 0 on ${topology}, because it needs a fixed, symmetric mixing matrix`
  if (run.maxStaleness > 0) return 'allowed: 0 with stale vectors, with which it diverges'
  return (
    usesCompressor(run) &&
    (compressor.id !== 'identity' || valueBits < 4) &&
    'allowed: 0 unless all values are sent, with 4 bits or more. With fewer, it diverges'
  )
}

export const communicationConstraints: Constraint[] = [
  dropStrictlyIf('compressUpdates', explainIncompressible),
  refuseIf(
    'compressUpdates',
    (run) =>
      run.compressUpdates &&
      (run.dropRate > 0 || run.maxStaleness > 0) &&
      'allowed: false with dropRate or maxStaleness, because public copies need every message in its turn',
  ),
  dropIf(['compressor', 'valueBits'], explainNoCompression),
  refuseIf(
    'compressor',
    (run) =>
      run.compressor.id === 'low-rank' &&
      usesCompressor(run) &&
      !gossipsTrackerOnFixedGraph(run) &&
      'allowed: any other. This one needs an algorithm that gossips only its model and, after every step, a gradient tracker, such as GT-Muon. The topology must be fixed, and all workers must take part',
  ),
  dropStrictlyIf(
    'valueBits',
    (run) =>
      ['byte', 'sign', 'low-rank'].includes(run.compressor.id) &&
      `${run.formatWithValue('compressor.id')} has a quantizer of its own`,
  ),
  dropIf(
    'resetCompressor',
    algorithmLacks(({ compressorCount }) => compressorCount > 1, 'has no error reset'),
  ),
  dropStrictlyIf(
    'compressDownlink',
    algorithmLacks(canCompressDownlink, 'gets no answer from a server that could be compressed'),
  ),
  dropStrictlyIf('compressDownlink', explainNoCompression),
  refuseIf(
    'compressDownlink',
    (run) =>
      run.compressDownlink &&
      usesClientSampling(run) &&
      'allowed: false with clients, which have missed earlier answers and need the whole model',
  ),
  dropIf(
    'consensusStepSize',
    (run) => explainNoGossip(run) || explainIncompressible(run) || explainNoCompression(run),
  ),

  dropLenientlyIf(
    'aggregation',
    (run) =>
      !hasGlobalAverages(run) &&
      `${run.formatWithValue('algorithm.id')} computes no global averages`,
  ),
  refuseIf(
    'aggregation',
    (run) =>
      run.compressDownlink &&
      run.aggregation !== 'server' &&
      'allowed with a compressed downlink: server',
  ),
  dropLenientlyIf(
    'float16',
    algorithmLacks(({ partners }) => partners !== 'nobody', 'sends nothing'),
  ),
  noteNoEffectIf(
    ['aggregation', 'float16'],
    (run) => usesClientSampling(run) && 'workers add up the updates of their clients exactly',
  ),
  warnIf(
    'aggregation',
    (run) =>
      run.aggregation === 'ring' &&
      findExchangeGraph(run) === 'complete' &&
      'it is for dense vectors, so compressed ones go from everyone to everyone',
  ),
  noteNoEffectIf(
    'float16',
    (run) =>
      usesCompressor(run) &&
      (run.compressUpdates || !('rule' in run.algorithm)) &&
      `it is for dense vectors, and compressed ones have ${run.formatName('valueBits')}`,
  ),
  noteNoEffectIf('links', (run) => run.isSimulated && 'simulated workers have no links'),
  dropLenientlyIf(['topology', 'graph'], explainNoGossip),
  dropStrictlyIf('gossipMomentum', explainNoGossip),
  dropStrictlyIf(
    'gossipMomentum',
    algorithmLacks(({ compressible }) => compressible, 'has its own way of gossiping'),
  ),
  refuseIf('gossipMomentum', (run) => run.gossipMomentum > 0 && explainUnstableMomentum(run)),
  refuseIf('topology', (run) => {
    const { title, topologies } = run.algorithmDefinition
    if (!topologies) return null
    const userGraph = findOwnGraph(run)
    if (userGraph)
      return (
        topologies.own?.fits(userGraph) === false &&
        `allowed with ${title}: ${topologies.own.needs}. ${topologies.reason}`
      )
    return (
      !topologies.names.includes(run.topology) &&
      `${title} runs on: ${topologies.names.join(', ')}. ${topologies.reason}`
    )
  }),
  dropStrictlyIf(
    'graph',
    (run) => run.topology !== 'own-graph' && `it is for ${run.formatName('topology')} own-graph`,
  ),
  refuseIf(
    'graph',
    (run) =>
      run.topology === 'own-graph' &&
      run.graph === '' &&
      'allowed with own-graph: edges such as 0 1;1 2, or the rows of a mixing matrix',
  ),
  refuseIf('workers', (run) => {
    const nodeCount = findOwnGraph(run)?.links.length || run.workers
    return nodeCount !== run.workers && `allowed: ${nodeCount}, one for each node of the graph`
  }),
  warnIf('graph', (run) => findOwnGraph(run)?.remarks.join('; ')),
  warnIf(
    'graph',
    (run) =>
      findOwnGraph(run)?.eigenvalueFloor === -1 &&
      !run.algorithmDefinition.usesLazyMixingMatrix &&
      'its mixing matrix can have eigenvalues below -0.7, on which momentum and gradient tracking may diverge. (I + W) / 2 has none',
  ),
  dropStrictlyIf(
    'maxStaleness',
    algorithmLacks(
      ({ staleVectorsNote }) => staleVectorsNote,
      `needs the vectors of all from the same round (these do not: ${listAlgorithmsWith('staleVectorsNote')})`,
    ),
  ),
  refuseIf(
    'maxStaleness',
    (run) =>
      run.maxStaleness > 0 &&
      isTimeVarying(run.topology) &&
      `allowed: 0 on ${run.topology}, where a worker has other neighbors in the next round`,
  ),
  dropStrictlyIf('dropRate', explainNoGossip),
  dropStrictlyIf(
    'dropRate',
    algorithmLacks(
      ({ compressorCount }) => compressorCount === 0,
      'keeps copies of its neighbors, which would be wrong after a loss',
    ),
  ),

  refuseIf(
    'participation',
    ({ participation, topology, graph, maxStaleness, algorithmDefinition }) => {
      const { title, partners, timeVaryingTopologyNote, samplesWorkers } = algorithmDefinition
      if (participation === 1) return null
      if (partners === 'nobody') return `allowed: 1 with ${title}, where nobody exchanges anything`
      if (partners === 'everybody')
        return (
          !samplesWorkers &&
          `allowed: 1 with ${title}, which needs something from every worker in each round`
        )
      if (!timeVaryingTopologyNote)
        return `allowed: 1 with ${title}, which needs the same neighbors in every round`
      if (maxStaleness > 0)
        return 'allowed: 1 if vectors may be old, because a worker then has other neighbors in each round'
      // The mixing matrix must be symmetric: if a worker skips a round, it and each neighbor keep
      // the weight that they would have given each other.
      if (topology === 'own-graph')
        return (
          !findOwnGraph({ topology, graph })?.isSymmetric &&
          'allowed: 1 with a mixing matrix that is not symmetric'
        )
      return (
        !twoWayTopologies.includes(topology) &&
        `allowed: 1 on ${topology}, whose links go one way; less than 1 on ${twoWayTopologies.join(', ')}`
      )
    },
  ),
  dropStrictlyIf(
    'removeWorkerAt',
    (run) => usesClientSampling(run) && 'the other workers would take over its clients',
  ),
  refuseIf('removeWorkerAt', (run) => {
    const minWorkers = 1 + (hasSecureAggregation(run) ? MIN_SECURE_AGGREGATION_WORKERS : 1)
    return (
      run.removeWorkerAt > 0 &&
      run.workers < minWorkers &&
      `allowed: 0, because too few would be left. It takes ${run.formatName('workers')} ${minWorkers} or more`
    )
  }),
  refuseIf('speedRatio', (run) => {
    if (run.speedRatio === 1) return null
    if (!run.algorithmDefinition.samplesWorkers)
      return `allowed: 1 with ${run.algorithmDefinition.title}, whose workers all take the same number of steps. They may differ with: ${listAlgorithmsWith('samplesWorkers')}`
    return (
      stepsPerRound(run) === 1 &&
      'allowed: 1 with a single local step, which even the slowest worker takes. Or set algorithm.localSteps to 2 or more'
    )
  }),
  refuseIf(
    'workers',
    ({ workers, algorithmDefinition: { title, maxWorkers = workers } }) =>
      workers > maxWorkers && `${title} takes at most ${maxWorkers}`,
  ),
  warnIf(
    [
      'partition',
      'alpha',
      'sizeAlpha',
      'featureSkew',
      'topology',
      'aggregation',
      'dropRate',
      'participation',
      'speedRatio',
      'robustAggregation',
    ],
    (run) =>
      run.workers === 1 &&
      !usesClientSampling(run) &&
      'it takes several workers to make a difference',
  ),
  noteNoEffectIf(
    'algorithm.weighted',
    (run) => !hasUnevenShards(run) && 'all shards have the same size',
  ),
]
