/*
 * The texts that users see in and around the charts of a run.
 */

import {
  isTimeVarying,
  type Nouns,
  type PayloadKind,
  type StepOrRound,
  type Task,
} from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { XAxis } from './rows.ts'

export const chartTexts = {
  numbers: 'Latest numbers',
  empty: 'No data yet: press Start',
  emptyInLockedRoom: 'Your teacher will start the run',
  intro: ({ data }: Nouns) =>
    `Every worker trains the same network on its own ${data}, and then they average what they have learned.`,
  emptyPreparing: (stepOrRound: StepOrRound) =>
    `Getting ready. Data appears with the first ${stepOrRound}`,
  emptyEvaluation: (stepText: string) => `Next evaluation after ${stepText}`,
  emptyAfterEnd: 'This run ended before there was any data',
  emptyUntilEnd: 'Evaluated once, at the end of the run',
  readValues: (chart: string) =>
    `${chart}: use the arrow keys to read the values, plus to zoom in, and minus to see all`,
  freeze: {
    label: 'BatchNorm freezes',
    sentence: 'Under label skew, accuracy can jump once BatchNorm freezes.',
    help: 'BatchNorm normalizes by the statistics of each batch, which on a skewed shard give its classes away. The model relies on that, and fails on test images. From the dotted line on, all workers use common, fixed statistics.',
  },
  zoomHelp: 'Drag over the plot to zoom.',
  zoomOut: 'Reset zoom',
  fillWindow: (chart: string) => `Fill the window with “${chart}”`,
  sentByClients: 'Clients would send',
  numbersHelp: 'From the last evaluation. The averaged model is the mean of all workers’ models.',
  /** units for runs that train a language model */
  languageModel: {
    unit: 'bits a character',
    bits: (bits: string) => `${bits} bits`,
  },
  xAxis: { steps: 'Steps', epochs: 'Epochs', megabytes: 'MB', seconds: 'Seconds' } satisfies Record<
    XAxis,
    string
  >,
  xAxisUnits: {
    steps: 'steps',
    epochs: 'epochs',
    megabytes: 'MB uploaded per worker',
    seconds: 'seconds',
  } satisfies Record<XAxis, string>,
  smoothing: {
    label: 'Smoothing of loss and accuracy',
    help: 'A moving average: about 10 or 50 values of the loss, 3 or 8 of the accuracy. The measured values are faint in the background.',
    off: 'not smoothed',
    moderate: 'smoothed',
    strong: 'strongly smoothed',
    raw: 'raw',
  },
  lines: { mean: 'mean', worst: 'worst', averaged: 'avg. model' },
  runs: {
    earlier: 'Earlier runs',
    current: (name: string) => `This run: ${name}`,
    workersChanged: 'a worker came or left',
    help: 'One line for each earlier run and for each run that you compare under Runs, up to six: the accuracy of the averaged model, and means over workers. Each run is named after what was different, and its letter marks its lines.',
    full: 'You can compare up to six runs. Remove one first.',
    fullFor: (name: string) => `You can compare up to six runs. Remove one to add “${name}”.`,
    evicted: (letter: string, name: string) =>
      `You can compare up to six runs, so “${name}” (line ${letter}) made room for the previous one.`,
    notAdded: (name: string) =>
      `“${name}” is not in the charts, because you are already comparing six runs. Remove one under Runs to add it.`,
    remove: (name: string) => `Remove “${name}” from the charts`,
    clear: 'Clear',
    cleared: 'The earlier runs are gone from the charts.',
    clearHint: 'Remove earlier runs from the charts',
    same: 'same settings',
    switch: { true: 'on', false: 'off' },
  },
  epsilon: (unit: string) => `Privacy loss per ${unit} (ε)`,
  spectralGap: 'spectral gap',
  /** replaces the spectral gap for a time-varying topology */
  meanGap: 'mean gap',
  /** for a run that has lost workers since its gap was computed */
  atStart: (gap: string) => `${gap} at the start`,
  /** the names of the kinds of bytes that a worker sends */
  sentParts: {
    model: 'models',
    momentum: 'momentum',
    tracker: 'trackers',
    gradient: 'gradients',
    residual: 'compressed messages',
    state: 'running statistics',
    framingBytes: 'headers',
  } satisfies Record<PayloadKind | 'framingBytes', string>,
  communication: {
    overhead: { framingBytes: 'header overhead', control: 'control overhead' },
    training: 'all without control',
    uncompressed: 'uncompressed',
    controlUnknown: 'control overhead: counted at the finish',
    notCompressed: 'no compression',
    uncompressedUnknown: 'uncompressed: unknown for this run',
    step: (stepOrRound: StepOrRound, isSimulated: boolean) =>
      isSimulated ? `Simulated ${stepOrRound}` : `One ${stepOrRound}`,
    timeParts: {
      compute: 'computing',
      encode: 'coding',
      wait: 'waiting',
      exchange: 'coding and waiting (not recorded apart)',
    },
    rate: 'upload',
  },
  /** the labels of the results of the last evaluation */
  results: {
    classification: {
      averaged: 'Accuracy of averaged model',
      mean: 'Accuracy, mean of workers',
      worst: 'Accuracy, worst worker',
    },
    regression: {
      averaged: 'R² of averaged model',
      mean: 'R², mean of workers',
      worst: 'R², worst worker',
    },
    'language-modeling': {
      averaged: 'Averaged model',
      mean: 'Mean of workers',
      worst: 'Worst worker',
    },
  } satisfies Record<Task, object>,
  ofThis: 'of this',
} as const

/** Returns the label of a run's spectral gap, which is computed once, for the initial workers. */
export function getSpectralGapLabel({
  config,
  workers,
}: Pick<ShownRun, 'config' | 'workers'>): string {
  const name = isTimeVarying(config.topology) ? chartTexts.meanGap : chartTexts.spectralGap
  return workers.some(({ lost }) => lost) ? chartTexts.atStart(name) : name
}
