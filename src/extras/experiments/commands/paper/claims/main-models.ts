import type { Claim, Comparison, RowSelector, Sweep } from '../claim.ts'

const sharedSettings = {
  dataset: 'cifar10',
  testImages: 10_000,
  alpha: 0.1,
  backend: 'int16',
  workers: 4,
  evaluateAveraged: 'always',
}
/** Every row freezes and calibrates BatchNorm alike, whatever its recipe does. */
const resnet = { epochs: 4, freezeBatchNorm: 0.3, calibrationImages: 512 }

/**
 * Each family of algorithms begins with a grid of three rates around these, which the tuner
 * extends.
 */
const resnetRates = { momentum: 0.08, compressed: 0.04, quasiGlobal: 0.04, sgd: 0.3, muon: 0.015 }
const vitRates = { momentum: 0.05, compressed: 0.1, quasiGlobal: 0.025, sgd: 0.2, muon: 0.003 }

const tasks = [
  { model: 'resnet20-bn', partition: 'dirichlet', base: resnet, maxSeeds: 3, rates: resnetRates },
  {
    model: 'resnet20-bn',
    partition: 'iid',
    base: resnet,
    maxSeeds: 1,
    rates: { ...resnetRates, compressed: 0.32, muon: 0.03 },
  },
  { model: 'vit', partition: 'dirichlet', base: { epochs: 2 }, maxSeeds: 1, rates: vitRates },
]

/** Evaluations come once an epoch, which has fewer steps with Muon's batches. */
const evaluateEvery = (family: string) => (family === 'muon' ? 195 : 784)

const rows: ({ family: keyof typeof resnetRates } & Partial<Pick<Sweep, 'axes' | 'base'>>)[] = [
  { family: 'momentum', axes: { algorithm: 'gt-dsum', 'algorithm.trackingStrength': [1, 0] } },
  { family: 'momentum', axes: { algorithm: ['d-sum', 'pr-sgd-m'] } },
  { family: 'compressed', axes: { algorithm: ['gmc', 'gmc-plus'] } },
  { family: 'quasiGlobal', axes: { algorithm: 'qg-gutm' } },
  { family: 'sgd', axes: { algorithm: 'fedavg' } },
  { family: 'muon', axes: { algorithm: 'gt-muon' } },
  // Gossip after every step, with GT-Muon's optimizer.
  {
    family: 'muon',
    axes: { algorithm: 'd-psgd', optimizer: 'muon' },
    base: { 'optimizer.matrixBeta': 0.8 },
  },
  { family: 'momentum', axes: { algorithm: 'centralized' }, base: { workers: 1, batchSize: 64 } },
  // Its result is that of the workers' local models.
  { family: 'momentum', axes: { algorithm: 'local' }, base: { ownModelTests: 0 } },
]

const skewed = { model: 'resnet20-bn', partition: 'dirichlet' }
const expectAhead = (statement: string, plus: RowSelector, minus: RowSelector): Comparison => ({
  statement,
  plus: [{ ...skewed, ...plus }],
  minus: [{ ...skewed, ...minus }],
  minPoints: 0,
})
const gtDsum = (strength: number) => ({
  algorithm: 'gt-dsum',
  'algorithm.trackingStrength': strength,
})

/**
 * The three papers' algorithms, the lab's own and the baselines on the two main models, with equal
 * length and tuning.
 */
export const mainModels: Claim = {
  name: 'main-models',
  paper: 'UMP, with ResNet20 and the ViT',
  isReconstructed: true,
  statement: 'Gradient tracking gains accuracy under strong label skew',
  sweeps: {
    full: tasks.flatMap(({ model, partition, base, maxSeeds, rates }) =>
      rows.map((row) => ({
        defaults: 7,
        base: { ...sharedSettings, ...base, evaluateEvery: evaluateEvery(row.family), ...row.base },
        axes: { model, partition, ...row.axes },
        tune: { learningRate: [0.5, 1, 2].map((factor) => factor * rates[row.family]) },
        trialLength: 0.125,
        maxSeeds,
      })),
    ),
  },
  comparisons: [
    expectAhead('GT-DSUM is ahead of D-SUM', gtDsum(1), { algorithm: 'd-sum' }),
    expectAhead('GT-DSUM is ahead of its control without tracking', gtDsum(1), gtDsum(0)),
    expectAhead(
      'GT-Muon is ahead of Muon with gossip alone',
      { algorithm: 'gt-muon' },
      { algorithm: 'd-psgd' },
    ),
  ],
}
