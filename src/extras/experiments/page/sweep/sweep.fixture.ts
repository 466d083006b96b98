import { parseRunConfig, toStoredConfig } from '../../../../engine/index.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'

/** Accuracy of each seed after 10 and after 20 steps. */
type Seeds = [after10: number, after20: number][]

const runsOf = (algorithm: string, bytesPerStep: number, seeds: Seeds): SweepSummary['runs'] =>
  seeds.map((accuracies, i) => ({
    key: `${algorithm}${i}`,
    purpose: 'result',
    settings: { algorithm, seed: i + 1 },
    status: 'finished',
    message: null,
    diverged: false,
    machine: 'here',
    steps: 20,
    seconds: 2,
    consensusDistance: 0,
    parametersSha256: null,
    accuracy: { mean: accuracies[1], worst: accuracies[1], averaged: accuracies[1] },
    sentBytes: { payload: 20 * bytesPerStep, framing: 0, control: 0 },
    curve: accuracies.map((accuracy, at) => ({
      step: 10 * (at + 1),
      epoch: at + 1,
      accuracy,
      loss: 1,
      consensusDistance: 0,
      seconds: at + 1,
      sentBytes: 10 * (at + 1) * bytesPerStep,
    })),
  }))

const rowOf = (
  algorithm: string,
  mean: number,
  sentBytes: number,
): SweepSummary['table'][number] => ({
  settings: { algorithm },
  tuned: null,
  planned: 2,
  finished: 2,
  failed: 0,
  sentBytes,
  accuracy: { mean, interval: [mean - 0.05, mean + 0.05] },
  localAccuracy: { mean, interval: null },
  config: toStoredConfig(parseRunConfig({ algorithm: { id: algorithm }, seed: 1, steps: 20 })),
})

/**
 * An unfinished sweep: two rows are complete, the third has only a trial run, and lacks its
 * settings, as in sweeps of earlier releases.
 */
export const createRunningSweep: SweepSummary = {
  schema: 'tabswarm/sweep/1',
  name: 'two of three',
  status: 'unfinished',
  runCount: 7,
  expectedEnd: '2026-01-02T03:04:05.678Z',
  machines: [{ name: 'here', threads: 2, runs: 2 }],
  table: [
    rowOf('d-sum', 0.6, 2e6),
    rowOf('gt-dsum', 0.7, 4e6),
    {
      ...rowOf('cser', 0, 0),
      finished: 0,
      accuracy: null,
      localAccuracy: null,
      sentBytes: null,
      config: undefined,
    },
  ],
  runs: [
    ...runsOf('d-sum', 1e5, [
      [0.3, 0.5],
      [0.5, 0.7],
    ]),
    ...runsOf('gt-dsum', 2e5, [
      [0.2, 0.65],
      [0.4, 0.75],
    ]),
    ...runsOf('cser', 1e4, [[0.9, 0.9]]).map((run) => ({ ...run, purpose: 'trial' as const })),
  ],
}
