/*
 * Keeps the ONNX model that the user has opened on this page. Its layer graph goes into the
 * settings form, and its weights stay here until a run hands them to its workers.
 */

import { create } from 'zustand'
import type { LaunchRequest } from '../../../app/api/lab.ts'
import { addToLog, leaveStartPage, setField } from '../../../app/api/lab.ts'
import { connectJobGroup } from '../../../app/api/threads.ts'
import { buildImportedModel, createWorkersFromModel, type Tab } from '../../../cluster/index.ts'
import { getErrorMessage, parseRunConfig, readLayerGraph } from '../../../engine/index.ts'
import { type OnnxImport, parseNormalization, toOnnxImport } from '../import/index.ts'
import type { ParsedOnnxModel } from '../import/read-model.ts'
import { getWeightsRelay } from '../room/weights-relay.ts'
import type { jobs } from './jobs.ts'
import { importTexts } from './texts.ts'

export const useOpenedModel = create<{ parsedModel: ParsedOnnxModel | null }>()(() => ({
  parsedModel: null,
}))

/** The settings and weights (`values`) that follow from the opened model. */
let openedImport: OnnxImport | null = null

/**
 * Returns the opened model if its file has the name at the end of this path, as a sweep file gives
 * it; otherwise null.
 * @throws LabError `model` for a wrong normalization
 */
export function findOpenedModel(filePath: string, normalization?: string): OnnxImport | null {
  const { parsedModel } = useOpenedModel.getState()
  if (!openedImport || !parsedModel || parsedModel.graph.file !== filePath.split(/[\\/]/).at(-1))
    return null
  return {
    ...openedImport,
    settings: {
      ...openedImport.settings,
      layers: JSON.stringify({
        ...parsedModel.graph,
        normalization: parseNormalization(normalization),
      }),
    },
  }
}

/**
 * Imports an ONNX file in a thread, and makes it the model of the next run.
 * @param files all dropped files, among which its external data is looked up
 */
export async function openOnnx(file: File, files: readonly File[]): Promise<void> {
  try {
    addToLog('info', importTexts.reading(file.name))
    const parsedModel = await connectJobGroup<typeof jobs>('models').inThread((jobs) =>
      jobs.readModel(file, files),
    )
    openedImport = toOnnxImport(parsedModel)
    useOpenedModel.setState({ parsedModel })
    for (const [path, value] of Object.entries(openedImport.settings)) setField(path, value)
    leaveStartPage()
    addToLog('info', importTexts.opened(file.name))
  } catch (error) {
    addToLog('error', getErrorMessage(error))
  }
}

/** Compares layer graphs apart from their normalization, which is all that the form can change. */
function isSameModel(layersJsonA: string | undefined, layersJsonB: string | undefined): boolean {
  const toComparableJson = (layers: string | undefined) =>
    JSON.stringify({ ...readLayerGraph(layers), normalization: null })
  return toComparableJson(layersJsonA) === toComparableJson(layersJsonB)
}

/**
 * Lets a run of an imported model begin with its weights: those of the file, or else those of the
 * room's last such run.
 */
export function addImportedWeights(launchRequest: LaunchRequest, tab: Tab): LaunchRequest {
  const requestedConfig = launchRequest.config
  const relay = getWeightsRelay(tab)
  const openedWeights = openedImport && {
    ...openedImport.settings,
    ...openedImport.detectedValues,
    values: openedImport.values,
  }
  const weights = [openedWeights, relay.cachedWeights].find(
    (candidate) => candidate && isSameModel(candidate.layers, requestedConfig.layers),
  )
  if (!weights) {
    addToLog('warning', importTexts.noWeights)
    return launchRequest
  }
  const config = parseRunConfig({ ...requestedConfig, parent: weights.parent })
  if (weights === openedWeights)
    for (const note of openedImport?.listNotes(config) ?? []) addToLog('info', note)
  if (launchRequest.simulated)
    return {
      ...launchRequest,
      config,
      savedWorkers: createWorkersFromModel(buildImportedModel(config, weights.values), config),
    }
  return { ...launchRequest, config, startInRoom: () => relay.start(config, weights) }
}
