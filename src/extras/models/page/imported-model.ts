/*
 * Keeps the ONNX model that the user has opened on this page. Its layer graph goes into the
 * settings form, and its weights stay here until a run hands them to its workers. After a reload,
 * the address has only the file's name, and the model comes from the database.
 */

import { create } from 'zustand'
import type { LaunchRequest } from '../../../app/api/lab.ts'
import {
  addToLog,
  leaveStartPage,
  logErrors,
  setDraft,
  setField,
  useLab,
} from '../../../app/api/lab.ts'
import { connectJobGroup } from '../../../app/api/threads.ts'
import { buildImportedModel, createWorkersFromModel, type Tab } from '../../../cluster/index.ts'
import {
  getErrorMessage,
  getModality,
  parseRunConfig,
  readLayerGraph,
  readStrippedGraph,
} from '../../../engine/index.ts'
import { removeDraftFields, resolveDraftConfig } from '../../../library/index.ts'
import { type OnnxImport, parseNormalization, toOnnxImport } from '../import/index.ts'
import type { ParsedOnnxModel } from '../import/read-model.ts'
import { getWeightsRelay, type ImportedWeights } from '../room/weights-relay.ts'
import type { jobs } from './jobs.ts'
import { findSavedNetwork, loadOwnNetwork, saveOwnNetwork } from './saved-networks.ts'
import { importTexts } from './texts.ts'

export const useOpenedModel = create<{ parsedModel: ParsedOnnxModel | null }>()(() => ({
  parsedModel: null,
}))

/** The settings and weights (`values`) that follow from the opened model. */
let openedImport: OnnxImport | null = null

function setOpenedModel(parsedModel: ParsedOnnxModel): OnnxImport {
  openedImport = toOnnxImport(parsedModel)
  useOpenedModel.setState({ parsedModel })
  return openedImport
}

/** Opens the model that this tab had before a reload, unless it has one by now. */
export async function restoreOpenedModel(): Promise<void> {
  const network = openedImport ? undefined : await loadOwnNetwork()
  if (network && !openedImport) setOpenedModel(network)
}

/**
 * Gives the form the graph of the model that the page's address names, if this tab has opened it. A
 * model that another tab has saved under this name is only offered, because the link may mean
 * another file.
 */
export async function completeLinkedModel(): Promise<void> {
  await restoreOpenedModel()
  const linkedGraph = readStrippedGraph(useLab.getState().draft.layers)
  if (!linkedGraph) return
  const { file, normalization = 'dataset' } = linkedGraph
  const showInForm = ({ graph }: ParsedOnnxModel) =>
    setField('layers', JSON.stringify({ ...graph, normalization }))
  const { parsedModel } = useOpenedModel.getState()
  if (parsedModel?.graph.file === file) return showInForm(parsedModel)
  const savedNetwork = await findSavedNetwork(file)
  if (!savedNetwork) return
  const openSavedNetwork = async () => {
    setOpenedModel(savedNetwork)
    await saveOwnNetwork(savedNetwork)
    showInForm(savedNetwork)
  }
  addToLog('info', importTexts.hasSaved(file), {
    label: importTexts.useSaved,
    onClick: () => logErrors(openSavedNetwork),
  })
}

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
    await saveOwnNetwork(parsedModel)
    const { settings } = setOpenedModel(parsedModel)
    // The form's data set gives way if it has no images.
    const { draft } = useLab.getState()
    if (['text', 'tabular'].includes(getModality(resolveDraftConfig(draft)).id))
      setDraft(removeDraftFields(draft, 'dataset'))
    for (const [path, value] of Object.entries(settings)) setField(path, value)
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

const toWeights = ({ settings, detectedValues, values }: OnnxImport) => ({
  ...settings,
  ...detectedValues,
  values,
})

/**
 * Returns the weights for a layer graph: those of the opened file, or else those of the room's last
 * such run, or else those of the newest saved network with this graph.
 */
async function findWeights(layers: string | undefined, tab: Tab): Promise<ImportedWeights | null> {
  await restoreOpenedModel()
  const weights = [
    openedImport && toWeights(openedImport),
    getWeightsRelay(tab).cachedWeights,
  ].find((candidate) => candidate && isSameModel(candidate.layers, layers))
  if (weights) return weights
  const savedNetwork = await findSavedNetwork(readLayerGraph(layers).file, ({ graph }) =>
    isSameModel(JSON.stringify(graph), layers),
  )
  return savedNetwork ? toWeights(setOpenedModel(savedNetwork)) : null
}

/** Lets a run of an imported model begin with its weights. */
export async function addImportedWeights(
  launchRequest: LaunchRequest,
  tab: Tab,
): Promise<LaunchRequest> {
  const requestedConfig = launchRequest.config
  const weights = await findWeights(requestedConfig.layers, tab)
  if (!weights) {
    addToLog('warning', importTexts.noWeights)
    return launchRequest
  }
  const config = parseRunConfig({ ...requestedConfig, parent: weights.parent })
  if (weights.values === openedImport?.values)
    for (const note of openedImport.listNotes(config)) addToLog('info', note)
  if (launchRequest.simulated)
    return {
      ...launchRequest,
      config,
      savedWorkers: createWorkersFromModel(buildImportedModel(config, weights.values), config),
    }
  return {
    ...launchRequest,
    config,
    startInRoom: () => getWeightsRelay(tab).start(config, weights),
  }
}
