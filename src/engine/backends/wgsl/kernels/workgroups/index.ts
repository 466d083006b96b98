export { conv, convInputGradient, findSlabs } from './conv.ts'
export { groupNorm, groupNormGradient } from './group-norm.ts'
export { layerNorm, layerNormGradient } from './layer-norm.ts'
