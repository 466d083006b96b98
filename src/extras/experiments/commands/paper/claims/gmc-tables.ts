/*
 * Tables 1, 2 and 4 of the GMC paper: every method on IID and on skewed shards. The published
 * accuracies and relative communication costs (RCC) are those of ResNet20 on CIFAR-10.
 */

import type { Claim, Comparison, Sweep, WantedSettings } from '../claim.ts'
import { gmcFull, minutes } from '../claim.ts'

export type Partition = 'iid' | 'dirichlet'

export interface GmcMethod {
  title: string
  /** its settings in a row of the sweep */
  row: WantedSettings
  /** in per cent; Table 4 names no RCC */
  published: Record<Partition, { accuracy: number; rcc?: number; place: string }>
}

/** Each pair is an accuracy and its RCC. */
const withTopK = (
  title: string,
  row: WantedSettings,
  iid: number[],
  skewed: number[],
): GmcMethod => ({
  title,
  row: { ...row, 'compressor.perTensor': undefined },
  published: {
    iid: { accuracy: iid[0], rcc: iid[1], place: 'Table 1' },
    dirichlet: { accuracy: skewed[0], rcc: skewed[1], place: 'Table 2' },
  },
})

const withBlocks = (title: string, algorithm: string, iid: number, skewed: number): GmcMethod => ({
  title,
  row: { algorithm, 'compressor.perTensor': true },
  published: {
    iid: { accuracy: iid, place: 'Table 4' },
    dirichlet: { accuracy: skewed, place: 'Table 4' },
  },
})

const dgcRow = (masking: boolean) => ({ algorithm: 'dgc', 'algorithm.masking': masking })

export const gmcMethods = {
  gmc: withTopK('GMC', { algorithm: 'gmc' }, [92.3, 0.64], [86.51, 0.64]),
  dgc: withTopK('DGC', dgcRow(false), [92.3, 0.66], [81.93, 0.65]),
  maskedDgc: withTopK('DGC with masking', dgcRow(true), [92.44, 0.66], [67.13, 0.65]),
  cser: withTopK('CSER', { algorithm: 'cser' }, [91.7, 0.62], [78.65, 0.63]),
  defA: withTopK('DEF-A', { algorithm: 'def-a' }, [92.29, 0.65], [82.15, 0.65]),
  gmcPlus: withBlocks('GMC+ with random blocks', 'gmc-plus', 91.41, 79.25),
  blockDefA: withBlocks('DEF-A with random blocks', 'def-a', 90.78, 78.17),
} satisfies Record<string, GmcMethod>

const { gmc, dgc, maskedDgc, cser, defA, gmcPlus, blockDefA } = gmcMethods
const shardNames = { iid: 'IID data', dirichlet: 'skewed data' }

function expectAhead(partition: Partition, method: GmcMethod, rival: GmcMethod): Comparison {
  const { accuracy, place } = method.published[partition]
  return {
    says: `${method.title} is ahead of ${rival.title} on ${shardNames[partition]}`,
    more: [{ ...method.row, partition }],
    less: [{ ...rival.row, partition }],
    from: 0,
    published: { more: [accuracy], less: [rival.published[partition].accuracy], place },
  }
}

/** Table 1 has all methods within a point, so GMC is only expected to keep up there. */
const expectEqual = (rival: GmcMethod): Comparison => ({
  ...expectAhead('iid', gmc, rival),
  says: `GMC is at most 2 points behind ${rival.title} on IID data`,
  from: -2,
})

const gmcAndDgc = ['gmc', { id: 'dgc', masking: false }, { id: 'dgc', masking: true }]

const inMinutes = (partition: Partition, algorithm: Sweep['axes'][string]): Sweep => ({
  base: {
    ...minutes,
    batchSize: 4,
    steps: 700,
    schedule: 'cosine',
    alpha: 0.1,
    'compressor.ratio': 0.15,
  },
  axes: { partition, algorithm },
  tune: { learningRate: [0.007, 0.02] },
})

/** The paper's eight workers, momentum and schedule, with the tiny CNN for about three epochs. */
const inSmall = (compression: Sweep['base'], axes: Sweep['axes']): Sweep => ({
  defaults: 9,
  base: {
    ...minutes,
    testImages: 10_000,
    ownModelTests: 1,
    backend: 'int16',
    alpha: 0.1,
    batchSize: 8,
    steps: 2_400,
    schedule: 'cosine',
    ...compression,
  },
  axes: { partition: ['dirichlet', 'iid'], ...axes },
  tune: { learningRate: [0.005, 0.01, 0.02] },
})

export const gmcTables: Claim = {
  name: 'gmc-tables',
  paper: 'GMC, Tables 1, 2 and 4',
  isReconstructed: true,
  says: 'With sparse communication, global momentum keeps up with local momentum on IID data, and is ahead of it on skewed data',
  sweeps: {
    minutes: [inMinutes('iid', gmcAndDgc.slice(0, 2)), inMinutes('dirichlet', gmcAndDgc)],
    // The ratios give all methods about the same RCC.
    night: [
      inSmall({ 'compressor.ratio': 0.01 }, { algorithm: [...gmcAndDgc, 'def-a'] }),
      // CSER sends as much again in its error resets.
      inSmall({ 'compressor.ratio': 0.005 }, { algorithm: 'cser' }),
      // Blocks need no indices, and all workers send the same one.
      inSmall(
        { compressor: 'block', 'compressor.ratio': 0.03 },
        { algorithm: ['gmc-plus', 'def-a'], 'compressor.perTensor': true },
      ),
    ],
    full: gmcFull([...gmcAndDgc, 'def-a', { id: 'cser', resetInterval: 50 }]),
  },
  seeds: { night: [1, 2, 3, 4, 5] },
  comparisons: [
    ...[dgc, maskedDgc, cser, defA].map((rival) => expectAhead('dirichlet', gmc, rival)),
    expectAhead('dirichlet', dgc, maskedDgc),
    ...[dgc, maskedDgc, cser, defA].map(expectEqual),
    expectAhead('dirichlet', gmcPlus, blockDefA),
    expectAhead('iid', gmcPlus, blockDefA),
  ],
}
