// The CPU kernels, in AssemblyScript. They are compiled to WebAssembly with SIMD, and these are the exports of
// that module.

export {
  above,
  add,
  broadcast,
  div,
  ifFinite,
  maximum as max,
  minimum as min,
  mul,
  overRoot,
  root as sqrt,
  sub,
  sumPositions,
} from './arithmetic'
export { attention, attentionGradient, attentionScratch } from './attention'
export { addCodes, quantize } from './codes'
export { conv, convFilterGradient, convInputGradient, convScratch } from './conv'
export { copyBox, fillWith } from './copy'
export { crossEntropy } from './cross-entropy'
export { depthwise, depthwiseFilterGradient, depthwiseInputGradient, depthwiseScratch } from './depthwise'
export { embedding, embeddingGradient } from './embedding'
export { exponentiate } from './exp'
export { fold, foldGradient } from './fold'
export { hasQuantizedPatches } from './im2col'
export { decodeImages, whiten } from './images'
export { enableIntegers, int16Multiply, int16Scratch } from './int16-matmul'
export { layerNorm, layerNormGradient } from './layer-norm'
export { allocate, release } from './memory'
export { moveRunning, normApply, normGradient, normScratch, normStatistics, runningStatistics } from './normalization'
export { multiplyAdds } from './peak'
export { dropout, gelu, relu, reluGradient } from './pointwise'
export { averagePool, maxPool, maxPoolGradient, meanPool, meanPoolGradient } from './pool'
export { addProduct, productScratch } from './products'
export { resizeChannel } from './resize'
export { sketch } from './sketch'
export { squaredError } from './squared-error'
export { tapsConv, tapsFilterGradient, tapsInputGradient, tapsScratch } from './taps'
export { addClassToken, classTokenGradient, extractPatches, shiftColumns } from './tokens'
export { addScaled, euclideanNorm, findLargeEntries, scale } from './vector'
export { setWindow } from './window'
export { winogradConv, winogradConvScratch, winogradFilterGradient, winogradFilterScratch, winogradInputGradient } from './winograd'
