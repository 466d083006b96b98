/*
 * The labels that users see for settings, their options and their units. A setting is identified by
 * its dotted path in the run's configuration, such as `algorithm.beta`.
 */

import {
  getProgressUnit,
  namedRecipes,
  publishedDatasets,
  type RecipeName,
  type RunConfig,
  type StepOrRound,
  settingDefinitions,
  speeches,
} from '../../../engine/index.ts'
import { formatCount } from '../format.ts'

/**
 * Labels of nested fields for which splitting the key into words is not good enough. Top-level
 * settings define their labels in `engine/settings`.
 */
const nestedFieldLabels: Record<string, string> = {
  'algorithm.beta': 'Momentum β',
  'algorithm.s': 'Momentum kind s',
  'optimizer.matrixBeta': 'Momentum of matrices',
  'optimizer.matrixRate': 'Learning-rate factor of matrices',
  'optimizer.beta1': 'Momentum β₁',
  'optimizer.beta2': 'β₂ of squares',
  'optimizer.epsilon': 'ε',
  'privacy.dpClipNorm': 'Clipping norm',
}

/** Returns the definition of the top-level setting at this path; undefined for a nested field. */
const findSetting = (path: string) => {
  const name = path.replace(/\.id$/, '')
  return Object.hasOwn(settingDefinitions, name) ? settingDefinitions[name] : undefined
}

