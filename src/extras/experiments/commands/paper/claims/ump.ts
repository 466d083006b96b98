import {
  type Claim,
  type Comparison,
  full,
  minutes,
  startPageRun,
  startPageSeeds,
  sweepStartPageRun,
  tuneRival,
  type WantedSettings,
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
/** The start page's run has 5,467 steps, and gossips after every second one. */
const LAST_GOSSIP_STEP = 5_466
/** These settings change only what is measured, so the training is bitwise the start page's. */
const afterGossip = {
  evaluateEvery: LAST_GOSSIP_STEP / 6,
  quickEvaluations: true,
  evaluateAveraged: 'always',
  ownModelTests: 500,
  splitLocalTests: true,
}
const withStrength = (trackingStrength: number) => ({ id: 'gt-dsum', trackingStrength })

const onStartPage = (partition: string, trackingStrength?: number): WantedSettings => ({
  ...startPageRun,
  partition,
  algorithm: trackingStrength === undefined ? 'd-sum' : 'gt-dsum',
  'algorithm.trackingStrength': trackingStrength,
})

/** The rows of the scale `night`. */
export const umpRows = {
  dSum: onStartPage('dirichlet'),
  gtDsum: onStartPage('dirichlet', 1),
  control: onStartPage('dirichlet', 0),
  dSumOnIid: onStartPage('iid'),
  gtDsumOnIid: onStartPage('iid', 1),
}

/** Compares the averaged models at the end, and the local models right after the last gossip. */
function compareBothModels(title: string, rival: WantedSettings): Comparison[] {
  const expectation = { more: [umpRows.gtDsum], less: [rival], from: 0 }
  return [
    { ...expectation, says: `GT-DSUM is ahead of ${title}: averaged model` },
    {
      ...expectation,
      says: `GT-DSUM is ahead of ${title}: local models`,
      localModelsAt: LAST_GOSSIP_STEP,
    },
  ]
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

/**
 * There are no published numbers here, because the paper's tables were not available. A summary
 * says that accuracy improves by "up to 57.6 % ".
 */
export const ump: Claim = {
  name: 'ump',
  paper: 'UMP',
  isReconstructed: true,
  says: 'On skewed data, gradient tracking makes GT-DSUM more accurate than D-SUM',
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
      sweepStartPageRun(
        { partition: 'dirichlet', algorithm: [withStrength(1), 'd-sum'] },
        afterGossip,
      ),
      tuneRival(
        sweepStartPageRun({ partition: 'dirichlet', algorithm: withStrength(0) }, afterGossip),
      ),
      {
        ...sweepStartPageRun(
          { partition: 'iid', algorithm: [withStrength(1), 'd-sum'] },
          afterGossip,
        ),
        maxSeeds: 1,
      },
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
  seeds: { night: startPageSeeds },
  comparisons: [
    ...compareBothModels('D-SUM', umpRows.dSum),
    ...compareBothModels('its control without tracking', umpRows.control),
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
}
