/*
 * Runs an algorithm on simple quadratic functions instead of a model, with the real exchange
 * between the workers. Results can then be compared with those of a second implementation, digit by
 * digit.
 */

import {
  type Algorithm,
  type AlgorithmDefinition,
  type AlgorithmParts,
  averageWithNumbers,
  type Backend,
  beginExchange,
  type Compressor,
  decayOfGradients,
  exchangeVectors,
  Memory,
  type Message,
  type OptimizerConfig,
  type Participation,
  RosterChanged,
  type StepContext,
  scalarCount,
  tradeModelSums,
  type Vector,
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
 * A small distributed run on quadratics: F_i(p) = 1/2 sum_d curvature_id (p_d - minimizer_id)^2.
 */
export interface QuadraticRun {
  workers: number
  dimension: number
  steps: number
  problem: { curvature: number[][]; minimizer: number[][] }
  definition: AlgorithmDefinition
  hyperparameters: Record<string, unknown>
  compressor: Compressor
  resetCompressor: Compressor
  /** Mixing matrices, used in turn for the communication rounds. */
  matrices: number[][][]
  /** as in `AlgorithmParts` */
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
   * Number of local steps that each worker takes in a round before it rests, by rank. Absent: all
   * of them.
   */
  ownSteps?: readonly number[]
  /** of the workers' own steps; default SGD */
  optimizer?: OptimizerConfig
  /** the parts of the vector that Muon treats as matrices; default none */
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
  onStep: (steps: number, workers: QuadraticWorker[], sentScalars: number) => Promise<void>,
): Promise<void> {
  const count = new ScalarCount(run)
  const space = backend.vectors(run.dimension)
  const workers = createWorkers(run, count, () => {
    const memory = new Memory(space)
    const model = memory.vector('model')
    model.write(Float32Array.from(run.initial))
    const { compressor, resetCompressor, optimizer, weightDecay, innerMatrices: matrices } = run
    const parts = {
      model,
      memory,
      compressor,
      resetCompressor,
      optimizer,
      weightDecay,
      matrices,
      isGraphChanging: run.matrices.length > 1,
    }
    return {
      memory,
      algorithm: run.definition.create(run.hyperparameters, {
        ...parts,
        pull: run.pull,
        steps: run.steps,
      }),
      gradient: memory.scratch(),
    }
  })
  try {
    for (let step = 0; step < run.steps; step++) {
      await Promise.all(workers.map((worker) => worker.step(step)))
      await onStep(step + 1, workers, count.total)
    }
  } finally {
    for (const worker of workers) worker.dispose()
  }
}

/** Counts floats as the reference cases do. Every worker reports its part of a round. */
class ScalarCount {
  private scalars = 0

  constructor(private readonly run: QuadraticRun) {}

  /** Counts n vectors over every edge from this worker, for gossip. */
  mixed(scalarsPerEdge: number, matrix: number[][], rank: number): void {
    this.scalars += scalarsPerEdge * matrix.filter((row, i) => i !== rank && row[rank] !== 0).length
  }

  /** Counts messages that differ between neighbors. */
  traded(messages: ReadonlyMap<number, readonly Message[]>): void {
    for (const message of [...messages.values()].flat()) this.scalars += scalarCount(message)
  }

  /** Counts this worker's upload and its part of the one broadcast, for a server. */
  averaged(up: number, down: number): void {
    this.scalars +=
      up + (this.run.definition.denseDown ? this.run.dimension : down) / this.run.workers
  }

  get total(): number {
    return Math.round(this.scalars)
  }
}

function createWorkers(
  run: QuadraticRun,
  count: ScalarCount,
  create: () => { memory: Memory; algorithm: Algorithm; gradient: Vector },
): QuadraticWorker[] {
  const roster: Roster = {
    number: 1,
    members: Array.from({ length: run.workers }, (_, rank) => `worker-${rank}`),
  }
  const { matrices, time, optimizer = { id: 'sgd' }, weightDecay } = run
  const decay = decayOfGradients(
    run.definition.ownOptimizer?.(run.hyperparameters) ?? optimizer,
    weightDecay,
  )
  const network = createMemoryNetwork(roster.members, {
    links: (from) => time?.linksFrom(roster.members.indexOf(from)) ?? {},
  })
  return roster.members.map((self, rank) => {
    let round = 0
    const exchange = new Exchange({
      run: 'quadratic',
      self,
      roster,
      transport: network.transport(self),
      mixing: (_, round) => matrices[round % matrices.length],
      rosterChanged: (number) => new RosterChanged(number),
      ...run.exchange,
    })
    const nextMatrix = () => matrices[round++ % matrices.length]
    const clock = network.clock(self)
    const { memory, algorithm, gradient } = create()
    const length = run.definition.stepsPerRound(run.hyperparameters)
    const isSlowAt = (step: number) =>
      run.ownSteps !== undefined && step % length >= run.ownSteps[rank]
    const viewAt = (
      step: number,
      participation = run.participation?.(rank, step),
      isIdle = participation?.own === false || isSlowAt(step),
    ): StepContext => ({
      rank,
      size: run.workers,
      step,
      learningRate: run.learningRate[step],
      participation,
      isIdle,
      async gradient(at) {
        if (isIdle) return gradient.zero()
        const point = await at.read()
        const { curvature, minimizer } = run.problem
        gradient.write(
          point.map((p, d) => curvature[rank][d] * (p - minimizer[rank][d]) + decay * p),
        )
        clock.advance(time?.gradientSeconds[rank] ?? 0)
        return gradient
      },
      mix(vectors) {
        count.mixed(Object.keys(vectors).length * run.dimension, nextMatrix(), rank)
        return exchangeVectors(vectors, (arrays) => exchange.mix(arrays))
      },
      beginMix(vectors) {
        count.mixed(Object.keys(vectors).length * run.dimension, nextMatrix(), rank)
        return beginExchange(vectors, (arrays) => exchange.beginMix(arrays))
      },
      average(vectors, numbers) {
        const scalars = Object.keys(vectors).length * run.dimension
        count.averaged(scalars, scalars)
        return exchangeVectors(vectors, (arrays) =>
          averageWithNumbers(arrays, numbers, (all) => exchange.average(all, participation?.ranks)),
        )
      },
      async averageMessage(message, { kind = 'gradient', ...how } = {}) {
        const mean = await exchange.averageMessage(kind, message, {
          ...how,
          of: participation?.ranks,
        })
        count.averaged(scalarCount(message), scalarCount(mean))
        return mean
      },
      async averageSideData(numbers) {
        if (numbers)
          await averageWithNumbers([], numbers, (all) =>
            exchange.average(all, participation?.ranks),
          )
        return 1
      },
      mixMessages(messages, kinds) {
        const scalars = messages.reduce((sum, message) => sum + scalarCount(message), 0)
        count.mixed(scalars, nextMatrix(), rank)
        return exchange.mixMessages(kinds ?? 'model', messages)
      },
      neighbors: () => exchange.neighbors(),
      trade(messages) {
        count.mixed(run.dimension, nextMatrix(), rank)
        return tradeModelSums(exchange, messages)
      },
      weights: () => exchange.weights(),
      tradeMessages(messages, kind = 'model') {
        count.traded(messages)
        return exchange.tradeMessages(kind, messages)
      },
    })
    return {
      algorithm,
      clock,
      step: (step) => algorithm.step(viewAt(step)),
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
export async function meanEvaluationPoint(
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
