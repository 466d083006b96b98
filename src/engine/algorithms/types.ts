/*
 * What a training algorithm gets, and what it must provide. It computes with vectors and asks for
 * rounds of communication, and never sees images, a network or a browser.
 *
 * W is the mixing matrix of gossip. The roster is the list of workers in a run, and a rank is a
 * position in it. A message is a vector as it is sent, possibly compressed. Clients are simulated
 * devices, of which each worker plays a different one in each round.
 */

import type { z } from 'zod'
import type { Memory } from '../base/memory.ts'
import type { AveragingOptions, Message, VectorKind, WireMessage } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { Compressor } from '../compression/types.ts'
import type { LocalStepParts, OptimizerConfig } from '../optimizers/index.ts'
import type { Equations } from '../rules/typeset.ts'
import type { OwnGraph } from '../topology/graphs.ts'

/**
 * Everything that an algorithm can see and do in a step. It never learns whether its neighbors are
 * tabs or objects in the same process. Gossip with plain gradient steps, for example, is:
 *
 *     const g = await context.gradient(x)
 *     x.add(-context.learningRate, g)
 *     await context.mix({ model: x })
 */
export interface StepContext {
  readonly rank: number
  /** The number of workers in the roster. */
  readonly size: number
  /** number of gradient steps before this one */
  readonly step: number
  readonly learningRate: number
  /**
   * whether this worker computes nothing in this step, because it does not take part in the round
   * or is slower than others: its gradient is zero
   */
  readonly isIdle?: boolean
  /**
   * Only if not everybody takes part in the rounds of a federated algorithm: the share of the
   * workers that do, and whether this one does.
   */
  readonly participation?: { share: number; includesThisWorker: boolean }
  /**
   * Returns the gradient of the next mini-batch's loss at a point, including weight decay. The
   * vector is valid until the next call, and the algorithm may change it.
   */
  gradient(at: Vector): Promise<Vector>
  /** Replaces each vector: v_i <- sum_j W_ij v_j. All of them travel in one round. */
  mix(vectors: ExchangedVectors): Promise<void>
  /**
   * Does `mix` in two halves: sends, then resolves with a function that waits for the others and
   * mixes. The gradients computed in between cost no time while messages are on their way.
   */
  beginMix(vectors: ExchangedVectors): Promise<() => Promise<void>>
  /**
   * Replaces each vector by its exact mean over all workers, v_i <- mean_j v_j, and each of the
   * numbers too. All of them travel in one round. With clients, numbers are neither clipped nor
   * hidden by noise, so an algorithm that has some must say `clientsSendMore`.
   */
  average(vectors: ExchangedVectors, numbers?: Float32Array): Promise<void>
  /**
   * Returns the mean of the messages of all workers that take part. Their bytes are counted by
   * their kind; default `gradient`.
   */
  averageMessage(
    message: Message,
    options?: AveragingOptions & { kind?: VectorKind },
  ): Promise<Message>
  /**
   * Averages the side data of a model that is sent compressed: BatchNorm's running statistics, and
   * these numbers. Resolves with this worker's weight in the average, scaled so that the mean
   * weight is 1. Absent if the run has no side data.
   */
  averageSideData?(numbers?: Float32Array): Promise<number>
  /** Mixes the side data of a model that is gossiped in compressed form. */
  mixSideData?(): Promise<void>
  /**
   * Returns sum_j W_ij m_j for each message. All of them travel in one round.
   * @param kinds by which their bytes are counted; default `model`
   */
  mixMessages(messages: readonly Message[], kinds?: readonly VectorKind[]): Promise<Message[]>
  /** Ranks that this worker sends to, ascending, without its own. */
  neighbors(): number[]
  /** Sends each neighbor the sum meant for it, and resolves with the neighbors' sums, by rank. */
  trade(messages: ReadonlyMap<number, CountedSum>): Promise<Map<number, CountedSum>>
  /**
   * Weights W_ij of the next round, by the rank j of each worker that this one receives from,
   * without its own.
   */
  weights(): ReadonlyMap<number, number>
  /**
   * Sends each neighbor the messages meant for it, and resolves with the neighbors' messages, by
   * rank.
   */
  tradeMessages(
    messages: ReadonlyMap<number, readonly WireMessage[]>,
    kind?: VectorKind,
  ): Promise<Map<number, WireMessage[]>>
}

/** What an algorithm can see and do after the roster has changed, before training continues. */
export interface RosterChangeContext extends StepContext {
  /**
   * Makes vectors that should be equal on all workers equal again: replaces them by the mean over
   * the workers that stayed.
   */
  makeEqualOnAllWorkers(vectors: ExchangedVectors): Promise<void>
}

