/** Two shapes of Shapes-10 are named in the plural. */
const isMany = (thing: string) => thing === 'rows' || thing === 'columns'

/** The words of the first screen. It should stay readable in a few seconds. */
export const front = {
  claim: ['Many tabs learn together.', 'Nobody shows their pictures.'] as const,
  term: 'This is called federated learning.',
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
  swarm: (workers: number) => `${workers} workers that learn together, each with pictures of its own`,
  worker: (number: number, things: string) => `Worker ${number} has ${things}`,
  result: (together: string, alone: string) => `Pictures named right: together ${together}, alone ${alone}`,
  again: 'Move the slider and race again.',
  story: 'Next: the cure for uneven pictures',
}

export const mainJobTexts = {
  models: { 'cifar10-resnet20': 'ResNet20', 'cifar10-vit': 'ViT', 'cifar10-lora': 'LoRA' },
  model: 'Model',
  recording: 'Watch a recording',
  title: (model: string, hasCifar: boolean) => `${model} on ${hasCifar ? 'CIFAR-10' : 'the built-in images'} in your tabs`,
  lengths: { short: 'Short', full: 'Full' },
  train: (tabs: number, workers: number) => (tabs > 1 ? `Train in ${tabs} tabs` : `Train ${workers} workers here`),
  waiting: 'Waiting for the data. Cancel',
  tabs: 'Tabs that will train',
  preparing: (title: string, fraction: number) => `Getting ${title}: ${Math.floor(100 * fraction)} %`,
  noCifar: 'CIFAR-10 is not available here, so the model learns drawn shapes instead.',
  noBackbone: (why: string) => `LoRA needs the pretrained model, which is not available: ${why}`,
  device: (isOnGpu: boolean) => `Times are for this device’s ${isOnGpu ? 'GPU, with WebGPU' : 'CPU'}.`,
}
