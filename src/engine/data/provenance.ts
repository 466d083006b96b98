/*
 * Where a trained model comes from. Its file has this, and so have the settings of a run that
 * begins from it.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import { partitionNames } from './partition.ts'

const name = z.string().max(255)
const whole = z.int().min(0)

/** The settings that decide which of the user's examples are test examples. */
const split = z.object({
  seed: whole,
  workers: whole.min(1).max(1_024),
  partition: z.enum(partitionNames),
  /** of the user's own indices, which are too long for a model's file */
  indicesHash: name.optional(),
  alpha: z.number().positive(),
  classesPerWorker: whole,
  sizeAlpha: z.number().min(0),
  testImages: whole,
  drawVersion: z.literal([4, 5, 6]),
  pipelineVersion: z.literal([5, 6, 7]),
})

const provenance = z
  .object({
    dataset: name,
    /** of the user's own data, if all of it was in one place (pipeline/deal.ts) */
    fingerprint: name,
    split,
    heldOutImages: whole,
    /** as in `PrivacyBudget`; absent if the last run had no noise */
    privacy: z.object({ rho: z.number().min(0), isPublic: z.boolean() }),
    /**
     * in a model: the one from which its run began. In a run's settings: the model that they
     * describe
     */
    from: z.object({ file: name, sha256: name }),
  })
  .partial()

export type Provenance = z.output<typeof provenance>

export const splitOf = ({ indices, ...config }: z.input<typeof split> & { indices?: string }) =>
  split.parse({
    ...config,
    ...(indices && { indicesHash: bytesToHex(sha256(utf8ToBytes(indices))).slice(0, 16) }),
  })

/** Returns null for anything else, such as an empty text. */
export function readProvenance(json: string | undefined): Provenance | null {
  try {
    return json ? provenance.parse(JSON.parse(json)) : null
  } catch {
    return null
  }
}