/** A sum of models, and the number of models in it. */
export interface CountedSum {
  sum: Float32Array
  count: number
}

/** The vectors of one round by their kind, in the order in which they are sent. */
export type ExchangedVectors = Partial<Record<VectorKind, Vector>>

/**
 * One worker's running algorithm. All its vectors are created in `create`; a step allocates none
 * that outlive it.
 */
export interface Algorithm {
  /** this worker's model */
  readonly model: Vector
  /** One gradient step, with the communication that follows it. */
  step(context: StepContext): Promise<void>
  /**
   * Restores what the algorithm needs to be true across workers after the roster has changed. New
   * workers already have a model.
   */
  onRosterChange(context: RosterChangeContext): Promise<void>
  /**
   * Writes the point that is averaged over the workers for an evaluation, if it is not the model
   * itself.
   */
  evaluationPoint?(into: Vector): void
  /**
   * For algorithms that track gradients: writes the vector that sums to zero over the workers
   * between steps (tracker minus last gradient).
   */
  correction?(into: Vector): void
  /**
   * For compressed gossip on a fixed graph: writes the direction in which the public copies of the
   * models (compressed/public-copies.ts) pull this model. These directions sum to zero over the
   * workers as long as all copies are right.
   */
  writeCopiesPull?(into: Vector): void
}

/** What an algorithm is created from. */
export interface AlgorithmParts extends LocalStepParts {
  /** the same on all workers at the start; from then on it belongs to the algorithm */
  model: Vector
  /** source of all other vectors, and of everything that lasts from one round to the next */
  memory: Memory
  compressor: Compressor
  /** CSER's second compressor, for its resets */
  resetCompressor: Compressor
  /** whether the mixing matrix changes from round to round; default false */
  isGraphChanging?: boolean
  /**
   * For algorithms with quasi-global momentum: the fraction of gossip's change to the model that
   * the momentum can take in on the run's graph (pull.ts); default 1.
   */
  pull?: number
  /** the length of the run, for algorithms with schedules of their own */
  steps?: number
}

/** What a worker sends to each of its partners, once in `period` steps. */
export interface Transfer {
  /** `mix` goes to the neighbors, and `average` to everybody. */
  method: 'mix' | 'average'
  period: number
  /** the kinds of its dense vectors */
  vectors: readonly VectorKind[]
  /** what the pseudocode calls them */
  names?: readonly string[]
  /** the number of its compressed vectors */
  messages: number
  /** whether `resetCompressor` makes these, and not `compressor` */
  isReset?: true
}

