/* A PyTorch model that somebody has opened on this page. Its graph is in the form, and its weights stay here until a run hands them to its workers. */

import { formatBytes } from '../../../app/base/format.ts'
import type { Launch } from '../../../app/lab/extras.ts'
import { leaveFront, setField } from '../../../app/lab/page-actions.ts'
import { addToLog } from '../../../app/lab/store.ts'
import { importedIn, type Tab, workersFrom } from '../../../cluster/index.ts'
import { messageOf, parseRunConfig, readLayerGraph } from '../../../engine/index.ts'
import type { Imported } from '../import/index.ts'
import { weightsRelayOf } from '../room/weights-relay.ts'
import { importTexts } from './texts.ts'

let opened: Imported | null = null

/** @param files an ONNX file, and those with its external data */
export async function openOnnx(file: File, files: readonly File[]): Promise<void> {
  try {
    const { importOnnx, MAX_ONNX_BYTES } = await import('../import/index.ts')
    const bytesOf = async (one: File) => {
      if (one.size > MAX_ONNX_BYTES) throw new Error(`${one.name} has ${formatBytes(one.size)}; allowed: ${formatBytes(MAX_ONNX_BYTES)}`)
      return new Uint8Array(await one.arrayBuffer())
    }
    const readBeside = async (name: string) => {
      const other = files.find((one) => one.name === name)
      if (!other) throw new Error(importTexts.needs(file.name, name))
      return bytesOf(other)
    }
    opened = await importOnnx(await bytesOf(file), { name: file.name, readBeside })
    for (const [path, value] of Object.entries(opened.settings)) setField(path, value)
    leaveFront()
    addToLog('info', importTexts.opened(file.name))
  } catch (error) {
    addToLog('error', messageOf(error))
  }
}

/** The form can change the normalization of a graph, and nothing else. */
const isSameModel = (...graphs: (string | undefined)[]) =>
  new Set(graphs.map((layers) => JSON.stringify({ ...readLayerGraph(layers), normalization: null }))).size === 1

/** Lets a run of an imported model begin with its weights: those of the file, or else those of the room's last such run. */
export function withWeights(launch: Launch, tab: Tab): Launch {
  const input = launch.config
  const relay = weightsRelayOf(tab)
  const own = opened && { ...opened.settings, ...opened.found, values: opened.values }
  const weights = [own, relay.held].find((one) => one && isSameModel(one.layers, input.layers))
  if (!weights) {
    addToLog('warning', importTexts.noWeights)
    return launch
  }
  const config = parseRunConfig({ ...input, parent: weights.parent })
  if (weights === own) for (const note of opened?.notesFor(config) ?? []) addToLog('info', note)
  if (launch.simulated) return { ...launch, config, saved: workersFrom(importedIn(config, weights.values), config) }
  return { ...launch, config, startInRoom: () => relay.start(config, weights) }
}
