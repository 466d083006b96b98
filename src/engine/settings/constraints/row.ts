/*
 * A row of the table of constraints: some settings, a verdict, and the reason for which it holds in
 * a run.
 */

import { algorithms } from '../../algorithms/index.ts'
import type { AlgorithmDefinition } from '../../algorithms/types.ts'
import type { Modality } from '../../modalities/index.ts'
import type { RunConfig } from '../fields/index.ts'

/**
 * What becomes of a setting. The form, links and sweeps keep settings across algorithms, so they
 * are the most lenient.
 *
 *     verdict        form, link, sweep   program, file   flag
 *     refused        error               error           error
 *     inapplicable   dropped             error           error
 *     ignored        dropped             dropped         error
 *     tolerated      dropped             dropped         dropped
 *     inert          kept, without an effect
 *     doubtful       kept, with less effect than its name promises
 *
 * Whatever is no error gets a note, if the user has chosen it.
 */
export type Verdict = 'refused' | 'inapplicable' | 'ignored' | 'tolerated' | 'inert' | 'doubtful'

/** A run as constraints see it. */
export interface Judged extends RunConfig {
  definition: AlgorithmDefinition
  modality: Modality
  isSimulated?: boolean
  /** whether the run is given a trained model to begin from */
  hasParent?: boolean
  /** a setting's name, as the front end spells it */
  name(path: string): string
  /** the same with its value: `--algorithm d-sum` */
  named(path: string): string
}

type Subject = keyof RunConfig | `${'algorithm' | 'optimizer' | 'compressor'}.${string}`

export interface Constraint {
  verdict: Verdict
  /** names of settings, or paths of hyperparameters */
  subjects: readonly string[]
  why(run: Judged): string | false | null | undefined
}

const row =
  (verdict: Verdict) =>
  (subjects: Subject | Subject[], why: Constraint['why']): Constraint => ({
    verdict,
    subjects: [subjects].flat(),
    why,
  })

export const refused = row('refused')
export const inapplicable = row('inapplicable')
export const ignored = row('ignored')
export const tolerated = row('tolerated')
export const inert = row('inert')
export const doubtful = row('doubtful')

/** Lists the algorithms that have a property. */
export const algorithmsWith = (property: keyof AlgorithmDefinition): string =>
  (algorithms as readonly AlgorithmDefinition[])
    .flatMap((algorithm) => (algorithm[property] ? [algorithm.id] : []))
    .join(', ')

/** The reason of a row that holds unless the algorithm has some property. */
export const unlessAlgorithm =
  (has: (algorithm: AlgorithmDefinition) => unknown, reason: string) => (run: Judged) =>
    !has(run.definition) && `${run.named('algorithm.id')} ${reason}`

export const unlessImages = ({ modality }: Judged) =>
  modality.whyNot.pixelSettings?.concat(', and this is for networks of images')
