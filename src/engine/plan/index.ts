export { type Box, type BoxAxis, cropped, mergedAxes, reversed, transposed, volumeOf } from './boxes.ts'
export { compilePlan, type NetworkPlan, RESULTS } from './compile.ts'
export {
  type ChannelShape,
  type ConvShape,
  convFlops,
  isDepthwise,
  isPlain,
  type Norm,
  type Operation,
  type OperationOf,
  type Region,
  readsBase,
  regionsOf,
  type SquaresShape,
  tapsOf,
  type WindowShape,
} from './operations.ts'
export { pairUp } from './pairs.ts'
export type { Purpose } from './writer.ts'