export function getFieldLabel(path: string): string {
  const explicitLabel =
    findSetting(path)?.label ??
    (Object.hasOwn(nestedFieldLabels, path) ? nestedFieldLabels[path] : undefined)
  if (explicitLabel) return explicitLabel
  // A path such as `topology.id`, which selects a variant, is labeled like its parent.
  const name = path.replace(/\.id$/, '').split('.').at(-1) ?? path
  const words = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

/** Returns the unit of a numeric field, if its label does not say it. */
export function getFieldUnit(path: string, progressUnit: StepOrRound): string | undefined {
  if (path === 'algorithm.localSteps') return 'steps'
  const unit = findSetting(path)?.unit
  return unit === 'steps' ? `${progressUnit}s` : unit
}

/** The labels of the values of all settings. The comments name the setting of each group. */
const optionLabels: Record<string, string> = {
  // dataset
  ...Object.fromEntries(Object.values(publishedDatasets).map(({ name, title }) => [name, title])),
  shapes10: 'Shapes-10 (built in)',
  speeches: `${speeches.title} (text)`,
  own: 'Your own images',
  'own-texts': 'Your own texts',
  'own-table': 'Your own table',
  // model
  'own-layers': 'Your own model',
  mlp: 'One hidden layer',
  'mlp-ple': 'MLP for tables',
  // startFrom
  scratch: 'scratch',
  backbone: 'the pretrained backbone',
  // partition
  iid: 'even (IID)',
  dirichlet: 'non-IID (Dirichlet)',
  'dirichlet-uneven': 'skewed, shards of uneven size',
  classes: 'a fixed number of classes each',
  owners: 'by owner',
  'own-indices': 'your own indices',
  // dirichletGroups
  tens: 'tens, as published',
  // model
  'cnn-tiny': 'Tiny CNN',
  cnn: 'Small CNN',
  'resnet20-gn': 'ResNet20 (GroupNorm)',
  'resnet20-evonorm': 'ResNet20 (EvoNorm)',
  'resnet20-bn': 'ResNet20 (BatchNorm)',
  'resnet56-gn': 'ResNet56 (GroupNorm)',
  'resnet56-bn': 'ResNet56 (BatchNorm)',
  vit: 'ViT (vision transformer)',
  'vit-sl': 'ViT for small data sets (SPT, LSA)',
  'fast-gn': 'Fast CNN (GroupNorm)',
  'fast-bn': 'Fast CNN (BatchNorm)',
  'dinov2-small': 'Pretrained ViT (DINOv2, LoRA)',
  'fast-narrow-bn': 'Fast CNN, narrow (BatchNorm)',
  'fast-wide-bn': 'Fast CNN, wide (BatchNorm)',
  logistic: 'Logistic regression',
  'cnn-niid': 'CNN of NIID-Bench',
  'cnn-dropout': 'CNN with dropout (pfl-research, FLUTE)',
  'cnn-leaf': 'CNN of LEAF',
  'cnn-fedavg': 'CNN of FedAvg for CIFAR-10',
  'gpt-tiny': 'Tiny GPT (text)',
  'gpt-small': 'Small GPT (text)',
  // backend
  wgsl: 'compiled engine on WebGPU (wgsl)',
  'wgsl-f16': 'compiled engine on WebGPU with 16-bit floats (wgsl-f16)',
  simd: 'compiled engine on the CPU (simd)',
  fma: 'compiled engine on the CPU with fused multiply-add (fma)',
  int16: 'compiled engine on the CPU with integer dot products (int16)',
  wasm: 'tfjs on WebAssembly (wasm)',
  webgpu: 'tfjs on WebGPU',
  webgl: 'tfjs on WebGL',
  cpu: 'tfjs in plain JavaScript (cpu)',
  // backend, and other settings
  auto: 'automatic',
  // resetCompressor
  matching: 'same as at each step, scaled up',
  // evaluateAveraged
  sparing: 'when it costs little',
  always: 'at every evaluation',
  // links
  webrtc: 'WebRTC, as between devices',
  direct: 'direct, within one browser',
  // topology
  'one-peer-exponential': 'one-peer exponential',
  'random-matching': 'random matching',
  'base-2': 'Base-2 graph',
  kautz: 'Kautz graph',
  'own-graph': 'your own graph',
  // schedule
  step: 'step (×0.1 at 50 % and 75 %)',
  triangle: 'triangle: up, then down',
  linear: 'linear: down to zero',
  // horizontalFlip
  random: 'at random',
  alternate: 'every second epoch',
  // attack
  'sign-flip': 'send the opposite (sign flip)',
  'times-1000': 'send 1,000 times as much',
  nan: 'send NaN (not a number)',
  zeros: 'send zeros',
  'label-flip': 'label flip',
  // byzantineBound
  attackers: 'as many as attack',
  'fixed-share': 'a fixed share, unchecked',
  // privacy
  'secure-aggregation': 'secure aggregation',
  dp: 'differential privacy (DP-SGD)',
  'secure-aggregation-and-dp': 'secure aggregation and DP-SGD',
  // optimizer
  sgd: 'SGD',
  adam: 'Adam',
  adamw: 'AdamW',
  // robustAggregation
  clipping: 'clip outliers',
  'trimmed-mean': 'trimmed mean',
  'multi-krum': 'multi-Krum',
  krum: 'Krum',
  'geometric-median': 'geometric median',
}

/**
 * Returns the label of one value of a setting.
 * @param path the setting; only needed for `recipe` and `valueBits`
 */
export const getOptionLabel = (option: string, path?: string): string => {
  if (path === 'recipe') return namedRecipes[option as RecipeName]?.title ?? option
  if (path === 'valueBits') return `${option}-bit values`
  return Object.hasOwn(optionLabels, option) ? optionLabels[option] : option
}

/** Returns an option's label without the part in parentheses: “Shapes-10”. */
export const getShortOptionLabel = (option: string): string =>
  getOptionLabel(option).replace(/ \(.*\)$/, '')

type ClientSettings = Pick<RunConfig, 'clients'>

/** Formats a position in a run: “step 12”, or “round 12” in cross-device runs with clients. */
export const formatStep = (config: ClientSettings, step: number): string =>
  `${getProgressUnit(config)} ${formatCount(step)}`

/** Formats the length of a run: “1,200 steps”, or “100 rounds”. */
export const formatStepCount = (config: ClientSettings, steps: number): string =>
  `${formatCount(steps)} ${getProgressUnit(config)}${steps === 1 ? '' : 's'}`

/** Returns the names of the x-axes, with the axis of steps renamed if the run counts rounds. */
export const adaptAxisNames = <Names extends { steps: string }>(
  names: Names,
  progressUnit: StepOrRound,
): Names | (Omit<Names, 'steps'> & { steps: string }) =>
  progressUnit === 'round' ? { ...names, steps: 'Rounds' } : names
