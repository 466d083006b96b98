import type { Vector, VectorSpace } from './vector.ts'

/** The saved contents of a `Memory`, as plain arrays outside any GPU. */
export interface SavedMemory {
  vectors: Record<string, Float32Array>
  /** plain data, typed arrays included */
  values: Record<string, unknown>
}

/**
 * A model with more parameters than this is large, and copies of its vectors are avoided. Its
 * memory is saved in parts. A part has at most this many values, but at least one vector.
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
   * Saved entries that the algorithm has not requested yet. These are Maps, because users name the
   * vectors of their own rules, and a name like `constructor` would break a plain object.
   */
  private readonly unclaimedEntries: {
    vectors: Map<string, Float32Array>
    values: Map<string, unknown>
  }
  private readonly restorePointVectors = new Map<string, Vector>()
  private restorePointValues: ReadonlyMap<string, unknown> = new Map()

  constructor(
    readonly space: VectorSpace,
    saved: SavedMemory = { vectors: {}, values: {} },
  ) {
    this.unclaimedEntries = {
      vectors: new Map(Object.entries(saved.vectors)),
      values: new Map(Object.entries(structuredClone(saved.values))),
    }
  }

  /**
   * Returns the vector of this name with its saved values, or else with those of `initialValue`, or else
   * with zeros.
   */
  vector(name: string, initialValue?: Vector): Vector {
    const vector = this.space.zeros()
    const saved = this.unclaimedEntries.vectors.get(name)
    if (saved) vector.write(saved)
    else if (initialValue) vector.set(initialValue)
    this.unclaimedEntries.vectors.delete(name)
    this.vectorsByName.set(name, vector)
    return vector
  }

  /** Like `vector`, for plain data. */
  value<T>(name: string, initialValue: T): { value: T } {
    const cell = {
      value: this.unclaimedEntries.values.has(name)
        ? (this.unclaimedEntries.values.get(name) as T)
        : initialValue,
    }
    this.cells.set(name, cell)
    return cell
  }

  /** Returns a vector for temporary values, which last until the end of a round at most. */
  scratch(): Vector {
    const vector = this.space.zeros()
    this.scratchVectors.push(vector)
    return vector
  }

  /**
   * Writes the saved values back to the scratch vectors. Call it after the algorithm is created,
   * since creating it may overwrite them.
   */
  restoreScratch(): void {
    for (const [k, vector] of this.scratchVectors.entries()) {
      const saved = this.unclaimedEntries.vectors.get(`scratch ${k}`)
      if (saved) vector.write(saved)
      this.unclaimedEntries.vectors.delete(`scratch ${k}`)
    }
  }

  /**
   * Records all vectors and values, for `rollBack`. Values are not copied, so they must be replaced
   * rather than mutated.
   */
  setRestorePoint(): void {
    for (const [name, vector] of this.vectorsByName) {
      const copy = this.restorePointVectors.get(name) ?? this.space.zeros()
      this.restorePointVectors.set(name, copy.set(vector))
    }
    this.restorePointValues = new Map([...this.cells].map(([name, { value }]) => [name, value]))
  }

  /** Restores the vectors and values of the last `setRestorePoint`. */
  rollBack(): void {
    for (const [name, vector] of this.vectorsByName)
      vector.set(this.restorePointVectors.get(name) as Vector)
    for (const [name, cell] of this.cells) cell.value = this.restorePointValues.get(name)
  }

  /** The number of its vectors, with those for temporary values. */
  get vectorCount(): number {
    return this.vectorsByName.size + this.scratchVectors.length
  }

  /** Returns a vector that `vector` has created, or undefined if there is none of this name. */
  findVector(name: string): Vector | undefined {
    return this.vectorsByName.get(name)
  }

  deleteVector(name: string): void {
    this.vectorsByName.get(name)?.dispose()
    this.vectorsByName.delete(name)
    this.unclaimedEntries.vectors.delete(name)
  }

  /**
   * Returns a copy of everything in this memory.
   * @param isWithinRound whether a round is under way, so that the scratch vectors must be saved
   * too
   * @param part selects one part of the vectors. Part 0 has the model and the values, and a part
   * after the last is empty.
   */
  async save(isWithinRound = false, part?: number): Promise<SavedMemory> {
    const scratch = (isWithinRound ? this.scratchVectors : []).map(
      (vector, k) => [`scratch ${k}`, vector] as const,
    )
    // Saved vectors that the algorithm has not asked for yet must not get lost.
    const entries = [...this.vectorsByName, ...scratch, ...this.unclaimedEntries.vectors]
    const vectorsPerPart = Math.max(1, Math.floor(LARGE_MODEL_SIZE / this.space.size))
    const selectedEntries =
      part === undefined
        ? entries
        : entries.slice(part * vectorsPerPart, (part + 1) * vectorsPerPart)
    const copy = (vector: Vector | Float32Array) =>
      'read' in vector ? vector.read() : vector.slice()
    const vectors = await Promise.all(
      selectedEntries.map(async ([name, vector]) => [name, await copy(vector)] as const),
    )
    const values = part ? [] : [...this.cells].map(([name, { value }]) => [name, value])
    return {
      vectors: Object.fromEntries(vectors),
      values: structuredClone(Object.fromEntries(values)),
    }
  }

  dispose(): void {
    for (const vector of [
      ...this.vectorsByName.values(),
      ...this.scratchVectors,
      ...this.restorePointVectors.values(),
    ])
      vector.dispose()
    this.space.dispose()
  }
}
