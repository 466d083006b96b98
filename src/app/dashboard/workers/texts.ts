/*
 * The texts of the view of the single workers: the table of their results, their step times and
 * waiting times, and the invariants of the algorithm.
 */

import type { StepOrRound } from '../../../engine/index.ts'
import type { TimePart } from '../../record/metrics/step-times.ts'

export const workerTexts = {
  results: {
    title: 'Results of every worker',
    help: 'A row for each evaluation, the latest first. Distances are between all parameters of two models, as Euclidean norms: from the mean of all workers’ models, and from the model with which the run began. “Export” has all of this as a table, too.',
    choice: 'What the table shows',
    choices: {
      accuracy: 'Accuracy',
      personalizedAccuracy: 'Personalized',
      r2: 'R²',
      loss: 'Loss',
      distanceToMean: 'To the mean',
      distanceFromStart: 'From the start',
    },
    /** replaces the label of the loss for language models */
    bits: 'Bits',
    units: {
      accuracy: '% of test images',
      personalizedAccuracy: '% on its own distribution',
      r2: 'R² in %',
      loss: 'nats',
      distanceToMean: 'distance to the mean model',
      distanceFromStart: 'distance from the first model',
    },
    averaged: 'averaged model',
    averagedShort: 'avg',
    copy: 'Copy table',
    copied: 'Copied',
    truncatedNote: (shownCount: string, totalCount: string) =>
      `The last ${shownCount} of ${totalCount} evaluations. The copy has all of them.`,
  },
  times: 'Where the time goes',
  timesUnit: (steps: number, stepOrRound: StepOrRound) =>
    steps === 1
      ? `ms of the last ${stepOrRound}`
      : `ms per ${stepOrRound}, mean of the last ${steps}`,
  timesHelp:
    'How long a worker spends in each training step on computing its gradient, encoding and decoding messages, sending them, and waiting for others.',
  parts: {
    compute: 'compute',
    encode: 'encode',
    send: 'send',
    wait: 'wait',
    exchange: 'exchange',
  } satisfies Record<TimePart, string>,
  part: (name: string, ms: string, share: string) => `${name} ${ms} ms (${share})`,
  ms: (ms: string) => `${ms} ms`,
  sharedCpu: 'Simulated workers share a CPU: while one waits, another one computes.',
  waits: 'Who waits for whom',
  waitsUnit: 'since the start',
  waitsHelp:
    'A worker finishes a round when it has a message from each partner. Its waiting time is put down to the partner whose message came last.',
  worker: 'worker',
  waited: 'waited for others',
  longestWait: (percent: number, name: string) => `, ${percent} % of the time for ${name}`,
  keptWaiting: 'kept others waiting',
  invariants: 'Health of the algorithm',
  invariantsHelp: 'Numbers that show whether the assumptions behind the algorithm’s proof hold.',
  invariantsEmpty: 'These numbers appear with the first evaluation.',
  consensusMeaning: 'How far the models are from their mean; 0 means full agreement.',
  trackerError: 'Tracker error',
  trackerMeaning:
    'How far the mean of the trackers is from the mean of the last gradients, relative to the size of the corrections. It should be 0, within rounding: then all workers follow the gradient of everyone’s data.',
  violated: (value: string) => `${value}: does not hold`,
  weights: 'Mixing weights',
  weightsHold: (workers: number) =>
    workers === 1 ? 'one worker, weight 1' : `sum to 1 over ${workers} workers`,
  weightsMeaning:
    'The weights that a worker gives and the weights that it gets each sum to 1, so gossip does not change the mean of the models.',
  atTheEnd: 'measured at the end',
  noTrackers: 'no trackers',
  noTrackersMeaning:
    'This algorithm does not track gradients; GT-DSUM, DSGT, K‑GT and momentum tracking do.',
} as const
