/* What the rest of the lab may import from the engine, by subject. */

// Training algorithms: their definitions, their pseudocode, and what they see of a step.

export { createRuleAlgorithm } from './algorithms/from-rule/algorithm.ts'
export {
  type AlgorithmConfig,
  algorithms,
  findAlgorithm,
  findPartnerKind,
  getEffectiveOptimizer,
  stepsPerRound,
} from './algorithms/index.ts'
export {
  buildEquations,
  formatPseudocode,
  formatPseudocodeAsRule,
  toOwnRuleMacroName,
  typesetName,
} from './algorithms/pseudocode.ts'
export { choosePull } from './algorithms/pull.ts'
export type {
  Algorithm,
  AlgorithmDefinition,
  AlgorithmParts,
  StepContext,
} from './algorithms/types.ts'
export { computeUpdateDirection, takeObservedStep } from './algorithms/watch.ts'

// Backends, which compute a model on the CPU or with WebGPU.

export { chooseBackend, isOnGpu, isWgsl } from './backends/choose.ts'
export { closeGpuForGood, configureNodeGpu, hasFloat16Shaders } from './backends/gpu.ts'
export {
  loadGpuEstimator,
  loadPlanBytes,
  openBackend,
  openCpu,
  openHelper,
  openSeparateGpu,
  profileStep,
} from './backends/index.ts'
export { createFloat64VectorSpace, createPlainVectorSpace } from './backends/plain/device.ts'
export type { KernelTime, StepProfile } from './backends/step-profile.ts'
export {
  type Backend,
  type BackendChoice,
  type BackendName,
  backendNames,
  type CompiledBackendName,
  compiledBackendNames,
  type ModelRunner,
  type SelfTest,
  type ThreadPort,
  type WgslName,
} from './backends/types.ts'
export type { DispatchWork } from './backends/wgsl/estimate.ts'

// Basics: errors, the debug log, seeded random numbers, vectors and messages.

export { addDebugChannels, logIgnored, takeDebugChannels } from './base/debug-log.ts'
export type { QuantizedBits } from './base/device.ts'
export {
  asSentence,
  extractAdvice,
  formatNameList,
  getErrorMessage,
  LabError,
  quoteValue,
  truncateText,
  WRONG_VALUE_PATTERN,
} from './base/errors.ts'
export type { LowRankMessage } from './base/low-rank.ts'
export { LARGE_MODEL_SIZE, Memory } from './base/memory.ts'
export {
  type AveragingOptions,
  addToArray,
  countScalars,
  type DeviceMessage,
  listEntries,
  type Message,
  type MessageSum,
  type PayloadKind,
  payloadKinds,
  readMessage,
  type VectorKind,
  type WireMessage,
} from './base/message.ts'
export {
  createNormalSampler,
  mixBits,
  type RandomSource,
  randomStream,
  secretStream,
  shuffle,
} from './base/random.ts'
export { inBrowser } from './base/runtime.ts'
export { computeMean, computeMedian, computeProduct, sum } from './base/sums.ts'
export type { Vector } from './base/vector.ts'
export { sleep, yieldToMessages } from './base/yield.ts'
export { viewAsMessage } from './compression/device-message.ts'
export { averageVectors, replaceVectors } from './trainer/vector-rounds.ts'

// Compressors, which choose the part of a vector that is sent.

export { createBlockCompressor } from './compression/block.ts'
export {
  compressorSchema,
  compressors,
  createCompressor,
  createWorkerCompressors,
  resolveResetCompressor,
} from './compression/index.ts'
export { exactTopK } from './compression/top-k.ts'
export type { Compressor } from './compression/types.ts'

// Data sets: their formats and files, their partition into shards, and batches.

