/*
 * Weights, gradient, momentum, tracker and residual are each one flat float32 vector, which stays
 * where its backend computes. So an algorithm is vector algebra, and names no device:
 *
 *     m.scale(beta).add(1, g)
 *     x.add(-eta, m)
 */

import { addMessage } from './add-message.ts'
import { countDeviceWords } from './codes.ts'
import type {
  Device,
  Entries,
  Matrix,
  Product,
  ProductOperands,
  QuantizedBits,
  Reduction,
  Selection,
  Span,
} from './device.ts'
import type { Formula } from './formula.ts'
import { type DeviceMessage, listEntries, type Message } from './message.ts'

/** Creates the vectors of one worker, and owns what its compressors keep on the device. */
export class VectorSpace {
  private readonly messages: DeviceMessage[] = []
  private readonly constants: Vector[] = []

  /** @param size the usual length of its vectors */
  constructor(
    readonly device: Device,
    readonly size: number,
  ) {}

  zeros(size = this.size): Vector {
    return this.allocate(size).zero()
  }

  /** Returns a vector with arbitrary values. */
  allocate(size = this.size): Vector {
    return new Vector(this, this.device.allocate(size), 0, size)
  }

  /** Takes over a vector until `dispose`. */
  keep(vector: Vector): Vector {
    this.constants.push(vector)
    return vector
  }

  keepUntilStepEnds(message: DeviceMessage): void {
    this.messages.push(message)
  }

  /** Releases the messages that were made from its vectors. */
  endStep(): void {
    for (const message of this.messages.splice(0)) message.release()
  }

  dispose(): void {
    this.endStep()
    for (const vector of this.constants.splice(0)) vector.dispose()
  }
}

/** Operations work in place, and return the vector. They throw if sizes differ. */
export class Vector implements Span {
  private readonly device: Device

  constructor(
    readonly space: VectorSpace,
    readonly storage: unknown,
    readonly offset: number,
    readonly size: number,
  ) {
    this.device = space.device
  }

  /** Returns a view of `size` values from `start` on, which needs no `dispose`. */
  part(start: number, size: number): Vector {
    if (start < 0 || start + size > this.size)
      throw new RangeError(`a vector of ${this.size} has no ${size} values from ${start} on`)
    return new Vector(this.space, this.storage, this.offset + start, size)
  }

  /** v = 0 */
  zero(): this {
    return this.scale(0)
  }

  /** v = a v */
  scale(a: number): this {
    this.device.add(this, a)
    return this
  }

  /** v = w */
  set(w: Vector): this {
    if (w !== this) this.device.add(this, 0, { factor: 1, source: this.requireSameSize(w) })
    return this
  }

  /** v = v + a w */
  add(a: number, w: Vector): this {
    if (w === this) return this.scale(1 + a)
    this.device.add(this, 1, { factor: a, source: this.requireSameSize(w) })
    return this
  }

  /** v = v + a m, where m is the vector that the message stands for. */
  addMessage(a: number, message: Message): this {
    addMessage(this.device, this, 1, a, this.requireSameSize(message))
    return this
  }

  /** v = m. Only a sum may contain the vector itself. */
  setMessage(message: Message): this {
    addMessage(this.device, this, 0, 1, this.requireSameSize(message))
    return this
  }

  /** v = 0 at the positions in the message. */
  zeroAt(message: Message): this {
    const entries = listEntries(this.requireSameSize(message))
    if (entries) this.device.scatter(this, 0, 0, entries)
    return entries ? this : this.zero()
  }

  /** v = formula(...inputs), value by value. An input of size 1 counts as a number. */
  assign(formula: Formula, ...inputs: (Vector | number)[]): this {
    for (const input of inputs)
      if (typeof input !== 'number' && input.size !== 1) this.requireSameSize(input)
    this.device.assign(this, formula, inputs)
    return this
  }

  /** Writes a sum or maximum of this vector to one of size 1, and returns that. */
  reduce(reduction: Reduction, into = this.space.allocate(1)): Vector {
    this.device.reduce(into, reduction, this)
    return into
  }

  /** Writes the count sketch (sketch.ts) of this vector to another one. */
  sketch(seed: number, into: Vector): void {
    this.device.sketch(into, this, seed)
  }

  /** v = scale a b + addendFactor addend for many matrices (`Device.multiply`). */
  multiply(
    a: Vector,
    b: Vector,
    products: readonly Product[],
    { scale = 1, addend = this, addendFactor = 0 }: Partial<ProductOperands<Vector>> = {},
  ): this {
    this.device.multiply({ out: this, a, b, scale, addend, addendFactor }, products)
    return this
  }

  /** Makes the rows of each of these matrices orthonormal. */
  orthonormalize(matrices: readonly Matrix[]): this {
    this.device.orthonormalize(this, matrices)
    return this
  }

  /** Returns the codes of this vector (`Device.encode`), which are the bytes of a new one. */
  encode(bits: QuantizedBits, scale?: Vector) {
    const source = this.space.allocate(countDeviceWords(this.size, bits))
    this.device.encode(source, this, bits, scale)
    return { size: this.size, source, bits }
  }

  findLargest(selection: Selection): Promise<Entries | null> {
    return this.device.findLargest(this, selection)
  }

  /**
   * Resolves with a copy of the values. On a GPU, that means waiting for all recorded work.
   * @param into an array that may be used for the copy, which saves allocating a long one
   */
  read(into?: Float32Array): Promise<Float32Array> {
    return this.device.readLater(this, into)()
  }

  /** Like `read`, but a GPU sends the copy along with its next read-back. */
  readLater(): () => Promise<Float32Array> {
    return this.device.readLater(this)
  }

  write(values: Float32Array): this {
    if (values.length !== this.size)
      throw new RangeError(`a vector of ${this.size} cannot take ${values.length} values`)
    this.device.write(this, values)
    return this
  }

  dispose(): void {
    this.device.release(this.storage)
  }

  private requireSameSize<Operand extends { size: number }>(other: Operand): Operand {
    if (other.size !== this.size)
      throw new RangeError(`vectors of ${this.size} and ${other.size} do not fit`)
    return other
  }
}
