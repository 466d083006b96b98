/*
 * Simulates an update rule on small quadratics, in float64 and with explicit mixing matrices W_t:
 *
 *     F_i(p) = 1/2 sum_d curvature_id (p_d - minimizer_id)^2
 *
 * It shares no vectors, messages or exchange code with training, so it also serves as a reference
 * for testing the algorithms. In an exchange, `inputs[i][v][d]` is coordinate d of the v-th vector
 * that worker i contributes.
 */

import {
  type AlgorithmParts,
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
    const memory = new Memory({
      size: dimension,
      zeros: () => new Float64Vector(dimension) as unknown as Vector,
    })
    const model = memory.vector('model')
    const values = getValues(model)
    values.splice(0, dimension, ...trial.initial)
    const compressor: AlgorithmParts['compressor'] = {
      compress: async (v) => toMessage(trial.compress([...getValues(v)])),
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
      x: workers.map(({ model }) => [...getValues(model)]),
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
        const gradient = new Float64Vector(dimension)
        gradient.values = getValues(point).map(
          (p, d) => curvature[d] * (p - minimizer[d]) + weightDecay * p,
        )
        return gradient as unknown as Vector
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
    const rows = await this.exchange(rank, vectors.map(getValues), combine, countScalars)
    vectors.forEach((vector, i) => {
      getValues(vector).splice(0, this.trial.initial.length, ...rows[i])
    })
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

/** Wraps values as a message, without rounding them to float32. */
const toMessage = (values: number[]) =>
  ({ kind: 'dense', size: values.length, values }) as unknown as Message
const getValues = (vectorOrMessage: Vector | Message) =>
  (vectorOrMessage as unknown as { values: number[] }).values

/** Implements the vector operations that rules need, in float64. */
class Float64Vector {
  values: number[]

  constructor(readonly size: number) {
    this.values = new Array<number>(size).fill(0)
  }

  scale(a: number): this {
    return this.mapInPlace((value) => a * value)
  }

  add(a: number, w: Vector): this {
    const values = getValues(w)
    return this.mapInPlace((value, d) => value + a * values[d])
  }

  addMessage(a: number, message: Message): this {
    const values = getValues(message)
    return this.mapInPlace((value, d) => value + a * values[d])
  }

  set(w: Vector): this {
    const values = getValues(w)
    return this.mapInPlace((_, d) => values[d])
  }

  zero(): this {
    return this.mapInPlace(() => 0)
  }

  private mapInPlace(f: (value: number, d: number) => number): this {
    for (let d = 0; d < this.size; d++) this.values[d] = f(this.values[d], d)
    return this
  }
}
