/* Recipe stages (stage.ts) for settings that follow from other settings. */

import { findAlgorithm } from '../../algorithms/index.ts'
import { settingNameByPath } from '../fields/index.ts'
import type { SettingsLayer } from '../layers.ts'
import type { StageInput, StageLayers } from './stage.ts'

/**
 * Lets the user's `steps` replace the `epochs` of a recipe or file, and turns compression on if the
 * user asks for fewer than 32 bits per value.
 */
export function deriveFromChoices({ run, choices }: StageInput): StageLayers {
  const layers: SettingsLayer[] = []
  if ('steps' in choices && !('epochs' in choices) && run.epochs > 0)
    layers.push({ origin: 'implied', values: { epochs: 0 } })

  const needsCompression =
    Number(choices.valueBits) < 32 && !('compressUpdates' in choices) && !run.compressUpdates
  if (needsCompression && findAlgorithm(run.algorithm)?.compressible) {
    const hasChosenCompressor = Object.keys(choices).some(
      (path) => settingNameByPath.get(path) === 'compressor',
    )
    layers.push({
      origin: 'implied',
      values: {
        compressUpdates: true,
        ...(!hasChosenCompressor && { 'compressor.id': 'identity' }),
      },
      omissionNote: 'Updates are not compressed',
    })
  }
  return layers
}

/**
 * If a recipe tests local models on fewer examples to save time, gives each worker another part of
 * the test set, so that together they still cover all of it.
 */
export function suggestSplitLocalTests({ run, choices }: StageInput): StageLayers {
  const isLimitedByRecipe =
    !('ownModelTests' in choices) && (run.ownModelTests > 0 || run.quickEvaluations)
  if (!isLimitedByRecipe) return []
  return [{ origin: 'dataset', values: { splitLocalTests: true } }]
}
