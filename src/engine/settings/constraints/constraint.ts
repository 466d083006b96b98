/*
 * A constraint names some settings, an action, and a function that says why it applies to a run.
 * For example, `dropIf('canaryShare', (run) => run.canary === 'none' && 'there is no canary')`.
 */

import { algorithms } from '../../algorithms/index.ts'
import type { AlgorithmDefinition } from '../../algorithms/types.ts'
import type { Modality } from '../../modalities/index.ts'
import type { RunConfig } from '../fields/index.ts'

/**
 * What a constraint does to its settings. Dropping resets a setting that has no effect to its
 * default. Whether that is an error depends on the front end. The form, links and sweeps keep
 * settings when the algorithm changes, so they are the most lenient.
 *
 *     action          form, link, sweep   program, file   flag
 *     refuse          error               error           error
 *     dropStrictly    dropped             error           error
 *     drop            dropped             dropped         error
 *     dropLeniently   dropped             dropped         dropped
 *     noteNoEffect    kept, although it has no effect
 *     warn            kept, although it has less effect than its name promises
 *
 * Where there is no error, the user gets a note about each such setting that they have chosen.
 */
export type ConstraintAction =
  'refuse' | 'dropStrictly' | 'drop' | 'dropLeniently' | 'noteNoEffect' | 'warn'

/** A run's configuration, with what else constraints need in order to check it. */
export interface CheckedRun extends RunConfig {
  algorithmDefinition: AlgorithmDefinition
  /** The kind of data, such as images or text. Its `whyNot` says why a feature does not apply to it. */
  modality: Modality
  isSimulated?: boolean
  /**
   * Whether a flag, program or sweep gives a setting another value than its default. Links and
   * stored configurations must always open, so they do not count.
   */
  isTyped(path: string): boolean
  /** Whether the run is given the file of a trained model to begin from. */
  hasParent?: boolean
  /** Returns a setting's name as the front end spells it: `--algorithm`. */
  formatName(path: string): string
  /** Returns that name with the setting's value: `--algorithm d-sum`. */
  formatWithValue(path: string): string
}

type SettingNameOrPath = keyof RunConfig | `${'algorithm' | 'optimizer' | 'compressor'}.${string}`

export interface Constraint {
  action: ConstraintAction
  /** Names of settings, or paths of hyperparameters. `refuse` uses only the first. */
  settings: readonly string[]
  /** Returns the reason that the user sees if the constraint applies, and otherwise a falsy value. */
  findReason(run: CheckedRun): string | false | null | undefined
}

const createConstraintFactory =
  (action: ConstraintAction) =>
  (
    settings: SettingNameOrPath | SettingNameOrPath[],
    findReason: Constraint['findReason'],
  ): Constraint => ({ action, settings: [settings].flat(), findReason })

export const refuseIf = createConstraintFactory('refuse')
export const dropStrictlyIf = createConstraintFactory('dropStrictly')
export const dropIf = createConstraintFactory('drop')
export const dropLenientlyIf = createConstraintFactory('dropLeniently')
export const noteNoEffectIf = createConstraintFactory('noteNoEffect')
export const warnIf = createConstraintFactory('warn')

/** Returns the ids of the algorithms that have a property, separated by commas. */
export const listAlgorithmsWith = (property: keyof AlgorithmDefinition): string =>
  (algorithms as readonly AlgorithmDefinition[])
    .flatMap((algorithm) => (algorithm[property] ? [algorithm.id] : []))
    .join(', ')

/**
 * Returns a `findReason` for runs whose algorithm lacks a capability.
 * @param reason continues a sentence that begins with the algorithm: 'does not gossip'
 */
export const algorithmLacks =
  (hasCapability: (algorithm: AlgorithmDefinition) => unknown, reason: string) =>
  (run: CheckedRun) =>
    !hasCapability(run.algorithmDefinition) && `${run.formatWithValue('algorithm.id')} ${reason}`

/** Returns why settings about pixels do not apply to the run's data; undefined if they do. */
export const explainNonImageData = ({ modality }: CheckedRun) =>
  modality.whyNot.pixelSettings?.concat(', and this is for networks of images')
