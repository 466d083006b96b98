/*
 * A PyTorch model that somebody has opened on this page. Its graph is in the form, and its weights
 * stay here until a run hands them to its workers.
 */

import { create } from 'zustand'
import type { LaunchRequest } from '../../../app/api/lab.ts'
import { addToLog, leaveStartPage, setField } from '../../../app/api/lab.ts'
import { connectJobGroup } from '../../../app/api/threads.ts'
import { buildImportedModel, createWorkersFromModel, type Tab } from '../../../cluster/index.ts'
import { getErrorMessage, parseRunConfig, readLayerGraph } from '../../../engine/index.ts'
import { type Imported, importedOf, normalizationOf } from '../import/index.ts'
import type { ReadModel } from '../import/read-model.ts'
import { weightsRelayOf } from '../room/weights-relay.ts'
import type { jobs } from './jobs.ts'
import { importTexts } from './texts.ts'

export const useOpenedModel = create<{ read: ReadModel | null }>()(() => ({ read: null }))

let opened: Imported | null = null

/**
 * The model that a sweep names, if it is open here.
 * @throws LabError `model` for a wrong normalization
 */
export function openedAs(file: string, normalization?: string): Imported | null {
  const { read } = useOpenedModel.getState()
  if (!opened || !read || read.graph.file !== file.split(/[\\/]/).at(-1)) return null
  return {
    ...opened,
    settings: {
      ...opened.settings,
      layers: JSON.stringify({ ...read.graph, normalization: normalizationOf(normalization) }),
    },
  }
}

/** @param files an ONNX file, and those with its external data */
export async function openOnnx(file: File, files: readonly File[]): Promise<void> {
  try {
    addToLog('info', importTexts.reading(file.name))
    const read = await connectJobGroup<typeof jobs>('models').inThread((jobs) =>
      jobs.readModel(file, files),
    )
    opened = importedOf(read)
    useOpenedModel.setState({ read })
    for (const [path, value] of Object.entries(opened.settings)) setField(path, value)
    leaveStartPage()
    addToLog('info', importTexts.opened(file.name))
  } catch (error) {
    addToLog('error', getErrorMessage(error))
  }
}

/** The form can change the normalization of a graph, and nothing else. */
const isSameModel = (...graphs: (string | undefined)[]) =>
  new Set(
    graphs.map((layers) => JSON.stringify({ ...readLayerGraph(layers), normalization: null })),
  ).size === 1

/**
 * Lets a run of an imported model begin with its weights: those of the file, or else those of the
 * room's last such run.
 */
export function withWeights(launch: LaunchRequest, tab: Tab): LaunchRequest {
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
  if (launch.simulated)
    return {
      ...launch,
      config,
      savedWorkers: createWorkersFromModel(buildImportedModel(config, weights.values), config),
    }
  return { ...launch, config, startInRoom: () => relay.start(config, weights) }
}
