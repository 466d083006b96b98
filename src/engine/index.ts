export * from './algorithms/index.ts'
export * from './backbone/index.ts'
export * from './backends/index.ts'
export { adviceIn, asSentence, LabError, messageOf, shortened, shown, WRONG_VALUE } from './base/errors.ts'
export { randomStream, secretStream, shuffle } from './base/random.ts'
export { inBrowser } from './base/runtime.ts'
export { meanOf, medianOf, productOf, sum } from './base/sums.ts'
export type { Vector } from './base/vector.ts'
export { sleep, yieldToMessages } from './base/yield.ts'
export * from './compression/index.ts'
export { type Averaging, decode, eachValue, type FewerBits, type Message, type MessageKind, scalarCount } from './compression/message.ts'
export { withCompression } from './compression/updates.ts'
export { fingerprintOf } from './data/fingerprint.ts'
export * from './data/index.ts'
export * from './modalities/index.ts'
export { bitsPerCharacter, isText } from './modalities/text-runs.ts'
export { activate, arithmeticOf } from './models/activations.ts'
export * from './models/index.ts'
export * from './optimizers/index.ts'
export { testExamplesOf } from './pipeline/deal.ts'
export * from './pipeline/index.ts'
export { budgetOf, caveatsOf, DELTA, hasPublicNoise, type PrivacyBudget } from './protection/accountant.ts'
export {
  attackNames,
  DIVERGED,
  expectedByzantine,
  isAttacker,
  robustAggregationNames,
  sendingFactor,
  taughtExamples,
  weakenedAggregation,
} from './protection/attacks.ts'
export { type Canary, canaryOf, withCanary } from './protection/canary.ts'
export { type Guess, INVERSION_STEPS, invertGradient } from './protection/inversion.ts'
export {
  differentialPrivacyOf,
  dpSgdOf,
  hasSecureAggregation,
  MIN_SECURE_AGGREGATION_WORKERS,
  mayDifferInSize,
  privacyUnitOf,
} from './protection/privacy.ts'
export {
  apart as ruleApart,
  inOneLine as ruleInOneLine,
  labelAmong as ruleLabel,
  nameIn as nameOfRule,
  numbersIn as numbersInRule,
  ruleOf,
  type Trial,
  type TrialState,
  tryRule,
  withName as withRuleName,
  withNumber,
} from './rules/index.ts'
export * from './selection/index.ts'
export * from './settings/index.ts'
export * from './tables/index.ts'
export { byName, foldedName, joinNames, MAX_CLASS_NAME_LENGTH, MAX_CLASSES, MAX_TAUGHT, splitNames } from './text/class-names.ts'
export { allowedNames, didYouMean } from './text/near-names.ts'
export { decodeText, parseJsonText, TextError, textStream } from './text/text-bytes.ts'
export { describeRange, type NumberRange, numbersIn, readAllowed, readNumber, type TypedNumber } from './text/typed-number.ts'
export * from './topology/index.ts'
export * from './trained/index.ts'
export { type Provenance, readProvenance, splitOf } from './trained/provenance.ts'
export type { AsGiven } from './trained/trained-model.ts'
export { type CalibrationParts, calibrate } from './trainer/calibration.ts'
export { STEPS_IN_TURN } from './trainer/client-rounds.ts'
export {
  beginExchange,
  type Communicator,
  type DryRounds,
  exchangeVectors,
  RosterChanged,
  type RoundArray,
  type RoundTimes,
  type SentBytes,
  tradeCounted,
  type VectorShape,
  type WholeArray,
  weightedAverage,
  withNumbers,
} from './trainer/communicator.ts'
export { noisyGradient } from './trainer/dp-sgd.ts'
export { Evaluator } from './trainer/evaluation.ts'
export {
  type EvaluationEvent,
  evaluationEvent,
  type FinishedEvent,
  inOrder,
  type MetricEvent,
  measured,
  metricEvent,
  type PayloadByKind,
  type PayloadKind,
  payloadKinds,
  type RefusedEvent,
  readMetricEvent,
  type StepEvent,
  stepEvent,
  type VectorKind,
  type ViewEvent,
  type WaitedFor,
} from './trainer/events.ts'
export {
  balancedChoice,
  type Insight,
  type JointPredictions,
  type LearningClients,
  learnedIn,
  type Predictions,
  SHARD_SAMPLE,
  STRIP_IMAGES,
  uniformChoice,
} from './trainer/insight.ts'
export { wilsonInterval } from './trainer/metrics.ts'
export { keepsOwnState } from './trainer/model-state.ts'
export { OwnTensors } from './trainer/own-tensors.ts'
export { learningAtOnce, ownStepsPerRound, type Participation, participantsOf, participationAt } from './trainer/participation.ts'
export { evaluationCount, exchangeGraph, isCompressed, nextEvaluation, roundUp } from './trainer/rounds.ts'
export { learningRateAt } from './trainer/schedule.ts'
export { SharedDevice } from './trainer/shared-device.ts'
export type { Standing } from './trainer/trainer.ts'
export { Trainer, type TrainerParts } from './trainer/trainer.ts'
export type { OnDevice, Snapshot, WorkerState } from './trainer/worker-state.ts'
