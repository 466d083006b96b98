/* A PyTorch model that somebody has opened on this page. Its graph is in the form, and its weights stay here until a run hands them to its workers. */

import type { Imported } from '../../../cluster/import/index.ts'
import type { ImportedWeights } from '../../../cluster/index.ts'
import { isImported, messageOf, parseRunConfig, type RunConfigInput, readLayerGraph } from '../../../engine/index.ts'
import { formatBytes } from '../../base/format.ts'
import { leaveFront, setField } from '../page-actions.ts'
import { addToLog } from '../store.ts'
import { runTexts } from './texts.ts'

let opened: Imported | null = null

/** @param files an ONNX file, and those with its external data */
export async function openOnnx(file: File, files: readonly File[]): Promise<void> {
  try {
    const { importOnnx, MAX_ONNX_BYTES } = await import('../../../cluster/import/index.ts')
    const bytesOf = async (one: File) => {
      if (one.size > MAX_ONNX_BYTES) throw new Error(`${one.name} has ${formatBytes(one.size)}; allowed: ${formatBytes(MAX_ONNX_BYTES)}`)
      return new Uint8Array(await one.arrayBuffer())
    }
    const readBeside = async (name: string) => {
      const other = files.find((one) => one.name === name)
      if (!other) throw new Error(runTexts.imported.needs(file.name, name))
      return bytesOf(other)
    }
    opened = await importOnnx(await bytesOf(file), { name: file.name, readBeside })
    for (const [path, value] of Object.entries(opened.settings)) setField(path, value)
    leaveFront()
    addToLog('info', runTexts.imported.opened(file.name))
  } catch (error) {
    addToLog('error', messageOf(error))
  }
}

/** The form can change the normalization of a graph, and nothing else. */
const isSameModel = (...graphs: (string | undefined)[]) =>
  new Set(graphs.map((layers) => JSON.stringify({ ...readLayerGraph(layers), normalization: null }))).size === 1

/** The settings and weights with which a run of that model begins; null for other models. @param received the weights of the room's last such run */
export function importedStart(input: RunConfigInput, received: ImportedWeights | null) {
  if (!isImported(input)) return null
  const own = opened && { ...opened.settings, ...opened.found, values: opened.values }
  const weights = [own, received].find((one) => one && isSameModel(one.layers, input.layers))
  if (!weights) {
    addToLog('warning', runTexts.imported.noWeights)
    return null
  }
  const config = parseRunConfig({ ...input, parent: weights.parent })
  if (weights === own) for (const note of opened?.notesFor(config) ?? []) addToLog('info', note)
  return { config, weights }
}
