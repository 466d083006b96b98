import type { Vector, VectorSpace } from './vector.ts'

/** The contents of a `Memory`, on the host. */
export interface Remembered {
  vectors: Record<string, Float32Array>
  /** plain data, typed arrays included */
  values: Record<string, unknown>
}

/**
 * A model with more parameters is large: copies of its vectors are made sparingly. A part of a
 * saved memory has this many values, or one vector.
 */
export const LARGE_MODEL_SIZE = 10_000_000

/**
 * What one worker's algorithm keeps from step to step, including its model. Names are the letters
 * of the algorithm's equations. The memory is saved with the worker, and an algorithm created with
 * a saved memory continues where the last one stopped.
 *
 *     const m = memory.vector('m')              // zeros, or what was saved
 *     const rounds = memory.value('rounds', 0)  // rounds.value is saved too
 *     const difference = memory.scratch()       // saved only in the middle of a round
 */
export class Memory {
  private readonly vectorsByName = new Map<string, Vector>()
  private readonly cells = new Map<string, { value: unknown }>()
  private readonly scratchVectors: Vector[] = []
  /**
   * what has been saved and not been asked for yet. People name vectors in their rules, even
   * `constructor`, so these are no properties
   */
  private readonly saved: { vectors: Map<string, Float32Array>; values: Map<string, unknown> }
  private readonly marked = new Map<string, Vector>()
  private markedValues: ReadonlyMap<string, unknown> = new Map()

  constructor(
    readonly space: VectorSpace,
    saved: Remembered = { vectors: {}, values: {} },
  ) {
    this.saved = {
      vectors: new Map(Object.entries(saved.vectors)),
      values: new Map(Object.entries(structuredClone(saved.values))),
    }
  }

  /**
   * Returns the vector of this name with its saved values, or else with those of `start`, or else
   * with zeros.
   */
  vector(name: string, start?: Vector): Vector {
    const vector = this.space.zeros()
    const saved = this.saved.vectors.get(name)
    if (saved) vector.write(saved)
    else if (start) vector.set(start)
    this.saved.vectors.delete(name)
    this.vectorsByName.set(name, vector)
    return vector
  }

  /** Like `vector`, for plain data. */
  value<T>(name: string, start: T): { value: T } {
    const cell = { value: this.saved.values.has(name) ? (this.saved.values.get(name) as T) : start }
    this.cells.set(name, cell)
    return cell
  }

  /** Returns a vector for temporary values, which last until the end of a round at most. */
  scratch(): Vector {
    const vector = this.space.zeros()
    this.scratchVectors.push(vector)
    return vector
  }

  /** To be called once the algorithm is created, which may have written to its scratch vectors. */
  restoreScratch(): void {
    for (const [k, vector] of this.scratchVectors.entries()) {
      const saved = this.saved.vectors.get(`scratch ${k}`)
      if (saved) vector.write(saved)
      this.saved.vectors.delete(`scratch ${k}`)
    }
  }

  /**
   * Remembers all vectors and values as they are, for `back`. Values are not copied, so they must
   * be replaced rather than changed.
   */
  mark(): void {
    for (const [name, vector] of this.vectorsByName) {
      const copy = this.marked.get(name) ?? this.space.zeros()
      this.marked.set(name, copy.set(vector))
    }
    this.markedValues = new Map([...this.cells].map(([name, { value }]) => [name, value]))
  }

  /** Makes everything as it was at `mark`. */
  back(): void {
    for (const [name, vector] of this.vectorsByName) vector.set(this.marked.get(name) as Vector)
    for (const [name, cell] of this.cells) cell.value = this.markedValues.get(name)
  }

  /** Returns a vector that has been asked for; undefined if there is none of this name. */
  known(name: string): Vector | undefined {
    return this.vectorsByName.get(name)
  }

  forget(name: string): void {
    this.vectorsByName.get(name)?.dispose()
    this.vectorsByName.delete(name)
    this.saved.vectors.delete(name)
  }

  /**
   * Returns a copy of everything in this memory.
   * @param part takes only some vectors: the model is in part 0, and a part after the last has none
   */
  async save(isWithinRound = false, part?: number): Promise<Remembered> {
    const scratch = (isWithinRound ? this.scratchVectors : []).map(
      (vector, k) => [`scratch ${k}`, vector] as const,
    )
    // Saved vectors that the algorithm has not asked for yet must not get lost.
    const all = [...this.vectorsByName, ...scratch, ...this.saved.vectors]
    const each = Math.max(1, Math.floor(LARGE_MODEL_SIZE / this.space.size))
    const wanted = part === undefined ? all : all.slice(part * each, (part + 1) * each)
    const vectors = await Promise.all(
      wanted.map(
        async ([name, one]) => [name, 'read' in one ? await one.read() : one.slice()] as const,
      ),
    )
    return {
      vectors: Object.fromEntries(vectors),
      values: part
        ? {}
        : structuredClone(
            Object.fromEntries([...this.cells].map(([name, { value }]) => [name, value])),
          ),
    }
  }

  dispose(): void {
    for (const vector of [
      ...this.vectorsByName.values(),
      ...this.scratchVectors,
      ...this.marked.values(),
    ])
      vector.dispose()
  }
}
