/*
 * Simulates an update rule on small quadratics, in float64 and with explicit mixing matrices W_t:
 *
 *     F_i(p) = 1/2 sum_d curvature_id (p_d - minimizer_id)^2
 *
 * It shares no float32 arithmetic, codec or exchange with training, so it also serves as a reference
 * for testing the algorithms. In an exchange, `inputs[i][v][d]` is coordinate d of the v-th vector
 * that worker i contributes.
 */

import {
  type AlgorithmParts,
  createFloat64VectorSpace,
  createRuleAlgorithm,
  Memory,
  type Message,
  type Rule,
  type StepContext,
  type Vector,
} from '../../../engine/index.ts'

type Matrix = number[][]
/** Computes each worker's result of an exchange from the vectors of all workers. */
type CombineInputs = (inputs: Matrix[]) => Matrix[]
/** Counts the numbers that all workers together send in an exchange. */
type CountScalars = (inputs: Matrix[]) => number

/** A small run of a rule. */
export interface Trial {
  steps: number
  problem: { curvature: Matrix; minimizer: Matrix }
  /** the initial model of all workers */
  initial: number[]
  /** mixing matrices, used in turn for the rounds of gossip */
  matrices: Matrix[]
  /** learning rate of each step */
  learningRate: number[]
  weightDecay: number
  /** returns the vector with zeros in place of the entries that are not sent */
  compress: (values: number[]) => number[]
}

/** The state after a step. Row i of `x` is the model of worker i. */
export interface TrialState {
  step: number
  x: Matrix
  /**
   * the number of floats sent so far; an entry of a compressed vector counts twice, because its
   * position is sent too
   */
  sentScalars: number
}

/** Returns the state after every step. */
export async function tryRule({ program }: Rule, trial: Trial): Promise<TrialState[]> {
  const network = new SimulatedNetwork(trial)
  const dimension = trial.initial.length
  const workers = trial.problem.minimizer.map((_, rank) => {
    const memory = new Memory(createFloat64VectorSpace(dimension))
    const model = memory.vector('model').write(asArray(trial.initial))
    const compressor: AlgorithmParts['compressor'] = {
      compress: async (v) => toMessage(trial.compress(await readValues(v))),
    }
    return {
      model,
      algorithm: createRuleAlgorithm(program, {
        model,
        memory,
        compressor,
        resetCompressor: compressor,
      }),
      rank,
    }
  })
  const states: TrialState[] = []
  for (let step = 0; step < trial.steps; step++) {
    await Promise.all(
      workers.map(({ algorithm, rank }) => algorithm.step(network.createStepContext(step, rank))),
    )
    states.push({
      step: step + 1,
      x: await Promise.all(workers.map(({ model }) => readValues(model))),
      sentScalars: network.sentScalars,
    })
  }
  return states
}

/**
 * The simulated network. Each exchange is a barrier: the last worker to arrive computes the results
 * of all.
 */
class SimulatedNetwork {
  sentScalars = 0
  private round = 0
  private readonly waitingWorkers = new Map<
    number,
    { rows: Matrix; resolve: (rows: Matrix) => void }
  >()

  constructor(private readonly trial: Trial) {}

  createStepContext(step: number, rank: number): StepContext {
    const { problem, weightDecay, learningRate } = this.trial
    const workerCount = problem.minimizer.length
    const dimension = this.trial.initial.length
    const context: Partial<StepContext> = {
      rank,
      size: workerCount,
      step,
      learningRate: learningRate[step],
      async gradient(point) {
        const curvature = problem.curvature[rank]
        const minimizer = problem.minimizer[rank]
        const gradient = (await readValues(point)).map(
          (p, d) => curvature[d] * (p - minimizer[d]) + weightDecay * p,
        )
        return point.space.allocate().write(asArray(gradient))
      },
      mix: (vectors) => {
        const countScalars = (inputs: Matrix[]) =>
          this.listReceivers().flat().length * dimension * inputs[0].length
        return this.exchangeVectors(rank, vectors, this.gossip, countScalars)
      },
      average: (vectors) => {
        // A server receives every worker's vectors, and sends their mean once.
        const countScalars = (inputs: Matrix[]) => (workerCount + 1) * dimension * inputs[0].length
        return this.exchangeVectors(rank, vectors, averageInputs, countScalars)
      },
      mixMessages: async (messages) => {
        const countScalars = (inputs: Matrix[]) =>
          this.listReceivers().reduce(
            (sum, receivers, i) => sum + receivers.length * countSparseScalars(inputs[i]),
            0,
          )
        const rows = await this.exchange(rank, messages.map(getValues), this.gossip, countScalars)
        return rows.map(toMessage)
      },
      averageMessage: async (message, options) => {
        const combine = (inputs: Matrix[]) => averageInputs(inputs, options?.overSenders)
        const countScalars = (inputs: Matrix[]) => {
          const downlinkScalars = countSparseScalars(averageInputs(inputs)[0])
          return inputs.reduce((sum, rows) => sum + countSparseScalars(rows), downlinkScalars)
        }
        const [mean] = await this.exchange(rank, [getValues(message)], combine, countScalars)
        return toMessage(mean)
      },
    }
    return context as StepContext
  }

