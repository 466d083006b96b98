/*
 * Tables 1, 2 and 4 of the paper on global momentum compression (GMC): every method on IID and on
 * skewed shards. The published accuracies and relative communication costs (RCC) are those of
 * ResNet20 on CIFAR-10. The sweeps come in three scales, which are named by their cost: `minutes`,
 * `night` and the paper's `full` one.
 */

import type { Claim, Comparison, RowSelector, Sweep } from '../claim.ts'
import { buildFullGmcSweeps, minutesBase } from '../claim.ts'

export type Partition = 'iid' | 'dirichlet'

export interface GmcMethod {
  title: string
  /** its settings in a row of the sweep */
  row: RowSelector
  /** The results in per cent, and the table (`place`) that has them. Table 4 names no RCC. */
  published: Record<Partition, { accuracy: number; rcc?: number; place: string }>
}

/**
 * Describes a method with top-k compression, with its published results on IID and on skewed
 * shards.
 */
const describeTopKMethod = (
  title: string,
  row: RowSelector,
  [iidAccuracy, iidRcc]: number[],
  [skewedAccuracy, skewedRcc]: number[],
): GmcMethod => ({
  title,
  row: { ...row, 'compressor.perTensor': undefined },
  published: {
    iid: { accuracy: iidAccuracy, rcc: iidRcc, place: 'Table 1' },
    dirichlet: { accuracy: skewedAccuracy, rcc: skewedRcc, place: 'Table 2' },
  },
})

const describeBlockMethod = (
  title: string,
  algorithm: string,
  iid: number,
  skewed: number,
): GmcMethod => ({
  title,
  row: { algorithm, 'compressor.perTensor': true },
  published: {
    iid: { accuracy: iid, place: 'Table 4' },
    dirichlet: { accuracy: skewed, place: 'Table 4' },
  },
})

const dgcRow = (masking: boolean) => ({ algorithm: 'dgc', 'algorithm.masking': masking })

export const gmcMethods = {
  gmc: describeTopKMethod('GMC', { algorithm: 'gmc' }, [92.3, 0.64], [86.51, 0.64]),
  dgc: describeTopKMethod('DGC', dgcRow(false), [92.3, 0.66], [81.93, 0.65]),
  maskedDgc: describeTopKMethod('DGC with masking', dgcRow(true), [92.44, 0.66], [67.13, 0.65]),
  cser: describeTopKMethod('CSER', { algorithm: 'cser' }, [91.7, 0.62], [78.65, 0.63]),
  defA: describeTopKMethod('DEF-A', { algorithm: 'def-a' }, [92.29, 0.65], [82.15, 0.65]),
  gmcPlus: describeBlockMethod('GMC+ with random blocks', 'gmc-plus', 91.41, 79.25),
  blockDefA: describeBlockMethod('DEF-A with random blocks', 'def-a', 90.78, 78.17),
} satisfies Record<string, GmcMethod>

const { gmc, dgc, maskedDgc, cser, defA, gmcPlus, blockDefA } = gmcMethods
const partitionTitles = { iid: 'IID data', dirichlet: 'skewed data' }

/**
 * Expects the accuracy of `method` (`plus`) minus that of `rival` (`minus`) to be at least 0
 * points.
 */
function expectAhead(partition: Partition, method: GmcMethod, rival: GmcMethod): Comparison {
  const { accuracy, place } = method.published[partition]
  return {
    statement: `${method.title} is ahead of ${rival.title} on ${partitionTitles[partition]}`,
    plus: [{ ...method.row, partition }],
    minus: [{ ...rival.row, partition }],
    minPoints: 0,
    published: { plus: [accuracy], minus: [rival.published[partition].accuracy], place },
  }
}

/** Table 1 has all methods within a point, so GMC is only expected to keep up there. */
const expectKeepingUp = (rival: GmcMethod): Comparison => ({
  ...expectAhead('iid', gmc, rival),
  statement: `GMC is at most 2 points behind ${rival.title} on IID data`,
  minPoints: -2,
})

const gmcAndDgc = ['gmc', { id: 'dgc', masking: false }, { id: 'dgc', masking: true }]

const buildMinutesSweep = (partition: Partition, algorithm: Sweep['axes'][string]): Sweep => ({
  base: {
    ...minutesBase,
    batchSize: 4,
    steps: 700,
    schedule: 'cosine',
    alpha: 0.1,
    'compressor.ratio': 0.15,
  },
  axes: { partition, algorithm },
  tune: { learningRate: [0.007, 0.02] },
  hasFixedGrid: true,
})

/** The paper's eight workers, momentum and schedule, with the tiny CNN for about three epochs. */
const buildNightSweep = (compression: Sweep['base'], axes: Sweep['axes']): Sweep => ({
  base: {
    ...minutesBase,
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
  statement:
    'With sparse communication, global momentum keeps up with local momentum on IID data, and is ahead of it on skewed data',
  sweeps: {
    minutes: [
      buildMinutesSweep('iid', gmcAndDgc.slice(0, 2)),
      buildMinutesSweep('dirichlet', gmcAndDgc),
    ],
    // The ratios give all methods about the same RCC.
    night: [
      buildNightSweep({ 'compressor.ratio': 0.01 }, { algorithm: [...gmcAndDgc, 'def-a'] }),
      // CSER gets half the ratio, because its error resets double what it sends.
      buildNightSweep({ 'compressor.ratio': 0.005 }, { algorithm: 'cser' }),
      // Blocks need no indices, and all workers send the same one.
      buildNightSweep(
        { compressor: 'block', 'compressor.ratio': 0.03 },
        { algorithm: ['gmc-plus', 'def-a'], 'compressor.perTensor': true },
      ),
    ],
    full: buildFullGmcSweeps([...gmcAndDgc, 'def-a', { id: 'cser', resetInterval: 50 }]),
  },
  seeds: { night: [1, 2, 3, 4, 5] },
  comparisons: [
    ...[dgc, maskedDgc, cser, defA].map((rival) => expectAhead('dirichlet', gmc, rival)),
    expectAhead('dirichlet', dgc, maskedDgc),
    ...[dgc, maskedDgc, cser, defA].map(expectKeepingUp),
    expectAhead('dirichlet', gmcPlus, blockDefA),
    expectAhead('iid', gmcPlus, blockDefA),
  ],
}
