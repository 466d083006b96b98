export {
  everyLink,
  type GossipRound,
  type Graph,
  graphOf,
  isChanging,
  type MixingMatrix,
  mixingMatrix,
  type OwnGraph,
  periodOf,
  type Topology,
  type TopologyName,
  topologyNames,
  twoWayTopologies,
} from './graphs.ts'
export { MAX_GRAPH_FILE_LENGTH, ownGraphOf, readGraph, topologyOf } from './own-graph.ts'
export { gapPerRound, spectralGap } from './spectral-gap.ts'
