import type { Claim, Sweep } from '../claim.ts'

/**
 * Sweeps over the number of workers. An epoch is one pass of all workers together, so N workers
 * take an N-th of the steps, and all runs learn from equally many images.
 *
 * @param intervals steps between two averages, for each number of workers
 * @param rateOfOne learning rate of a single worker. N workers use N times as much, as in the
 * paper's theorem for a constant N T. For the tiny
 *   network, 0.002 was better on held-out images than half and twice as much, both with one worker and with eight
 */
const speedUp = (
  intervals: Record<number, number[]>,
  rateOfOne: number,
  base: Sweep['base'],
): Sweep[] =>
  Object.entries(intervals).map(([workers, localSteps]) => ({
    base: {
      dataset: 'cifar10',
      trainImages: 50_000,
      partition: 'iid',
      evaluateEvery: 0,
      algorithm: 'pr-sgd-m',
      ...base,
    },
    axes: {
      workers: Number(workers),
      learningRate: rateOfOne * Number(workers),
      'algorithm.localSteps': localSteps,
    },
  }))

const all = [1, 4, 16, 64]
const counts = [2, 4, 8]

export const prSgd: Claim = {
  name: 'pr-sgd',
  paper: 'PR-SGD-Momentum',
  says: 'N workers need an N-th of the steps, and few rounds of communication are enough',
  sweeps: {
    minutes: speedUp({ 1: [1], 2: [4], 4: [4], 8: [1, 4] }, 0.002, {
      model: 'cnn-tiny',
      testImages: 2_000,
      epochs: 0.4,
      batchSize: 16,
    }),
    night: speedUp({ 1: [1], 2: all, 4: all, 8: all }, 0.002, {
      model: 'cnn-tiny',
      testImages: 5_000,
      epochs: 2,
      batchSize: 16,
    }),
    full: speedUp({ 1: [1], 2: all, 4: all, 8: all }, 0.0125, {
      model: 'resnet56-bn',
      testImages: 10_000,
      epochs: 200,
      batchSize: 32,
    }),
  },
  comparisons: [
    ...[2, 4, 8].map((count) => ({
      says: `${count} workers that average every 4 steps are as good as one that takes ${count} times as many steps, to 2 points`,
      more: [{ workers: count, 'algorithm.localSteps': 4 }],
      less: [{ workers: 1 }],
      from: -2,
    })),
    {
      says: '8 workers that average every 4 steps are as good as with an average after each, to 2 points',
      more: [{ workers: 8, 'algorithm.localSteps': 4 }],
      less: [{ workers: 8, 'algorithm.localSteps': 1 }],
      from: -2,
    },
  ],
  maps: [
    {
      name: 'one-worker',
      says: 'Several workers are as good as one that takes as many steps as all of them, to 2 points',
      rows: { title: 'workers', values: counts },
      columns: { title: 'steps between averages', values: all },
      at: (workers, interval) => ({
        more: [{ workers, 'algorithm.localSteps': interval }],
        less: [{ workers: 1 }],
        from: -2,
      }),
    },
    {
      name: 'rounds',
      says: 'Few averages are as good as one after each step, to 2 points',
      rows: { title: 'workers', values: counts },
      columns: { title: 'steps between averages', values: all.slice(1) },
      at: (workers, interval) => ({
        more: [{ workers, 'algorithm.localSteps': interval }],
        less: [{ workers, 'algorithm.localSteps': 1 }],
        from: -2,
      }),
    },
  ],
}