export { backbone } from './data/backbone.ts'
export { BatchStream } from './data/batches.ts'
export { createInMemoryClients, openClients } from './data/clients.ts'
export {
  countImageBytes,
  type Dataset,
  type DatasetManifest,
  type HuggingFaceVersion,
  type ImageShape,
  type NamedBytes,
  type OfficialFiles,
  type OpenDataset,
  ownImageSizes,
  type PublishedDataset,
  type PublishedFile,
  type PythonVersion,
} from './data/dataset.ts'
export {
  type InputSettings,
  resolveInputFormat,
  resolveRawDataFormat,
  toTableInputFormat,
} from './data/input-format.ts'
export {
  type ColumnLayout,
  countColumnFeatures,
  countTableFeatures,
  getTargetBins,
  isRegressionLayout,
  MAX_COLUMNS,
  MAX_FEATURES,
  type Notation,
  notationSchema,
  parseTableLayout,
  shouldCrossValidate,
  steppedTargetValues,
  type TableLayout,
} from './data/layout.ts'
export {
  imageFormatSchema,
  listStoredFiles,
  parseManifest,
  type StoredFile,
} from './data/manifest.ts'
export { describeUnofficialOrder } from './data/official-order.ts'
export {
  findImportedInputShape,
  IMAGE_STATISTICS_SYNTAX,
  MAX_IMAGE_SIZE,
  MIN_IMAGE_SIZE,
  parseImageStatistics,
  resolveOwnImageFormat,
  toOwnImageSettings,
} from './data/own-format.ts'
export { getOwnIndices, MAX_INDICES_FILE_LENGTH, parseOwnIndices } from './data/own-indices.ts'
export { partitionByOwner } from './data/owners.ts'
export {
  computeEffectiveClasses,
  drawPartition,
  findMainClasses,
  hasUnequalGroups,
  type Partition,
} from './data/partition.ts'
export {
  buildNextTokenBatch,
  createPassageSplitter,
  PASSAGE_BYTES,
  splitIntoPassages,
} from './data/passages.ts'
export { type PreparedDataset, preparedFileNames, prepareImages } from './data/prepare.ts'
export { openPreparedDataset } from './data/prepared-dataset.ts'
export {
  keepsGivenTestSet,
  type Provenance,
  parseProvenance,
  pickSplitSettings,
} from './data/provenance.ts'
export { resizeBicubic } from './data/resize.ts'
export { createRowFormat, dequantizeFeature, quantizeFeature } from './data/rows.ts'
export { cifarFormats, selectCifarFiles } from './data/sets/cifar-formats.ts'
export {
  getFileFormat,
  isPublishedDatasetName,
  listMissingIdxFiles,
  listPublishedFiles,
  type PublishedDatasetName,
  publishedDatasetNames,
  publishedDatasets,
  recognizeDatasetFiles,
  recognizeIdxFile,
  toOfficialIdxName,
} from './data/sets/index.ts'
export { readMatVariables } from './data/sets/mat.ts'
export { readPickle } from './data/sets/pickle.ts'
export { numpyArrayGlobals, parsePickledArray } from './data/sets/pickled-array.ts'
export { shapes10 } from './data/shapes10.ts'
export {
  countExamplesByClass,
  type Examples,
  listPartitionRecords,
  loadEvaluationSet,
  loadShard,
  loadShardSample,
  loadTestSplit,
  selectExamples,
} from './data/shard.ts'
export { applyFeatureShift } from './data/shift.ts'
export { speeches } from './data/speeches.ts'
export {
  type Batch,
  buildNormalizationTable,
  normalizeImages,
  type StoredImages,
} from './data/stored-images.ts'
export { createDetokenizer, detokenize, tokenize } from './data/vocabulary.ts'
export { type RangeReadable, unpackZip, type ZippedFile } from './data/zip.ts'

// Modalities: what follows from learning images, text or tables.

