/*
 * Runs an algorithm on simple quadratic functions instead of a model, with the real exchange
 * between the workers. Results can then be compared digit by digit with reference cases, which come
 * from a second implementation.
 */

import {
  type Algorithm,
  type AlgorithmDefinition,
  type AlgorithmParts,
  averageVectors,
  type Backend,
  beginExchange,
  type Compressor,
  countScalars,
  getGradientDecay,
  Memory,
  type Message,
  type OptimizerConfig,
  type Participation,
  RosterChanged,
  replaceVectors,
  type StepContext,
  tradeModelSums,
  type Vector,
  viewAsMessage,
} from '../../engine/index.ts'
import {
  createMemoryNetwork,
  Exchange,
  type ExchangeOptions,
  type LinkModel,
  type Roster,
  type SimulatedClock,
} from '../../p2p/index.ts'

/**
 * A small distributed run on quadratics. Worker i minimizes
 * `F_i(p) = 1/2 sum_d curvature[i][d] (p[d] - minimizer[i][d])^2`.
 */
export interface QuadraticRun {
  workers: number
  dimension: number
  steps: number
  problem: { curvature: number[][]; minimizer: number[][] }
  definition: AlgorithmDefinition
  hyperparameters: Record<string, unknown>
  compressor: Compressor
  /** CSER's second compressor, with which it resets its accumulated error. */
  resetCompressor: Compressor
  /** The mixing matrices of gossip, used in turn for the communication rounds. */
  matrices: number[][][]
  /**
   * For algorithms with quasi-global momentum, which is estimated from how the model moves: the
   * fraction of gossip's change to the model that enters the momentum. Default: 1.
   */
  pull?: number
  /** How vectors are sent, as in the options of the exchange. */
  exchange?: Pick<ExchangeOptions, 'aggregation' | 'float16' | 'secureAggregation'>
  /**
   * Times for the workers' simulated clocks: how long each takes for a gradient, and the properties
   * of its links, by rank. By default nothing takes time.
   */
  time?: { gradientSeconds: readonly number[]; linksFrom(rank: number): LinkModel }
  /**
   * Who takes part in the round that contains this step, as this worker sees it; by default
   * everybody.
   */
  participation?(rank: number, step: number): Participation | undefined
  /** Learning rate of each gradient step. */
  learningRate: number[]
  weightDecay: number
  /**
   * For workers of unequal speed: the number of local steps that each one computes in a round, by
   * rank. It is idle for the rest of the round. By default, every worker computes every step.
   */
  ownSteps?: readonly number[]
  /** The local optimizer. Default: SGD. */
  optimizer?: OptimizerConfig
  /**
   * The parts of the parameter vector that the optimizer Muon treats as weight matrices. They have
   * nothing to do with the mixing matrices. Default: none.
   */
  innerMatrices?: AlgorithmParts['matrices']
  initial: number[]
}

/** One worker of a quadratic run. */
export interface QuadraticWorker {
  algorithm: Algorithm
  clock: SimulatedClock
  step(step: number): Promise<void>
  sentPayloadBytes(): number
  dispose(): void
}

/**
 * Runs the real algorithms over the real exchange and codec on the network in memory, with the
 * gradient of the quadratic. `onStep` receives all workers after each step, and the number of
 * floats sent so far, counted as in the reference cases.
 */
