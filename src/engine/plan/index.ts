export { compilePlan, type NetworkPlan, RESULTS } from './compile.ts'
export {
  type ChannelShape,
  type ConvShape,
  convFlops,
  type Norm,
  type Operation,
  type OperationOf,
  type Region,
  readsBase,
  regionsOf,
  type SquaresShape,
} from './operations.ts'
export { pairUp } from './pairs.ts'
export type { Purpose } from './writer.ts'