export {
  canSplitAnew,
  findContentSplit,
  findParentOnSameData,
  hasFormerSplit,
} from './modalities/content-split.ts'
export { getDataTraits } from './modalities/data-traits.ts'
export { describeMissingClasses } from './modalities/images.ts'
export {
  computeAssignedClassShare,
  countAssignedExamples,
  findUserData,
  getDataNouns,
  getModality,
  getModelModality,
  getTask,
  hasUnevenShards,
  type Modality,
  modalities,
  scores,
  usesBackbone,
} from './modalities/index.ts'
export {
  type DataChoice,
  MIN_EXAMPLES,
  type Nouns,
  type Task,
  type UserData,
} from './modalities/modality.ts'
export { bitsPerCharacter, isText } from './modalities/text-runs.ts'

// Models as graphs of layers, their parameter groups and their initial values.

export { activate, createArithmetic } from './models/activations.ts'
export { packBackbone } from './models/backbone-file.ts'
export { ModelBuilder } from './models/builder.ts'
export { embeddingModel, isPretrained, pickLoraSettings, withBackbone } from './models/dinov2.ts'
export { isTextModel } from './models/gpt.ts'
export { copyToLayout, getSharedPart, hasFrozen, hasGroups, withGroups } from './models/groups.ts'
export {
  addGraphStep,
  countHeadClasses,
  findGraphHead,
  type GraphStep,
  IMPORT_LIMITS,
  isImported,
  isOnnxFile,
  type LayerGraph,
  listGraphTensors,
  normalizations,
  type OriginalTensor,
  readLayerGraph,
  readStrippedGraph,
  stripGraphSteps,
} from './models/imported.ts'
export { buildModel, type ModelName, modelNames } from './models/index.ts'
export { getSharedInitialParameters, initialParameters, initialState } from './models/initialize.ts'
export {
  type Layer,
  type Lora,
  type Model,
  type Parameter,
  WHITENING_SIDE,
} from './models/types.ts'

// The optimizers of a worker's local steps.

export {
  getGradientDecay,
  type OptimizerConfig,
  optimizerSchema,
  optimizers,
} from './optimizers/index.ts'

// Privacy, Byzantine attacks and the defenses against them.

export { computeNoiseDeviation, DELTA, planThresholding } from './protection/accountant.ts'
export {
  attackNames,
  countAssumedByzantine,
  DIVERGED_MESSAGE,
  getAttackFactor,
  isAttacker,
  robustAggregationNames,
  warnOfWeakenedDefense,
} from './protection/attacks.ts'
export { type Canary, type Exposure, parseCanary } from './protection/canary.ts'
export {
  applyPrivacySwitch,
  findDifferentialPrivacy,
  getPrivacyUnit,
  hasSecureAggregation,
  isPrivacySwitch,
  MIN_SECURE_AGGREGATION_WORKERS,
  privacySwitches,
} from './protection/privacy.ts'
export { drawParticipants } from './protection/sampling.ts'

// Update rules that users type as pseudocode.

export { compileRule, type Rule } from './rules/compile.ts'
export { MAX_RULE_CHARACTERS } from './rules/syntax.ts'
export { ASSIGNMENT_SEPARATOR } from './rules/time-indices.ts'
export type { Equation } from './rules/typeset.ts'

// Choosing a device's fastest backend, and measuring its speed.

export {
  getSpeedKey,
  measureRunSpeed,
  measureSpeedOn,
  type RunSpeed,
} from './selection/run-speed.ts'
export {
  BackendSelector,
  type SelectedBackend,
  type SelectorOptions,
} from './selection/selector.ts'
export {
  type BackendLoop,
  createTrainingLoop,
  loopSettings,
  type TrainingLoop,
  timeLoops,
} from './selection/training-loop.ts'
export { TUNING_LOCK_TIMEOUT_MS, type TuningStore } from './selection/tuning-store.ts'
export { getWorkload, measureCpuStepMs, measureSustainedStepMs } from './selection/workload.ts'

// A run's settings: their schema, recipes, validation and stored versions.

