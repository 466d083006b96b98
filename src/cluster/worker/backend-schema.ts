import { z } from 'zod'
import { backendNames, numberOrNaN } from '../../engine/index.ts'

const textSchema = z.string().max(2_000)

/** Checks a `BackendChoice` that comes from another tab or from a file. */
export const backendChoiceSchema = z.object({
  name: z.enum(backendNames).exclude(['auto']),
  reason: textSchema,
  adapter: textSchema.nullable(),
  hardware: z.boolean(),
  selfTest: z
    .object({
      loss: numberOrNaN,
      gradient: numberOrNaN,
      speedup: numberOrNaN,
      kernels: textSchema.optional(),
    })
    .nullable(),
})
