export { classify } from './classify.ts'
export { continueText, DEFAULT_TEMPERATURE, type WritingOptions } from './continue-text.ts'
export { type Exposure, exposedBits, exposureOf } from './exposure.ts'
export { joinedWeights, modelOf, pictureShapeOf, startingFrom, type Tensor, type TrainedModel, tensorsOf } from './trained-model.ts'
