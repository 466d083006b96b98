import {
  datasetFormats,
  findStandardName,
  getProgressUnit,
  namedRecipes,
  type RecipeName,
  type RunConfig,
  type StepOrRound,
  settingDefinitions,
  speeches,
} from '../../../engine/index.ts'
import { formatCount } from '../format.ts'

/**
 * Names of parts of settings where splitting the schema's name into words is not good enough.
 * Settings have their own in `engine/settings`.
 */
const partLabels: Record<string, string> = {
  'algorithm.beta': 'Momentum β',
  'algorithm.s': 'Momentum kind s',
  'optimizer.matrixBeta': 'Momentum of matrices',
  'optimizer.matrixRate': 'Learning-rate factor of matrices',
  'optimizer.beta1': 'Momentum β₁',
  'optimizer.beta2': 'β₂ of squares',
  'optimizer.epsilon': 'ε',
  'privacy.clip': 'Clipping norm',
}

/** The setting with this path; undefined for a part of one. */
const settingOf = (path: string) => {
  const name = path.replace(/\.id$/, '')
  return Object.hasOwn(settingDefinitions, name) ? settingDefinitions[name] : undefined
}

export function fieldLabel(path: string): string {
  const known =
    settingOf(path)?.label ?? (Object.hasOwn(partLabels, path) ? partLabels[path] : undefined)
  if (known) return known
  // A field with variants is called like what it chooses.
  const name = findStandardName(path) ?? path.replace(/\.id$/, '').split('.').at(-1) ?? path
  const words = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

/** What a number counts, where the label does not say it. */
export function fieldUnit(path: string, counted: StepOrRound): string | undefined {
  if (path === 'algorithm.localSteps') return 'steps'
  const unit = settingOf(path)?.unit
  return unit === 'steps' ? `${counted}s` : unit
}

const optionLabels: Record<string, string> = {
  ...Object.fromEntries(Object.values(datasetFormats).map(({ name, title }) => [name, title])),
  shapes10: 'Shapes-10 (built in)',
  speeches: `${speeches.title} (text)`,
  own: 'Your own images',
  'own-texts': 'Your own texts',
  'own-table': 'Your own table',
  'own-layers': 'Your own model',
  mlp: 'One hidden layer',
  'mlp-ple': 'MLP for tables',
  scratch: 'scratch',
  photos: 'the pretrained backbone',
  iid: 'even (IID)',
  dirichlet: 'non-IID (Dirichlet)',
  'dirichlet-uneven': 'skewed, shards of uneven size',
  classes: 'a fixed number of classes each',
  owners: 'by owner',
  'own-indices': 'your own indices',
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
  wgsl: 'compiled engine on WebGPU (wgsl)',
  'wgsl-f16': 'compiled engine on WebGPU with 16-bit floats (wgsl-f16)',
  simd: 'compiled engine on the CPU (simd)',
  fma: 'compiled engine on the CPU with fused multiply-add (fma)',
  int16: 'compiled engine on the CPU with integer dot products (int16)',
  wasm: 'tfjs on WebAssembly (wasm)',
  webgpu: 'tfjs on WebGPU',
  webgl: 'tfjs on WebGL',
  cpu: 'tfjs in plain JavaScript (cpu)',
  auto: 'automatic',
  matching: 'same as at each step, scaled up',
  webrtc: 'WebRTC, as between devices',
  sparing: 'when it costs little',
  always: 'at every evaluation',
  direct: 'direct, within one browser',
  'one-peer-exponential': 'one-peer exponential',
  'random-matching': 'random matching',
  'base-2': 'Base-2 graph',
  kautz: 'Kautz graph',
  'own-graph': 'your own graph',
  step: 'step (×0.1 at 50 % and 75 %)',
  triangle: 'triangle: up, then down',
  linear: 'linear: down to zero',
  random: 'at random',
  alternate: 'every second epoch',
  'sign-flip': 'send the opposite (sign flip)',
  'times-1000': 'send 1,000 times as much',
  nan: 'send NaN (not a number)',
  zeros: 'send zeros',
  'wrong-labels': 'label flip',
  clipping: 'clip outliers',
  attackers: 'as many as attack',
  'fixed-share': 'a fixed share, unchecked',
  masks: 'secure aggregation',
  noise: 'differential privacy (DP-SGD)',
  sgd: 'SGD',
  adam: 'Adam',
  adamw: 'AdamW',
  'masks-and-noise': 'secure aggregation and DP-SGD',
  'trimmed-mean': 'trimmed mean',
  'multi-krum': 'multi-Krum',
  krum: 'Krum',
  'geometric-median': 'geometric median',
}

/** @param path the setting that has this value; only needed for numbers, whose unit it decides */
export const optionLabel = (option: string, path?: string): string => {
  if (path === 'recipe') return namedRecipes[option as RecipeName]?.title ?? option
  if (path === 'valueBits') return `${option}-bit values`
  return Object.hasOwn(optionLabels, option) ? optionLabels[option] : option
}

/** Without what stands in brackets: “Shapes-10” */
export const shortLabel = (option: string): string => optionLabel(option).replace(/ \(.*\)$/, '')

type Counting = Pick<RunConfig, 'clients'>

/** A moment of a run: “step 12”, or with clients “round 12”. */
export const atStep = (config: Counting, step: number): string =>
  `${getProgressUnit(config)} ${formatCount(step)}`

/** A length: “1,200 steps”, or “100 rounds”. */
export const stepsText = (config: Counting, steps: number): string =>
  `${formatCount(steps)} ${getProgressUnit(config)}${steps === 1 ? '' : 's'}`

/** The names of horizontal axes, of which one counts steps. */
export const axisNames = <Names extends { steps: string }>(
  names: Names,
  counted: StepOrRound,
): Names | (Omit<Names, 'steps'> & { steps: string }) =>
  counted === 'round' ? { ...names, steps: 'Rounds' } : names