export async function runQuadratic(
  run: QuadraticRun,
  backend: Pick<Backend, 'vectors'>,
  onStep: (steps: number, workers: QuadraticWorker[], sentFloatCount: number) => Promise<void>,
): Promise<void> {
  const counter = new SentFloatCounter(run)
  const workers = createWorkers(run, counter, () => {
    const memory = new Memory(backend.vectors(run.dimension))
    const model = memory.vector('model')
    model.write(Float32Array.from(run.initial))
    const { compressor, resetCompressor, optimizer, weightDecay } = run
    const { innerMatrices: weightMatrices, matrices: mixingMatrices } = run
    const algorithmParts = {
      model,
      memory,
      compressor,
      resetCompressor,
      optimizer,
      weightDecay,
      matrices: weightMatrices,
      isGraphChanging: mixingMatrices.length > 1,
    }
    return {
      memory,
      algorithm: run.definition.create(run.hyperparameters, {
        ...algorithmParts,
        pull: run.pull,
        steps: run.steps,
      }),
      gradient: memory.scratch(),
    }
  })
  try {
    for (let step = 0; step < run.steps; step++) {
      await Promise.all(workers.map((worker) => worker.step(step)))
      await onStep(step + 1, workers, counter.total)
    }
  } finally {
    for (const worker of workers) worker.dispose()
  }
}

/**
 * Counts the floats ("scalars") that are sent, as the reference cases do. Every worker reports its
 * part of a round.
 */
class SentFloatCounter {
  private scalars = 0

  constructor(private readonly run: QuadraticRun) {}

  /** Counts a gossip message over every edge from this worker. */
  countGossip(floatsPerEdge: number, matrix: number[][], rank: number): void {
    const receiverCount = matrix.filter((row, i) => i !== rank && row[rank] !== 0).length
    this.scalars += floatsPerEdge * receiverCount
  }

  /** Counts messages that differ between neighbors. */
  countPairwise(messages: ReadonlyMap<number, readonly Message[]>): void {
    for (const message of [...messages.values()].flat()) this.scalars += countScalars(message)
  }

  /** Counts this worker's upload and its part of the one broadcast, for a server. */
  countServerRound(uploadedFloats: number, downloadedFloats: number): void {
    const { definition, dimension, workers } = this.run
    // With `denseDown`, the server sends the whole vector back, even if the uploads were sparse.
    const broadcastFloats = definition.denseDown ? dimension : downloadedFloats
    this.scalars += uploadedFloats + broadcastFloats / workers
  }

  get total(): number {
    return Math.round(this.scalars)
  }
}

/** Whether this worker is left out of a round. Without a `participation`, all take part. */
const sitsOut = (participation?: Participation) => participation?.includesThisWorker === false

