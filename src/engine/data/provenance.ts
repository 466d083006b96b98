/*
 * The provenance of a trained model: its data, its test split and its privacy cost. It is stored as
 * JSON in the model's file, and in the settings of a run that starts from the model.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { z } from 'zod'
import { dirichletGroupNames, partitionNames } from './partition.ts'

const shortTextSchema = z.string().max(255)
const countSchema = z.int().min(0)

/** The values of the setting `testSplit`. */
export const testSplitNames = ['auto', 'given', 'pooled', 'ungrouped'] as const

export const keepsGivenTestSet = (testSplit: unknown = 'auto'): boolean =>
  testSplit === 'auto' || testSplit === 'given'

/** The settings that decide which of the user's examples are test examples. */
const splitSchema = z.object({
  seed: countSchema,
  workers: countSchema.min(1).max(1_024),
  partition: z.enum(partitionNames),
  /** A hash of the setting `indices`, which is too long for a model's file. */
  indicesHash: shortTextSchema.optional(),
  /** The concentration of the Dirichlet distribution from which a partition is drawn. */
  alpha: z.number().positive(),
  classesPerWorker: countSchema,
  /** The Dirichlet concentration of the shards' sizes; 0 if all are equally large. */
  sizeAlpha: z.number().min(0),
  testImages: countSchema,
  dirichletGroups: z.enum(dirichletGroupNames),
  testSplit: z.enum(testSplitNames),
})

const provenanceSchema = z
  .object({
    dataset: shortTextSchema,
    /** A fingerprint of the user's own data, if all of it was in one place. */
    fingerprint: shortTextSchema,
    split: splitSchema,
    heldOutImages: countSchema,
    /**
     * The seed by which the content of each example has decided its side, and the form in which it
     * was hashed. Absent with a given test set, and up to release 0.6.0.
     */
    contentSplit: z.object({ seed: countSchema, form: shortTextSchema }),
    /** What has read the image files, unless a browser has. Decoders differ in their pixels. */
    decoder: shortTextSchema,
    /** The privacy cost so far, as in `PrivacyBudget`. Absent if the last run was not private. */
    privacy: z.object({
      rho: z.number().min(0),
      isPublic: z.boolean(),
      neighbors: z.literal('add-or-remove'),
    }),
    /**
     * In a model's file: the model from which its run started. In a run's settings: the model that
     * this provenance describes.
     */
    from: z.object({ file: shortTextSchema, sha256: shortTextSchema }),
  })
  .partial()

export type Provenance = z.output<typeof provenanceSchema>

/** Picks the settings that decide the test split from a run's configuration. */
export const pickSplitSettings = ({
  indices,
  ...config
}: z.input<typeof splitSchema> & { indices?: string }) =>
  splitSchema.parse({
    ...config,
    ...(indices && { indicesHash: bytesToHex(sha256(utf8ToBytes(indices))).slice(0, 16) }),
  })

/** Returns null for invalid JSON, an invalid provenance or an empty text. */
export function parseProvenance(json: string | undefined): Provenance | null {
  try {
    return json ? provenanceSchema.parse(JSON.parse(json)) : null
  } catch {
    return null
  }
}
