/*
 * The texts of the start page: its toy race between workers that learn alone and together, its main
 * job (the run on CIFAR), and the line about the device.
 */

import { formatCount } from '../base/format.ts'

/** More class names would not fit under the preview of a shard. */
const MAX_NAMED_CLASSES = 3

const formatWholePercent = (fraction: number) => `${Math.round(100 * fraction)} %`

/** Two classes of Shapes-10, the built-in data set of drawn shapes, are named in the plural. */
const isPluralName = (shape: string) => shape === 'rows' || shape === 'columns'

/** These texts are kept short, so that the start page can be read in a few seconds. */
export const startPageTexts = {
  claim: ['Many tabs learn together.', 'Nobody shows their pictures.'] as const,
  heading: 'Federated learning in your browser tabs',
  toy: 'A toy example: learning alone and together',
  slider: 'How much the workers’ pictures differ',
  even: 'everyone has everything',
  uneven: 'everyone has different pictures',
  start: 'Start',
  stop: 'Stop',
  together: 'together',
  alone: 'alone',
  accuracyAxis: 'pictures named right',
  neverSeen: (shape: string) => `I have never seen ${isPluralName(shape) ? shape : `a ${shape}`}.`,
  recognized: (shape: string) => `${shape.charAt(0).toUpperCase()}${shape.slice(1)}!`,
  swarm: (workers: number) =>
    `${workers} workers that learn together, each with pictures of its own`,
  worker: (workerNumber: number, shapes: string) => `Worker ${workerNumber} has ${shapes}`,
  result: (together: string, alone: string) =>
    `Pictures named right: together ${together}, alone ${alone}`,
  again: 'Move the slider and race again.',
  story: 'Next: the cure for uneven pictures',
}

export const mainJobTexts = {
  models: { 'cifar10-resnet20': 'ResNet20', 'cifar10-vit': 'ViT', 'cifar10-lora': 'LoRA' },
  model: 'Model',
  datasets: { cifar10: 'CIFAR-10', cifar100: 'CIFAR-100' },
  dataset: 'Data set',
  algorithm: 'Algorithm',
  algorithms: {
    'gt-muon': 'Gossip with gradient tracking and Muon',
    'd-sum': 'Gossip with momentum and local steps',
    'gt-dsum': 'D-SUM with gradient tracking, but without gossip of the momentum',
    'pr-sgd-m': 'Local steps, then an all-reduce',
    gmc: 'Sparse updates with global momentum',
    'gmc-plus': 'GMC with detached error feedback',
  },
  accuracy: 'accuracy',
  upload: 'upload',
  percent: formatWholePercent,
  megabytes: (bytes: number) => `${formatCount(bytes / 1e6)} MB`,
  notMeasured: 'not measured',
  measuredWith: (lengthName: string, workers: number, alpha: number) =>
    `Measured in the ${lengthName} run with ${workers} workers at α = ${alpha}. The upload is per worker.`,
  measuredAtOtherAlpha: (lengthName: string, workers: number, alpha: number) =>
    `Accuracy was measured only at α = ${alpha}. The upload is that of one of ${workers} workers in the ${lengthName} run.`,
  paper: 'Paper',
  relatedPaper: 'Related paper',
  recording: 'Watch a recording',
  title: (model: string, dataset = 'the built-in images') => `${model} on ${dataset} in your tabs`,
  lengths: { short: 'Short', full: 'Full' },
  expected: (accuracy: number, otherWorkers: number | null) =>
    `about ${formatWholePercent(accuracy)} accuracy${otherWorkers === null ? '' : ` with ${otherWorkers} workers`}`,
  unknownAccuracy: 'accuracy not measured',
  timing: (lengthName: string) => `${lengthName}: timing this device…`,
  train: (tabs: number, workers: number) =>
    tabs > 1 ? `Train in ${tabs} tabs` : `Train ${workers} workers here`,
  waiting: 'Waiting for the data. Cancel',
  tabs: 'Tabs that will train',
  simulatedWorkers: 'Simulated workers that will train',
  simulatedWorker: (rank: number) => `Worker ${rank}`,
  classes: (names: string[]) => {
    const shownNames = names.slice(0, MAX_NAMED_CLASSES).join(', ')
    const otherCount = names.length - MAX_NAMED_CLASSES
    return otherCount > 0 ? `${shownNames} and ${otherCount} more` : shownNames
  },
  alpha: (alpha: string) => `Dirichlet α = ${alpha}`,
  shards: 'Each tab keeps its images, and sends model updates over WebRTC.',
  alone:
    'This tab is alone, so it simulates the workers. Open more tabs, and they train together over WebRTC.',
  moreTabs: (count: number) => `and ${count} more`,
  withoutWaiting: 'Use the built-in images instead',
  didNotArrive: (dataset: string) =>
    `${dataset} did not arrive, so nothing was started. Try again, or train on the built-in images.`,
  bringCopy: 'Why, and how to bring a copy',
  dropCopy: 'and drop it on this page. The Python version and an unpacked folder work too.',
  preparing: (title: string, fraction: number) =>
    `Getting ${title}: ${Math.floor(100 * fraction)} %`,
  noCifar: (dataset: string) =>
    `${dataset} is not available here, so the model learns drawn shapes instead.`,
  noBackbone: (reason: string) =>
    `LoRA needs the pretrained model, which is not available: ${reason}`,
}

const explainCpu = (reason: string) => `This tab computes on the CPU, because ${reason}.`

export const deviceTexts = {
  gpu: (adapter: string) => `This tab computes with WebGPU on ${adapter}.`,
  ruledOut: (adapter: string) => explainCpu(`WebGPU on ${adapter} was ruled out for this model`),
  software: explainCpu('this browser’s WebGPU runs only in software'),
  insecure: explainCpu('WebGPU needs https or localhost'),
  noAdapter: explainCpu('WebGPU finds no GPU here'),
  noWebGpu: explainCpu('this browser has no WebGPU'),
  advice: 'How to use the GPU',
}
