export {
  everyLink,
  type GossipRound,
  type Graph,
  graphOf,
  isChanging,
  type MixingMatrix,
  mixingMatrix,
  periodOf,
  type TopologyName,
  topologyNames,
  twoWayTopologies,
} from './graphs.ts'
export { gapPerRound, spectralGap } from './spectral-gap.ts'