export { getWorkerBatchSize, resetMeasuredBatchSizes } from './settings/batch-sizes.ts'
export { ConfigError, type ConfigIssue, toConfigIssue } from './settings/errors.ts'
export {
  countImagesPerStep,
  countRoundsPerEpoch,
  getMaxWorkersForClients,
  getProgressUnit,
  type StepOrRound,
  usesClientSampling,
} from './settings/fields/clients.ts'
export { MAX_WORKERS } from './settings/fields/communication.ts'
export { isPersonalized, loraSettings } from './settings/fields/fine-tuning.ts'
export {
  type RunConfig,
  type RunConfigInput,
  runConfigSchema,
  settingDefinitions,
} from './settings/fields/index.ts'
export { buildBaseModel, canModelLearnFrom, listModelsForData } from './settings/fields/model.ts'
export { settingGroupNames } from './settings/fields/setting.ts'
export {
  countCalibrationImagesPerWorker,
  countImagesPerWorker,
  MAX_BATCH_SIZE,
} from './settings/fields/training.ts'
export type { SettingOrigin } from './settings/layers.ts'
export {
  CONFIG_VERSION,
  isConfigVersion,
  migrateProvenance,
  migrateSettingNames,
  migrateSettings,
  migrateSweepSettings,
  readPastConfig,
} from './settings/migrate.ts'
export { inferChoices, isSameConfig } from './settings/minimal-choices.ts'
export {
  explainOldName,
  findRenamedValue,
  renamedSettings,
  toOldValue,
} from './settings/old-names.ts'
export {
  choosableSettingNames,
  filterValues,
  findDifferingPaths,
  isChoosablePath,
  isCompleteConfig,
  isObject,
  parseChoices,
  type SettingValues,
  toSettingName,
  toSettingPath,
} from './settings/paths.ts'
export { NO_SECURE_AGGREGATION_NOTE } from './settings/recipes/data.ts'
export { countEpochExamples } from './settings/recipes/epoch.ts'
export {
  namedRecipes,
  type RecipeName,
  recipeNames,
  slowNetworkSettings,
} from './settings/recipes/named.ts'
export {
  buildTableRecipe,
  computeStatisticsRho,
  DEFAULT_EPSILON,
} from './settings/recipes/tables.ts'
export {
  isSettingKept,
  listNoteTexts,
  parseRunConfig,
  resolveConfig,
  tryResolveConfig,
} from './settings/resolve.ts'
export {
  countEvaluations,
  describeNetwork,
  findExchangeGraph,
  findNextEvaluation,
  findRoundEnd,
  getAlgorithmWithCompression,
  getMaxSplitExamples,
  getQuickEvaluationSizes,
  hasQuickEvaluations,
  usesCompressor,
} from './settings/rounds.ts'
export { getRunPartition } from './settings/run-partition.ts'
export {
  getRunIdentity,
  resolveSettingsFile,
  resolveStored,
  type StoredConfig,
  toStoredConfig,
} from './settings/stored.ts'
export type {
  ResolvedSettings,
  ResolveOptions,
  SettingsFile,
  UserDataFacts,
} from './settings/types.ts'
export { describeSentVectors } from './settings/upload.ts'

// Reading what people type: names, numbers and text files.

export {
  compareNames,
  joinNames,
  MAX_CLASS_NAME_LENGTH,
  MAX_CLASSES,
  splitNames,
  toComparableName,
} from './text/class-names.ts'
export { parseJsonText, toStrictJson } from './text/json-text.ts'
export { describeAllowedNames, didYouMean } from './text/near-names.ts'
export {
  createTextDecoder,
  createTextStream,
  decodeText,
  SAVE_AS_UTF8,
  TextError,
} from './text/text-bytes.ts'
export {
  describeAllowedNumbers,
  describeRange,
  type NumberRange,
  readNumber,
  readNumberInRange,
  type TypedNumber,
  toAsciiDigits,
} from './text/typed-number.ts'

// The graphs over which workers gossip, and their mixing matrices.

export {
  buildGraph,
  buildUnionGraph,
  type GossipRound,
  isTimeVarying,
  type MixingMatrix,
  mixingMatrix,
  type Topology,
  type TopologyName,
  topologyNames,
} from './topology/graphs.ts'
export { MAX_GRAPH_FILE_LENGTH, readGraph, resolveTopology } from './topology/own-graph.ts'
export { gapPerRound, spectralGap } from './topology/spectral-gap.ts'