function createWorkers(
  run: QuadraticRun,
  counter: SentFloatCounter,
  createAlgorithm: () => { memory: Memory; algorithm: Algorithm; gradient: Vector },
): QuadraticWorker[] {
  const roster: Roster = {
    number: 1,
    members: Array.from({ length: run.workers }, (_, rank) => `worker-${rank}`),
  }
  const { matrices: mixingMatrices, time, optimizer = { id: 'sgd' }, weightDecay } = run
  const gradientWeightDecay = getGradientDecay(
    run.definition.ownOptimizer?.(run.hyperparameters) ?? optimizer,
    weightDecay,
  )
  const network = createMemoryNetwork(roster.members, {
    links: (from) => time?.linksFrom(roster.members.indexOf(from)) ?? {},
  })
  return roster.members.map((selfId, rank) => {
    let round = 0
    const exchange = new Exchange({
      run: 'quadratic',
      self: selfId,
      roster,
      transport: network.transport(selfId),
      mixing: (_, round) => mixingMatrices[round % mixingMatrices.length],
      createRosterChangedError: (rosterNumber) => new RosterChanged(rosterNumber),
      ...run.exchange,
    })
    const takeNextMixingMatrix = () => mixingMatrices[round++ % mixingMatrices.length]
    const clock = network.clock(selfId)
    const { memory, algorithm, gradient } = createAlgorithm()
    const roundLength = run.definition.stepsPerRound(run.hyperparameters)
    const isRestingAt = (step: number) =>
      run.ownSteps !== undefined && step % roundLength >= run.ownSteps[rank]
    const createStepContext = (
      step: number,
      participation = run.participation?.(rank, step),
      isIdle = sitsOut(participation) || isRestingAt(step),
    ): StepContext => ({
      rank,
      size: run.workers,
      step,
      learningRate: run.learningRate[step],
      participation,
      isIdle,
      async gradient(position) {
        if (isIdle) return gradient.zero()
        const point = await position.read()
        const { curvature, minimizer } = run.problem
        gradient.write(
          point.map(
            (p, d) => curvature[rank][d] * (p - minimizer[rank][d]) + gradientWeightDecay * p,
          ),
        )
        clock.advance(time?.gradientSeconds[rank] ?? 0)
        return gradient
      },
      mix(vectors) {
        counter.countGossip(
          Object.keys(vectors).length * run.dimension,
          takeNextMixingMatrix(),
          rank,
        )
        return replaceVectors(vectors, viewAsMessage, (parts) => exchange.mixVectors(parts))
      },
      beginMix(vectors) {
        counter.countGossip(
          Object.keys(vectors).length * run.dimension,
          takeNextMixingMatrix(),
          rank,
        )
        return beginExchange(vectors, (arrays) => exchange.beginMix(arrays))
      },
      // `extraNumbers` are single numbers of the algorithm that are averaged along with the
      // vectors. They are not counted as sent.
      average(vectors, extraNumbers) {
        const floatCount = Object.keys(vectors).length * run.dimension
        counter.countServerRound(floatCount, floatCount)
        return replaceVectors(vectors, viewAsMessage, (parts) =>
          averageVectors(exchange, parts, { scalars: extraNumbers, ranks: participation?.ranks }),
        )
      },
      async averageMessage(message, { kind = 'gradient', ...options } = {}) {
        const mean = await exchange.averageMessage(kind, message, {
          ...options,
          of: participation?.ranks,
        })
        counter.countServerRound(countScalars(message), countScalars(mean))
        return mean
      },
      async averageSideData(extraNumbers) {
        if (extraNumbers)
          await averageVectors(exchange, [], { scalars: extraNumbers, ranks: participation?.ranks })
        // The result is this worker's weight in the average, and all workers weigh the same here.
        return 1
      },
      // Gossip with messages, which may be compressed: all neighbors get the same ones.
      mixMessages(messages, kinds) {
        const floatCount = messages.reduce((sum, message) => sum + countScalars(message), 0)
        counter.countGossip(floatCount, takeNextMixingMatrix(), rank)
        return exchange.mixMessages(kinds ?? 'model', messages)
      },
      neighbors: () => exchange.neighbors(),
      // Sends each neighbor a sum of models that is meant for it alone, and returns their sums.
      trade(messages) {
        counter.countGossip(run.dimension, takeNextMixingMatrix(), rank)
        return tradeModelSums(exchange, messages)
      },
      weights: () => exchange.weights(),
      // Like `trade`, but with any messages instead of sums of models.
      tradeMessages(messages, kind = 'model') {
        counter.countPairwise(messages)
        return exchange.tradeMessages(kind, messages)
      },
    })
    return {
      algorithm,
      clock,
      step: (step) => algorithm.step(createStepContext(step)).finally(() => memory.space.endStep()),
      sentPayloadBytes: () => exchange.sentBytes().payload,
      dispose() {
        exchange.close()
        memory.dispose()
      },
    }
  })
}

/**
 * Returns the mean over the workers of the point where the algorithm is evaluated, which is the
 * model by default. Overwrites the scratch vector.
 */
export async function computeMeanEvaluationPoint(
  workers: QuadraticWorker[],
  scratch: Vector,
): Promise<Float32Array> {
  const mean = new Float32Array(scratch.size)
  for (const { algorithm } of workers) {
    if (algorithm.evaluationPoint) algorithm.evaluationPoint(scratch)
    else scratch.set(algorithm.model)
    const point = await scratch.read()
    for (let k = 0; k < mean.length; k++) mean[k] += point[k] / workers.length
  }
  return mean
}
