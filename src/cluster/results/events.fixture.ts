import type { EvaluationEvent, FinishedEvent, MetricEvent, StepEvent } from '../../engine/index.ts'
import { zeroPayload } from '../../p2p/index.ts'

export const stepEvent = (
  rank: number,
  step: number,
  overrides: Partial<StepEvent> = {},
): StepEvent => ({
  type: 'step',
  rank,
  step,
  epoch: step / 10,
  loss: 2 + rank,
  learningRate: 0.1,
  computeMs: 5,
  exchangeMs: 1,
  encodeMs: 0.5,
  decodeMs: 0.1,
  mixMs: 0.2,
  sendMs: 0.2,
  waitMs: 0.3,
  waitedFor: 1 - (rank % 2),
  waitedForMs: step * 0.3,
  payloadBytes: step * 1e6,
  framingBytes: 0,
  payloadByKind: { ...zeroPayload(), model: step * 0.75e6, momentum: step * 0.25e6 },
  seconds: step / 2,
  ...overrides,
})

export const evaluationEvent = (
  rank: number,
  step: number,
  overrides: Partial<EvaluationEvent> = {},
): EvaluationEvent => ({
  type: 'evaluation',
  rank,
  step,
  epoch: step / 10,
  accuracy: 0.5 - rank / 10,
  loss: 1,
  averagedAccuracy: 0.6,
  averagedLoss: 0.9,
  classAccuracy: [1, 0],
  averagedClassAccuracy: [1, 0.2],
  consensusDistance: 0.25,
  drift: null,
  trackerError: null,
  copiesError: null,
  stateError: null,
  examples: null,
  averagedExamples: null,
  averagedAccuracyOnSample: null,
  averagedTestedBy: null,
  meanTrainingLoss: null,
  distanceToMean: 0.25,
  distanceFromStart: step / 10 + rank,
  clientsLow: null,
  balancedAccuracy: null,
  averagedBalancedAccuracy: null,
  classSupport: null,
  r2: null,
  rmse: null,
  mae: null,
  averagedR2: null,
  averagedRmse: null,
  averagedMae: null,
  clientsMedian: null,
  personalizedAccuracy: null,
  clientsHigh: null,
  payloadBytes: step * 1e6,
  framingBytes: 0,
  seconds: step / 2,
  ...overrides,
})

export const finishedEvent = (
  rank: number,
  steps: number,
  overrides: Partial<FinishedEvent> = {},
): FinishedEvent => ({
  type: 'finished',
  rank,
  steps,
  parameters: 10,
  serverScalars: { up: 0, down: 0 },
  waitedFor: [{ rank: 1 - (rank % 2), ms: steps * 0.3 }],
  parametersSha256: 'ab'.repeat(32),
  sentBytes: {
    payload: steps * 1e6,
    framing: 0,
    control: 7,
    byKind: { ...zeroPayload(), model: steps * 1e6 },
  },
  imagesPerSecond: 9,
  seconds: steps / 2,
  ...overrides,
})

/** Runs a simulation and also returns its events, which the simulation itself does not keep. */
export async function simulateWithEvents<
  Options extends { onEvent?(event: MetricEvent): void },
  Result,
>(
  simulate: (options: Options) => Promise<Result>,
  options: Options,
): Promise<Result & { events: MetricEvent[] }> {
  const events: MetricEvent[] = []
  const onEvent = (event: MetricEvent) => {
    events.push(event)
    options.onEvent?.(event)
  }
  return { ...(await simulate({ ...options, onEvent })), events }
}

const encodeUnitVector = (index: number) =>
  btoa(String.fromCharCode(...new Uint8Array(new Float32Array(128).with(index, 1).buffer)))

/**
 * Creates the sketches of workers with orthogonal models and gradients, which all take the same
 * direction.
 */
export const sketchEvent = (rank: number, step: number) =>
  ({
    type: 'sketch',
    rank,
    step,
    model: encodeUnitVector(rank),
    gradient: encodeUnitVector(rank),
    direction: encodeUnitVector(0),
  }) as const