// One worker's training loop, what it needs of the network, and the events that it reports.

export { listTransfers } from './algorithms/transfers.ts'
export { createRunner, foldStandardization } from './backends/standardized-runner.ts'
export { computeExampleKeys, countDpPasses } from './data/dp-batches.ts'
export { USER_DATA_TEST_SHARE } from './data/shard.ts'
export {
  convertEpsilonToRho,
  convertRhoToEpsilon,
  FIXED_BATCH_RHO_FACTOR,
  findNoiseMultiplier,
} from './protection/accountant.ts'
export { hasDpOnOwnData, hidesClassCounts } from './protection/own-data.ts'
export { findDpSgd } from './protection/privacy.ts'
export { roundDownCount } from './protection/public-size.ts'
export { countStepsOfLongestPeriod } from './settings/periods.ts'
export { MAX_NOISE_MULTIPLIER } from './settings/recipes/tables.ts'
export {
  countRunSteps,
  describeBudget,
  isLengthSetting,
  lengthSettings,
  refuseTwoLengths,
} from './settings/run-length.ts'
export {
  beginExchange,
  type Communicator,
  type FixedPointArray,
  RosterChanged,
  type RoundArray,
  type RoundMessage,
  type RoundTimes,
  type SentBytes,
  tradeModelSums,
} from './trainer/communicator.ts'
export {
  createStateFromModel,
  DeviceLoader,
  MODEL_VECTOR_NAME,
  type RunModel,
} from './trainer/device-loader.ts'
export { computeNoisyGradient } from './trainer/dp-sgd.ts'
export {
  type DatasetCopy,
  type EvaluationEvent,
  evaluationEvent,
  type FinishedEvent,
  type MetricEvent,
  metricEvent,
  numberOrNaN,
  type PayloadByKind,
  type RefusedEvent,
  readMetricEvent,
  type StepEvent,
  sortEvents,
  stepEvent,
  type ViewEvent,
  type WaitedFor,
} from './trainer/events.ts'
export {
  type ClientProgress,
  countTrainedClients,
  type Insight,
  type JointPredictions,
  type Predictions,
  SHARD_PREVIEW_IMAGES,
  STRIP_IMAGES,
  sampleBalanced,
  sampleUniformly,
} from './trainer/insight.ts'
export { isFinalEvaluation, reachesTarget } from './trainer/metrics.ts'
export { countUnfrozenSteps, findFreezeStep } from './trainer/model-state.ts'
export {
  countActiveWorkers,
  countLocalSteps,
  findParticipation,
  type Participation,
} from './trainer/participation.ts'
export {
  computePrivacyBudget,
  describePrivacyCaveats,
  hasPublicNoise,
  type PrivacyBudget,
} from './trainer/privacy-budget.ts'
export { countFinishingWorkers, findRemovalStep, WorkerRemoved } from './trainer/removal.ts'
export { keepOnlyModel } from './trainer/saving.ts'
export { computeLearningRate } from './trainer/schedule.ts'
export {
  lacksLocalResults,
  lacksPersonalizedResults,
  toSharedEvent,
} from './trainer/shared-events.ts'
export { findReasonAgainstSketches } from './trainer/sketcher.ts'
export {
  buildTrainedModel,
  getInputShape,
  joinWeights,
  type LibraryInputFormat,
  listTensors,
  readStartingSnapshot,
  type Tensor,
  type TrainedModel,
} from './trainer/trained-model.ts'
export { Trainer } from './trainer/trainer.ts'
export type { JoinKind, TrainerOptions } from './trainer/trainer-options.ts'
export { WorkerBatches } from './trainer/worker-batches.ts'
export type { WorkerData } from './trainer/worker-data.ts'
export type { Snapshot, WorkerState } from './trainer/worker-state.ts'
