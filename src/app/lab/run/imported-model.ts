/* A PyTorch model that somebody has opened on this page. Its graph is in the form, and its weights stay here until a run hands them to its workers. */

import type { Imported } from '../../../cluster/import/index.ts'
import { workersFrom } from '../../../cluster/index.ts'
import { isImported, messageOf, parseRunConfig, type RunConfigInput } from '../../../engine/index.ts'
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

/** The settings and workers with which a run of that model begins; null for other models. */
export function importedStart(input: RunConfigInput) {
  if (!isImported(input)) return null
  if (!opened || opened.settings.layers !== input.layers) {
    addToLog('warning', runTexts.imported.noWeights)
    return null
  }
  const config = parseRunConfig({ ...input, ...opened.found })
  for (const note of opened.notesFor(config)) addToLog('info', note)
  return { config, workers: workersFrom(opened.startOf(config), config) }
}
