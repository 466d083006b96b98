/*
 * Runs a rule on small quadratics, F_i(p) = 1/2 sum_d curvature_id (p_d - minimizer_id)^2, in
 * float64 and with explicit matrices W_t: the whole swarm is one matrix with a row for each worker.
 * It shares no vectors, messages or exchange with training, so it can also check the algorithms of
 * the lab.
 */

import {
  type AlgorithmParts,
  Memory,
  type Message,
  type Rule,
  ruleAlgorithm,
  type StepContext,
  type Vector,
} from '../../../engine/index.ts'

type Rows = number[][]

/** A small run of a rule. */
export interface Trial {
  steps: number
  problem: { curvature: Rows; minimizer: Rows }
  /** where all workers begin */
  initial: number[]
  /** mixing matrices, used in turn for the rounds of gossip */
  matrices: Rows[]
  /** learning rate of each step */
  learningRate: number[]
  weightDecay: number
  /** what is sent of a compressed vector: the same with zeros for the rest */
  compress: (values: number[]) => number[]
}

/** All workers after a step. */
export interface TrialState {
  step: number
  x: Rows
  /** number of floats sent so far; one in a compressed vector counts twice, for its position */
  sentScalars: number
}

/** Returns the state after every step. */
export async function tryRule({ program }: Rule, trial: Trial): Promise<TrialState[]> {
  const swarm = new Swarm(trial)
  const size = trial.initial.length
  const workers = trial.problem.minimizer.map((_, rank) => {
    const memory = new Memory({ size, zeros: () => new Float64Vector(size) as unknown as Vector })
    const model = memory.vector('model')
    const values = valuesOf(model)
    values.splice(0, size, ...trial.initial)
    const compressor: AlgorithmParts['compressor'] = {
      compress: async (v) => messageOf(trial.compress([...valuesOf(v)])),
    }
    return {
      model,
      algorithm: ruleAlgorithm(program, { model, memory, compressor, resetCompressor: compressor }),
      rank,
    }
  })
  const states: TrialState[] = []
  for (let step = 0; step < trial.steps; step++) {
    await Promise.all(
      workers.map(({ algorithm, rank }) => algorithm.step(swarm.contextAt(step, rank))),
    )
    states.push({
      step: step + 1,
      x: workers.map(({ model }) => [...valuesOf(model)]),
      sentScalars: swarm.sentScalars,
    })
  }
  return states
}

/** What all workers do together: whoever comes last computes for everybody. */
class Swarm {
  sentScalars = 0
  private round = 0
  private readonly arrived = new Map<number, { rows: Rows; resolve: (rows: Rows) => void }>()

  constructor(private readonly trial: Trial) {}

  contextAt(step: number, rank: number): StepContext {
    const { problem, weightDecay, learningRate } = this.trial
    const size = problem.minimizer.length
    const dimension = this.trial.initial.length
    const replace = async (
      exchanged: object,
      combine: (all: Rows[]) => Rows[],
      floats: (vectors: number) => number,
    ) => {
      const vectors = Object.values(exchanged) as Vector[]
      const rows = await this.together(rank, vectors.map(valuesOf), (all) => {
        this.sentScalars += floats(vectors.length)
        return combine(all)
      })
      vectors.forEach((vector, i) => {
        valuesOf(vector).splice(0, dimension, ...rows[i])
      })
    }
    const messages = async (
      sent: readonly Message[],
      combine: (all: Rows[]) => Rows[],
      floats: (all: Rows[]) => number,
    ) => {
      const rows = await this.together(rank, sent.map(valuesOf), (all) => {
        this.sentScalars += floats(all)
        return combine(all)
      })
      return rows.map(messageOf)
    }
    /** What a worker sends of its compressed vectors. */
    const entries = (rows: Rows) => 2 * rows.flat().filter((value) => value !== 0).length
    const context: Partial<StepContext> = {
      rank,
      size,
      step,
      learningRate: learningRate[step],
      async gradient(at) {
        const [curvature, minimizer] = [problem.curvature[rank], problem.minimizer[rank]]
        const gradient = new Float64Vector(dimension)
        gradient.values = valuesOf(at).map(
          (p, d) => curvature[d] * (p - minimizer[d]) + weightDecay * p,
        )
        return gradient as unknown as Vector
      },
      mix: (vectors) =>
        replace(vectors, this.mixed, (count) => this.links().flat().length * dimension * count),
      // A server receives every worker's vectors, and sends their mean once.
      average: (vectors) => replace(vectors, averaged, (count) => (size + 1) * dimension * count),
      mixMessages: (sent) =>
        messages(sent, this.mixed, (all) =>
          this.links().reduce((sum, receivers, i) => sum + receivers.length * entries(all[i]), 0),
        ),
      averageMessage: async (sent, how) =>
        (
          await messages(
            [sent],
            (all) => averaged(all, how?.overSenders),
            (all) => all.reduce((sum, rows) => sum + entries(rows), entries(averaged(all)[0])),
          )
        )[0],
    }
    return context as StepContext
  }

