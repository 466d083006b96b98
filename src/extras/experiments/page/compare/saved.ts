/* The comparisons in the browser's database. The page loads this file when it has a comparison. */

import { getFieldLabel } from '../../../../app/api/base.ts'
import { SavedItems } from '../../../../app/api/lab.ts'
import { formatSettingValue } from '../../../../app/api/records.ts'
import { ConfigError, LabError } from '../../../../engine/index.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { comparisonTexts } from './texts.ts'

/** What defines a comparison. Its runs are among the browser's stored runs. */
export interface SavedComparison {
  /** the text of the sweep file */
  text: string
  simulated: boolean
  /** the encoded results that came with the comparison's link */
  reported?: string
}

export const savedComparisons = new SavedItems<SavedComparison & { version: 1 }>('comparison')

/** Returns whether the comparison is stored. */
export function saveComparison(
  key: string,
  { text, simulated, reported }: SavedComparison,
): Promise<boolean> {
  const name = comparisonTexts.itemName(describeAxes(text), reported !== undefined)
  return savedComparisons.put(key, name, { version: 1, text, simulated, reported })
}

/** Returns a text such as “Dirichlet α: 0.1, 1” for each setting that the sweep varies. */
function describeAxes(sweepText: string): string[] {
  try {
    return readSweep(comparisonTexts.title, sweepText).axes.map(({ options }) => {
      const [path = ''] = Object.keys(options[0].draft)
      const values = options.map(({ draft }) => formatSettingValue(path, String(draft[path])))
      return `${getFieldLabel(path)}: ${values.join(', ')}`
    })
  } catch (error) {
    // The view says what is wrong with the file.
    if (error instanceof ConfigError || error instanceof LabError) return []
    throw error
  }
}
