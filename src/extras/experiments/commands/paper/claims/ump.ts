/*
 * The claim of the UMP paper: under label skew, gradient tracking makes GT-DSUM more accurate than
 * D-SUM. It is tested at three scales: `minutes`, `night` and `full`. The scale `night` repeats the
 * full run that the start page offers. A comparison expects the accuracy of the `plus` rows minus
 * that of the `minus` rows to be at least `minPoints`.
 */

import {
  type Claim,
  type Comparison,
  fullBase,
  minutesBase,
  type RowSelector,
  startPageRun,
  startPageSeeds,
  sweepStartPageRun,
  tuneRival,
} from '../claim.ts'

const selectRow = (algorithm: string, alpha: number, topology = 'ring') => ({
  algorithm,
  alpha,
  topology,
})
const gtDsum = { id: 'gt-dsum', localSteps: 8, momentumChanges: 'each-round' }
const dSum = { id: 'd-sum', localSteps: 8 }
/** These algorithms have no local steps, so they communicate eight times as often. */
const momentumBaselines = ['d-psgd-m', 'qg-dsgdm']
/** K-GT has no momentum, so it needs about ten times the learning rate of the others. */
const kGt = { id: 'k-gt', localSteps: 8 }

const minutesScaleSettings = {
  ...minutesBase,
  batchSize: 8,
  steps: 400,
  learningRate: 0.02,
}
/** The start page's run has 5,467 steps, and gossips after every second one. */
const LAST_GOSSIP_STEP = 5_466
/** These settings change only what is measured, so the training is bitwise the start page's. */
const evaluationAfterGossip = {
  evaluateEvery: LAST_GOSSIP_STEP / 6,
  quickEvaluations: true,
  evaluateAveraged: 'always',
  ownModelTests: 500,
  splitLocalTests: true,
}
const withTrackingStrength = (trackingStrength: number) => ({ id: 'gt-dsum', trackingStrength })

const selectStartPageRow = (partition: string, trackingStrength?: number): RowSelector => ({
  ...startPageRun,
  partition,
  algorithm: trackingStrength === undefined ? 'd-sum' : 'gt-dsum',
  'algorithm.trackingStrength': trackingStrength,
})

/** The rows of the scale `night`. */
export const umpRows = {
  dSum: selectStartPageRow('dirichlet'),
  gtDsum: selectStartPageRow('dirichlet', 1),
  control: selectStartPageRow('dirichlet', 0),
  dSumOnIid: selectStartPageRow('iid'),
  gtDsumOnIid: selectStartPageRow('iid', 1),
}

/** Compares the averaged models at the end, and the local models right after the last gossip. */
function compareBothModels(title: string, rival: RowSelector): Comparison[] {
  const expectation = { plus: [umpRows.gtDsum], minus: [rival], minPoints: 0 }
  return [
    { ...expectation, statement: `GT-DSUM is ahead of ${title}: averaged model` },
    {
      ...expectation,
      statement: `GT-DSUM is ahead of ${title}: local models`,
      localModelsAt: LAST_GOSSIP_STEP,
    },
  ]
}

const fullScaleSettings = {
  ...fullBase,
  model: 'resnet20-gn',
  evaluateEvery: 970,
  workers: 16,
  dirichletGroups: 'tens',
  batchSize: 32,
  schedule: 'step',
}

const expectAhead = (
  title: string,
  algorithm: string,
  { where = '', topology = 'ring' } = {},
): Comparison => ({
  statement: `GT-DSUM is ahead of ${title} at alpha 0.1${where}`,
  plus: [selectRow('gt-dsum', 0.1, topology)],
  minus: [selectRow(algorithm, 0.1, topology)],
  minPoints: 0,
})

/**
 * There are no published numbers here, because the paper's tables were not available. A summary
 * says that accuracy improves by "up to 57.6 % ".
 */
export const ump: Claim = {
  name: 'ump',
  paper: 'UMP',
  isReconstructed: true,
  statement: 'On skewed data, gradient tracking makes GT-DSUM more accurate than D-SUM',
  sweeps: {
    // All algorithms use one learning rate. The larger scales search the best one for each.
    minutes: [
      {
        base: minutesScaleSettings,
        axes: { topology: 'ring', alpha: [100, 0.1], algorithm: [gtDsum, dSum] },
      },
      {
        base: minutesScaleSettings,
        axes: { topology: 'one-peer-exponential', alpha: 0.1, algorithm: [gtDsum, dSum] },
      },
    ],
    night: [
      sweepStartPageRun(
        { partition: 'dirichlet', algorithm: [withTrackingStrength(1), 'd-sum'] },
        evaluationAfterGossip,
      ),
      tuneRival(
        sweepStartPageRun(
          { partition: 'dirichlet', algorithm: withTrackingStrength(0) },
          evaluationAfterGossip,
        ),
      ),
      {
        ...sweepStartPageRun(
          { partition: 'iid', algorithm: [withTrackingStrength(1), 'd-sum'] },
          evaluationAfterGossip,
        ),
        maxSeeds: 1,
      },
    ],
    full: ['ring', 'one-peer-exponential', 'random-matching'].flatMap((topology) => [
      {
        base: fullScaleSettings,
        axes: { topology, alpha: [100, 1, 0.1], algorithm: [gtDsum, dSum, ...momentumBaselines] },
        tune: { learningRate: [0.02, 0.05, 0.1] },
      },
      {
        base: fullScaleSettings,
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
      statement: 'GT-DSUM loses less than D-SUM when alpha falls from 100 to 0.1',
      plus: [selectRow('gt-dsum', 0.1), selectRow('d-sum', 100)],
      minus: [selectRow('gt-dsum', 100), selectRow('d-sum', 0.1)],
      minPoints: 0,
    },
    expectAhead('D-SUM', 'd-sum'),
    expectAhead('K-GT', 'k-gt'),
    expectAhead('D-PSGD with momentum', 'd-psgd-m'),
    expectAhead('quasi-global momentum', 'qg-dsgdm'),
    expectAhead('D-SUM', 'd-sum', {
      where: ' on a graph that changes every round',
      topology: 'one-peer-exponential',
    }),
  ],
}