  /** Exchanges a worker's named vectors, and overwrites them with the result. */
  private async exchangeVectors(
    rank: number,
    vectorsByName: object,
    combine: CombineInputs,
    countScalars: CountScalars,
  ): Promise<void> {
    const vectors = Object.values(vectorsByName) as Vector[]
    const rows = await this.exchange(
      rank,
      await Promise.all(vectors.map(readValues)),
      combine,
      countScalars,
    )
    for (const [i, vector] of vectors.entries()) vector.write(asArray(rows[i]))
  }

  /** Gossips with the mixing matrix of this round, and advances to the next round. */
  private readonly gossip = (inputs: Matrix[]): Matrix[] => {
    const W = this.getMixingMatrix()
    this.round++
    return inputs.map((rows, i) =>
      rows.map((row, v) =>
        row.map((_, d) => W[i].reduce((sum, w, j) => sum + w * inputs[j][v][d], 0)),
      ),
    )
  }

  private getMixingMatrix(): Matrix {
    const { matrices } = this.trial
    return matrices[this.round % matrices.length]
  }

  /** Lists the receivers of each worker in this round. */
  private listReceivers(): number[][] {
    const W = this.getMixingMatrix()
    return W.map((_, i) => W.flatMap((row, j) => (i !== j && row[i] !== 0 ? [j] : [])))
  }

  /** Waits until all workers have arrived, and resolves with this worker's part of the result. */
  private exchange(
    rank: number,
    rows: Matrix,
    combine: CombineInputs,
    countScalars: CountScalars,
  ): Promise<Matrix> {
    return new Promise((resolve) => {
      this.waitingWorkers.set(rank, { rows, resolve })
      if (this.waitingWorkers.size < this.trial.problem.minimizer.length) return
      const workersByRank = [...this.waitingWorkers]
        .sort(([a], [b]) => a - b)
        .map(([, worker]) => worker)
      this.waitingWorkers.clear()
      const inputs = workersByRank.map(({ rows }) => rows)
      // Counting comes first, because gossip advances to the next round's links.
      this.sentScalars += countScalars(inputs)
      const results = combine(inputs)
      workersByRank.forEach((worker, i) => {
        worker.resolve(results[i])
      })
    })
  }
}

/**
 * Gives every worker the mean of all. With `overSenders`, each coordinate is averaged only over the
 * workers that have sent it.
 */
const averageInputs = (inputs: Matrix[], overSenders = false): Matrix[] => {
  const countContributors = (v: number, d: number) =>
    overSenders ? inputs.filter((rows) => rows[v][d] !== 0).length || 1 : inputs.length
  const mean = inputs[0].map((row, v) =>
    row.map((_, d) => inputs.reduce((sum, rows) => sum + rows[v][d], 0) / countContributors(v, d)),
  )
  return inputs.map(() => mean)
}

/** Counts a value and an index for each entry that is not zero. */
const countSparseScalars = (rows: Matrix) => 2 * rows.flat().filter((value) => value !== 0).length

/** The float64 device takes any array of numbers, and does not round it. */
const asArray = (values: number[]) => values as unknown as Float32Array

const toMessage = (values: number[]): Message => ({
  kind: 'dense',
  size: values.length,
  values: asArray(values),
})

const readValues = async (vector: Vector) => [...(await vector.read())]

/** All messages of a trial come from `toMessage`. */
const getValues = (message: Message) => ('values' in message ? [...message.values] : [])