/** An algorithm as data: the form, the flags, the docs and the reference cases all read it. */
export interface AlgorithmDefinition<H extends z.ZodRawShape = z.ZodRawShape> {
  id: string
  title: string
  /** what to choose it for, in a few words that stand below its name in lists */
  goodFor: string
  /** paper and equation */
  source: string
  /** that paper's id on arXiv; the lab's own algorithms and the baselines have none */
  arxiv?: string
  /** The address of a paper that is not on arXiv. */
  url?: string
  /** what the formulas were reconstructed from, if those of the paper were not available */
  reconstructedFrom?: string
  /**
   * whether it gossips with (I + W) / 2 on fixed graphs, because it diverges with the eigenvalues
   * near -1 that W can have
   */
  usesLazyMixingMatrix?: true
  /** one sentence for the dashboard and the docs */
  whatIsSent: string
  /**
   * Returns the pseudocode of a worker, in the notation of `engine/rules`. Hyperparameters appear
   * under their names, and localSteps as K. A test runs it against `create`.
   */
  pseudocode(hyperparameters: z.infer<z.ZodObject<H>>, pull?: number): string
  /** only for algorithms whose pseudocode is no valid rule: what they send (transfers.ts) */
  transfers?(hyperparameters: Readonly<Record<string, unknown>>): Transfer[]
  /** its lines in TeX, if the notation of rules cannot express them all */
  equations?(hyperparameters: z.infer<z.ZodObject<H>>): Equations
  /**
   * with whom a worker exchanges: its neighbors in the topology, everybody (however the run
   * aggregates), or nobody
   */
  partners: 'neighbors' | 'everybody' | 'nobody'
  /**
   * One sentence: what happens to its state when workers come or go. Absent: what all workers have
   * in common is made equal again, trackers and corrections are centered, and the rest stays with
   * its worker.
   */
  whenMembersChange?: string
  /** whether all workers have the same model after every step */
  commonModel?: boolean
  /**
   * One sentence: what remains true when neighbors change from round to round. Only for algorithms
   * that exchange with neighbors and allow such graphs.
   */
  timeVaryingTopologyNote?: string
  /**
   * One sentence: what remains true when a worker mixes with vectors that its neighbors sent some
   * rounds ago. Absent if old vectors would permanently break what the algorithm keeps across
   * workers: corrections that sum to zero, copies of neighbors, memory of the last round.
   */
  staleVectorsNote?: string
  /**
   * whether workers can take their own steps with Adam; absent: the algorithm says how a gradient
   * changes the model
   */
  takesOptimizer?: true
  /**
   * If the optimizer gets an estimate of the mean gradient in place of the worker's own: the lines
   * in TeX that make it.
   */
  meanGradientEquations?: Equations['step']
  /** whether it has no momentum, and so needs the larger learning rates of plain SGD */
  lacksMomentum?: true
  /**
   * the optimizer that is part of the algorithm, in place of the run's; it decides on weight decay
   * and on a model's learning rate
   */
  ownOptimizer?(hyperparameters: Readonly<Record<string, unknown>>): OptimizerConfig
  /** for a typed rule: the id of the built-in algorithm whose tuned hyperparameters it gets */
  tunedLike?: string
  /**
   * For algorithms that need other learning rates than momentum SGD. A recipe is a model's tuned
   * training settings. `plain` is for models without one. Models with a recipe multiply their
   * learning rate by `rateFactor`, and keep their schedule unless `schedule` replaces it.
   */
  recipe?: {
    plain: { learningRate: number; schedule?: 'linear' }
    rateFactor: number
    schedule?: 'constant'
  }
  /**
   * Whether workers can sit out a round or some of its steps. It applies to algorithms that
   * exchange with everybody.
   */
  samplesWorkers?: true
  /**
   * The names of the vectors in its memory that belong to a client, and are stored until it takes
   * part again. Without any, a client begins with the common state.
   */
  keptByClients?: readonly string[]
  /**
   * whether its clients send something beside their models, which would get no noise, so that the
   * lab refuses noise with clients
   */
  clientsSendMore?: true
  /**
   * Whether it only sends sums of gradients, all taken at the common model. What others see with
   * secure aggregation then depends only on the noise of all workers together, so they can share
   * it. Absent: a worker's later gradients depend on its own earlier ones, so each needs the full
   * noise.
   */
  sendsOnlySums?: true
  /**
   * Whether its averages weigh workers by their images, where shards differ in size. Absent: all
   * workers count the same, as they do if it has a hyperparameter `weighted` that is off.
   */
  weighsByImages?: true
  /** number of compressors that it uses: none, `compressor`, or `resetCompressor` too */
  compressorCount: 0 | 1 | 2
  /**
   * the kinds of vectors that its steps mix or average, if `compressUpdates` may compress them
   * (compressed/updates.ts)
   */
  compressible?: readonly VectorKind[]
  /**
   * why a typed rule is not `compressible`; continues a sentence that begins with the algorithm:
   * 'calls compress() itself'
   */
  whyNoCompression?: string
  /**
   * Whether it relies on a sum over the workers that gossip preserves, and that a message lost in
   * one direction would change permanently.
   */
  reliesOnConservedSum?: true
  /**
   * whether all workers take nearly the same steps, so that one bit for each change of a model is
   * enough beside a quantized tracker
   */
  hasCloseModels?: true
  /**
   * topologies on which it works, and one sentence on why it fails on others; absent: it works on
   * all
   */
  topologies?: {
    names: readonly string[]
    reason: string
    /** what the user's own graph, which is fixed, must be like; absent: any will do */
    own?: { needs: string; fits(graph: OwnGraph): boolean }
  }
  /** one sentence: why it allows no defense against attackers; absent: it allows all */
  whyNoRobustAggregation?: string
  /**
   * one sentence: why secure aggregation cannot hide what each worker sends to its averages;
   * absent: it can
   */
  whyNoSecureAggregation?: string
  /** the largest number of workers that it allows; absent: any */
  maxWorkers?: number
  /**
   * whether the server would send a dense vector back although the workers' messages are sparse
   * (counted in the relative communication cost)
   */
  denseDown?: boolean
  /** hyperparameters, each with its range, default and one sentence on its meaning */
  hyperparameters: z.ZodObject<H>
  /** Finds invalid combinations of hyperparameters that are each within their range. */
  findProblems?(
    hyperparameters: Readonly<Record<string, unknown>>,
  ): { field: string; message: string }[]
  /** gradient steps between two rounds of communication */
  stepsPerRound(hyperparameters: z.infer<z.ZodObject<H>>): number
  create(hyperparameters: z.infer<z.ZodObject<H>>, parts: AlgorithmParts): Algorithm
}
