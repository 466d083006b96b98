import type { z } from 'zod'
import type { Message } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { Model } from '../models/types.ts'

/**
 * Chooses which part of a vector is sent. It looks at the whole vector, as in the papers, and does
 * not change it.
 */
export interface Compressor {
  /**
   * @param step gradient step, 0-based. Random choices depend on it alone, so skipped steps do not
   * change them.
   */
  compress(v: Vector, step: number): Promise<Message>
}

export interface VectorShape {
  /** length of the vectors */
  size: number
  /** lengths of the model's tensors, which lie side by side in the vectors */
  tensors?: readonly number[]
  /** the columns of each tensor, if it is seen as a matrix [inputs, outputs] */
  tensorColumns?: readonly number[]
}

export const getVectorShape = ({ size, parameters }: Model): VectorShape => ({
  size,
  tensors: parameters.map((parameter) => parameter.size),
  tensorColumns: parameters.map(({ shape }) => (shape.length > 1 ? shape[shape.length - 1] : 1)),
})

/** What a compressor may need to make its random choices. */
export interface CompressorContext extends VectorShape {
  seed: number
  /** the worker's number */
  worker: number
}

/** A compressor as data: the form, the flags and the docs read it. */
export interface CompressorDefinition<H extends z.ZodRawShape = z.ZodRawShape> {
  id: string
  title: string
  /** paper */
  source: string
  hyperparameters: z.ZodObject<H>
  create(hyperparameters: z.infer<z.ZodObject<H>>, context: CompressorContext): Compressor
}
