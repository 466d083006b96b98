/** Two shapes of Shapes-10 are named in the plural. */
const isMany = (thing: string) => thing === 'rows' || thing === 'columns'

/** The words of the first screen. It should stay readable in a few seconds. */
export const front = {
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
  named: 'pictures named right',
  neverSeen: (thing: string) => `I have never seen ${isMany(thing) ? thing : `a ${thing}`}.`,
  names: (thing: string) => `${thing.charAt(0).toUpperCase()}${thing.slice(1)}!`,
  swarm: (workers: number) =>
    `${workers} workers that learn together, each with pictures of its own`,
  worker: (number: number, things: string) => `Worker ${number} has ${things}`,
  result: (together: string, alone: string) =>
    `Pictures named right: together ${together}, alone ${alone}`,
  again: 'Move the slider and race again.',
  story: 'Next: the cure for uneven pictures',
}

export const mainJobTexts = {
  models: { 'cifar10-resnet20': 'ResNet20', 'cifar10-vit': 'ViT', 'cifar10-lora': 'LoRA' },
  model: 'Model',
  algorithm: 'Algorithm',
  algorithms: {
    'gt-muon': 'Gossip with gradient tracking and Muon',
    'd-sum': 'Gossip with momentum and local steps',
    'gt-dsum': 'D-SUM with gradient tracking, but without gossip of the momentum',
    'pr-sgd-m': 'Local steps, then an all-reduce',
    gmc: 'Sparse updates with global momentum',
    'gmc-plus': 'GMC with detached error feedback',
  },
  paper: 'Paper',
  relatedPaper: 'Related paper',
  recording: 'Watch a recording',
  title: (model: string, hasCifar: boolean) =>
    `${model} on ${hasCifar ? 'CIFAR-10' : 'the built-in images'} in your tabs`,
  lengths: { short: 'Short', full: 'Full' },
  expected: (accuracy: number, otherWorkers: number | null) =>
    `about ${Math.round(100 * accuracy)} % accuracy${otherWorkers === null ? '' : ` with ${otherWorkers} workers`}`,
  train: (tabs: number, workers: number) =>
    tabs > 1 ? `Train in ${tabs} tabs` : `Train ${workers} workers here`,
  waiting: 'Waiting for the data. Cancel',
  tabs: 'Tabs that will train',
  simulatedWorkers: 'Simulated workers that will train',
  simulatedWorker: (rank: number) => `Worker ${rank}`,
  shards: 'Each tab gets a shard with mostly a few classes (non-IID data).',
  alone: 'This tab is alone, so it simulates the workers. Open more, and each is a worker.',
  moreTabs: (count: number) => `and ${count} more`,
  withoutWaiting: 'Use the built-in images instead',
  backToCifar: 'Use CIFAR-10',
  didNotArrive:
    'CIFAR-10 did not arrive, so nothing was started. Try again, or train on the built-in images.',
  bringCopy: 'Why, and how to bring a copy',
  dropCopy: 'and drop it on this page. The Python version and an unpacked folder work too.',
  preparing: (title: string, fraction: number) =>
    `Getting ${title}: ${Math.floor(100 * fraction)} %`,
  noCifar: 'CIFAR-10 is not available here, so the model learns drawn shapes instead.',
  noBackbone: (why: string) => `LoRA needs the pretrained model, which is not available: ${why}`,
  device: (isOnGpu: boolean) =>
    `Times are for this device’s ${isOnGpu ? 'GPU, with WebGPU' : 'CPU'}.`,
}