  /** Combines with the matrix of this round. */
  private readonly mixed = (all: Rows[]): Rows[] => {
    const W = this.matrix()
    this.round++
    return all.map((rows, i) =>
      rows.map((row, v) =>
        row.map((_, d) => W[i].reduce((sum, w, j) => sum + w * all[j][v][d], 0)),
      ),
    )
  }

  private matrix(): Rows {
    const { matrices } = this.trial
    return matrices[this.round % matrices.length]
  }

  /** To whom each worker sends in this round. */
  private links(): number[][] {
    const W = this.matrix()
    return W.map((_, i) => W.flatMap((row, j) => (i !== j && row[i] !== 0 ? [j] : [])))
  }

  private together(rank: number, rows: Rows, combine: (all: Rows[]) => Rows[]): Promise<Rows> {
    return new Promise((resolve) => {
      this.arrived.set(rank, { rows, resolve })
      if (this.arrived.size < this.trial.problem.minimizer.length) return
      const inOrder = [...this.arrived].sort(([a], [b]) => a - b).map(([, worker]) => worker)
      this.arrived.clear()
      const results = combine(inOrder.map(({ rows }) => rows))
      inOrder.forEach((worker, i) => {
        worker.resolve(results[i])
      })
    })
  }
}

/** The mean over all workers, or over those with an entry, for each of them. */
const averaged = (all: Rows[], overSenders = false): Rows[] => {
  const count = (v: number, d: number) =>
    overSenders ? all.filter((rows) => rows[v][d] !== 0).length || 1 : all.length
  const mean = all[0].map((row, v) =>
    row.map((_, d) => all.reduce((sum, rows) => sum + rows[v][d], 0) / count(v, d)),
  )
  return all.map(() => mean)
}

/** A message that keeps all digits. */
const messageOf = (values: number[]) =>
  ({ kind: 'dense', size: values.length, values }) as unknown as Message
const valuesOf = (vectorOrMessage: Vector | Message) =>
  (vectorOrMessage as unknown as { values: number[] }).values

/** The operations that rules need, on numbers of JavaScript. */
class Float64Vector {
  values: number[]

  constructor(readonly size: number) {
    this.values = new Array<number>(size).fill(0)
  }

  scale(a: number): this {
    return this.change((value) => a * value)
  }

  add(a: number, w: Vector): this {
    const values = valuesOf(w)
    return this.change((value, d) => value + a * values[d])
  }

  addMessage(a: number, message: Message): this {
    const values = valuesOf(message)
    return this.change((value, d) => value + a * values[d])
  }

  set(w: Vector): this {
    const values = valuesOf(w)
    return this.change((_, d) => values[d])
  }

  zero(): this {
    return this.change(() => 0)
  }

  private change(f: (value: number, d: number) => number): this {
    for (let d = 0; d < this.size; d++) this.values[d] = f(this.values[d], d)
    return this
  }
}
