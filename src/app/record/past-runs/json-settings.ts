/* Short names for the settings whose values are JSON, which is too long to show. */

import {
  isImported,
  parseProvenance,
  parseTableLayout,
  type RunConfig,
  readLayerGraph,
  readStrippedGraph,
} from '../../../engine/index.ts'
import { getShortOptionLabel } from '../../base/texts/labels.ts'

/** Returns the short name of such a value, or undefined for any other. */
export function nameJsonSetting(path: string, value: string): string | undefined {
  if (!value.startsWith('{')) return undefined
  if (path === 'table') return nameTable(value)
  if (path === 'layers') return nameLayerGraph(value)
  if (path === 'parent') return parseProvenance(value)?.from?.file ?? 'a trained model'
}

/** Returns the name of a run's model, which for an imported one is that of its file. */
export const formatModelName = (config: Pick<RunConfig, 'model' | 'layers'>): string =>
  isImported(config) ? nameLayerGraph(config.layers) : getShortOptionLabel(config.model)

function nameTable(layoutJson: string): string {
  const layout = parseTableLayout(layoutJson)
  if (!layout) return 'unknown'
  const { label, columns } = layout
  return `“${label.name}” from ${columns.length} ${columns.length === 1 ? 'column' : 'columns'}`
}

function nameLayerGraph(graphJson: string): string {
  try {
    return (readStrippedGraph(graphJson) ?? readLayerGraph(graphJson)).file
  } catch {
    // The resolver says what is wrong with it.
    return 'unknown'
  }
}
