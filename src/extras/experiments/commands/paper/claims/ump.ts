import {
  type Claim,
  type ClaimMap,
  type Comparison,
  full,
  minutes,
  night,
  type Sweep,
} from '../claim.ts'

const row = (algorithm: string, alpha: number, topology = 'ring') => ({
  algorithm,
  alpha,
  topology,
})
const tracking = { id: 'gt-dsum', localSteps: 8, momentumChanges: 'each-round' }
const plain = { id: 'd-sum', localSteps: 8 }
/** These algorithms have no local steps, so they communicate eight times as often. */
const withMomentum = ['d-psgd-m', 'qg-dsgdm']
/** K-GT has no momentum, so it needs about ten times the learning rate of the others. */
const kGt = { id: 'k-gt', localSteps: 8 }

const ofMinutes = {
  ...minutes,
  batchSize: 8,
  steps: 400,
  learningRate: 0.02,
}
const localSteps = [1, 2, 4, 8]
const alphas = [100, 1, 0.1, 0.03]
const ofNight = {
  ...night,
  batchSize: 16,
  steps: 800,
  schedule: 'cosine',
}
const inFull = {
  ...full,
  model: 'resnet20-gn',
  evaluateEvery: 970,
  workers: 16,
  batchSize: 32,
  schedule: 'step',
}

const aheadOf = (
  title: string,
  algorithm: string,
  { where = '', topology = 'ring' } = {},
): Comparison => ({
  says: `GT-DSUM is ahead of ${title} at alpha 0.1${where}`,
  more: [row('gt-dsum', 0.1, topology)],
  less: [row(algorithm, 0.1, topology)],
  from: 0,
})

const withoutCorrections = (alpha: number[], learningRate: number): Sweep => ({
  base: { ...ofNight, learningRate },
  axes: { alpha, 'algorithm.localSteps': localSteps, algorithm: 'qg-dsum' },
})

const mapAgainstDSum = (name: string, title: string, algorithm: string): ClaimMap => ({
  name,
  says: `${title} is ahead of D-SUM`,
  rows: { title: 'local steps', values: localSteps },
  columns: { title: 'alpha', values: alphas },
  at(steps, alpha) {
    const place = { 'algorithm.localSteps': steps, alpha }
    return { more: [{ algorithm, ...place }], less: [{ algorithm: 'd-sum', ...place }], from: 0 }
  },
})

/**
 * There are no published numbers here, because the paper's tables were not available. A summary
 * says that accuracy improves by "up to 57.6 % ".
 */
export const ump: Claim = {
  name: 'ump',
  paper: 'UMP',
  isReconstructed: true,
  says: 'GT-DSUM holds its accuracy as data gets more skewed, and on time-varying topologies',
  sweeps: {
    // All algorithms use one learning rate. The larger scales search the best one for each.
    minutes: [
      {
        base: ofMinutes,
        axes: { topology: 'ring', alpha: [100, 0.1], algorithm: [tracking, plain] },
      },
      {
        base: ofMinutes,
        axes: { topology: 'one-peer-exponential', alpha: 0.1, algorithm: [tracking, plain] },
      },
    ],
    night: [
      {
        base: ofNight,
        axes: {
          alpha: alphas,
          'algorithm.localSteps': localSteps,
          algorithm: [{ id: 'gt-dsum', momentumChanges: 'each-round' }, 'd-sum'],
        },
        tune: { learningRate: [0.0075, 0.015, 0.03] },
      },
      // Its rates are not tuned for each setting, as those of the other two are.
      withoutCorrections([100, 1], 0.03),
      withoutCorrections([0.1, 0.03], 0.015),
    ],
    full: ['ring', 'one-peer-exponential', 'random-matching'].flatMap((topology) => [
      {
        base: inFull,
        axes: { topology, alpha: [100, 1, 0.1], algorithm: [tracking, plain, ...withMomentum] },
        tune: { learningRate: [0.02, 0.05, 0.1] },
      },
      {
        base: inFull,
        axes: { topology, alpha: [100, 1, 0.1], algorithm: [kGt] },
        tune: { learningRate: [0.2, 0.5, 1] },
      },
    ]),
  },
  comparisons: [
    {
      says: 'GT-DSUM loses less than D-SUM when alpha falls from 100 to 0.1',
      more: [row('gt-dsum', 0.1), row('d-sum', 100)],
      less: [row('gt-dsum', 100), row('d-sum', 0.1)],
      from: 0,
    },
    aheadOf('D-SUM', 'd-sum'),
    aheadOf('K-GT', 'k-gt'),
    aheadOf('D-PSGD with momentum', 'd-psgd-m'),
    aheadOf('quasi-global momentum', 'qg-dsgdm'),
    aheadOf('D-SUM', 'd-sum', {
      where: ' on a graph that changes every round',
      topology: 'one-peer-exponential',
    }),
  ],
  maps: [
    mapAgainstDSum('d-sum', 'GT-DSUM', 'gt-dsum'),
    mapAgainstDSum('qg-dsum', 'QG-DSUM', 'qg-dsum'),
  ],
}
