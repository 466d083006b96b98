/*
 * Remembers what autotuning has found: the fastest GPU kernels, and the speeds of GPU and CPU. It
 * is a cache: whatever is missing, old or unreadable is measured again.
 */

import { z } from 'zod'
import { type KernelVariants, kernelFamilies, variantsByFamily } from '../backends/wgsl/tiles.ts'

const DAY_MS = 86_400_000
/** Results expire, because drivers are updated without a page noticing. */
const MAX_AGE_MS = 30 * DAY_MS
/** A failure may have had a passing cause, such as another program that filled the GPU's memory. */
const MAX_AGE_WITH_PROBLEM_MS = DAY_MS

/**
 * The longest wait for the tuning lock. A tab that the browser has frozen, or a process that was
 * killed, would never release it.
 */
export const TUNING_LOCK_TIMEOUT_MS = 60_000

const variantsSchema = z.object(
  Object.fromEntries(
    kernelFamilies.map((family) => [family, z.enum(Object.keys(variantsByFamily[family]))]),
  ),
)

const tuningSchema = z.object({
  /** Raise this version when the kernel variants change. */
  version: z.literal(1),
  kernels: z.literal('plain').or(variantsSchema) as z.ZodType<KernelVariants>,
  /** `gpuMs` and `cpuMs` are the times of a step of all workers, on the GPU and on one core. */
  gpuMs: z.number().positive(),
  cpuMs: z.number().positive(),
  /**
   * The budget with which variants were tried, so that only a longer run tries more. It is 0 if
   * none was tried, and the maximum if all were.
   */
  budgetMs: z.number().nonnegative(),
  /**
   * For each number of threads: the time of a step of all workers on one thread, while all threads
   * compute. It is measured only if it decides between GPU and CPU.
   */
  contendedMs: z.record(z.string(), z.number().positive()).optional(),
  /**
   * whether results arrive sooner if the GPU is polled while they are awaited (wgsl/commands.ts)
   */
  isNudging: z.boolean().optional(),
  /** why other kernels were ruled out */
  problem: z.string().max(1_000).nullable(),
  measuredAtMs: z.number(),
})
export type Tuning = z.output<typeof tuningSchema>

export interface TuningStore {
  get(key: string): Promise<unknown>
  put(key: string, tuning: Tuning): Promise<unknown>
  /**
   * Waits until no other tab or process on this machine is tuning, because they would spoil each
   * other's times. Resolves with a function that releases the lock.
   */
  acquireLock?(): Promise<() => void>
}

export function parseFreshTuning(stored: unknown): Tuning | null {
  const { data } = tuningSchema.safeParse(stored)
  if (!data) return null
  const maxAgeMs = data.problem ? MAX_AGE_WITH_PROBLEM_MS : MAX_AGE_MS
  return Math.abs(Date.now() - data.measuredAtMs) < maxAgeMs ? data : null
}
