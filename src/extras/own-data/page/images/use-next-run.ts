/*
 * The state behind the training card of the screen "Teach it together": the user's choices for the
 * room's next run, whether it can start, and the function that starts it.
 */

import { useEffect, useState } from 'react'
import { isLockedByOtherTab } from '../../../../app/api/base.ts'
import { type LabState, setDraft, useLab } from '../../../../app/api/lab.ts'
import { formatModelName } from '../../../../app/api/records.ts'
import {
  isImported,
  isPretrained,
  logIgnored,
  type TrainedModel,
} from '../../../../engine/index.ts'
import { removeDraftFields } from '../../../../library/index.ts'
import { useDataActions } from '../actions.ts'
import { canUseBackbone, getBackboneStatus } from './background-embedding.ts'
import { useRoomWithDeviceCounts } from './device-counts.ts'
import { useBackbone } from './embeddings.ts'
import { listSimulatedFriends } from './friends.ts'
import { forgetOpenedModel, useTaughtModels } from './taught-models.ts'
import {
  buildNextRunSettings,
  checkBackboneReadiness,
  checkTeachingReadiness,
  chooseImageSize,
  type TrainingMode,
} from './teaching-run.ts'

export type NextRun = ReturnType<typeof useNextRun>

export function useNextRun(onStart: () => void) {
  const actions = useDataActions()
  const room = useLab((state) => state.room)
  const lastConfig = useLab((state) => state.run?.config)
  const openedModel = useTaughtModels((state) => state.openedModel)
  const advice = checkTeachingReadiness(useRoomWithDeviceCounts())
  const isLockedByOther = isLockedByOtherTab(room)
  const importedLayers = useLab(findImportedLayers)
  const importedFile =
    importedLayers && formatModelName({ model: 'own-layers', layers: importedLayers })
  const backbone = useBackboneChoice(openedModel?.trained, importedLayers !== null)
  // Until the user chooses, the next run has the image size of the last one.
  const [sizeChoice, setUsesLargeImages] = useState<boolean | null>(null)
  const usesLargeImages =
    sizeChoice ?? (lastConfig?.imageSize === 64 && lastConfig.startFrom !== 'backbone')
  const imageSize = chooseImageSize(room, usesLargeImages)
  const canStart = advice.blocker === null && !isLockedByOther

  let defaultMode: TrainingMode = { from: 'pixels', size: imageSize.size }
  if (isPretrained(openedModel?.trained.model)) defaultMode = { from: 'fine-tuning' }
  else if (backbone.isUsed) defaultMode = { from: 'embeddings' }
  else if (importedLayers && !openedModel)
    defaultMode = { from: 'imported', layers: importedLayers }
  const start = (mode: TrainingMode = defaultMode) => {
    onStart()
    const config = buildNextRunSettings(room, mode, openedModel?.trained)
    const startPromise = openedModel
      ? actions.startFrom(openedModel.trained, config)
      : actions.start(config, listSimulatedFriends(room).length > 0)
    // If the host refuses the run, the user sees a notice, so the error is ignored here.
    startPromise.then(forgetOpenedModel, logIgnored('run', 'starting a run'))
  }
  // Training waits for the images that tabs are still embedding, and then begins by itself.
  const [isWaiting, setWaiting] = useState(false)
  useEffect(() => {
    if (!isWaiting || backbone.mustWait) return
    setWaiting(false)
    if (canStart) start()
  })
  const startOrToggleWaiting = () => (backbone.mustWait ? setWaiting(!isWaiting) : start())
  return {
    ...advice,
    /** the name of the file from whose model the run continues */
    startFile: openedModel?.name ?? importedFile,
    openedModel,
    isLockedByOther,
    canStart,
    backbone,
    usesLargeImages,
    setUsesLargeImages,
    sizeText: imageSize.text,
    isWaiting,
    startOrToggleWaiting,
    start,
  }
}

/** Returns the layer graph of the ONNX file that is the model of the dashboard's form. */
function findImportedLayers({ draft }: LabState): string | null {
  const network = { model: String(draft.model), layers: String(draft.layers) }
  return isImported(network) ? network.layers : null
}

/** Takes back the choice of a model from a file, so that the next run starts without one. */
export function forgetStartFile(): void {
  forgetOpenedModel()
  const state = useLab.getState()
  if (findImportedLayers(state)) setDraft(removeDraftFields(state.draft, 'model', 'layers'))
}

/**
 * Decides whether the next run starts from the pretrained backbone. For a model from a file, that
 * is fixed.
 */
function useBackboneChoice(modelFromFile: TrainedModel | undefined, hasImportedNetwork: boolean) {
  const room = useLab((state) => state.room)
  const localStatus = useBackbone(getBackboneStatus)
  const [isWanted, setWanted] = useState(true)
  const { tabsWithoutBackbone, busyTabs } = checkBackboneReadiness(room)
  const isAvailable =
    canUseBackbone(room) && localStatus !== 'missing' && tabsWithoutBackbone.length === 0
  // A model with `rowsFrom` was trained on the backbone's embeddings.
  const isUsed = modelFromFile
    ? modelFromFile.rowsFrom !== undefined
    : isAvailable && isWanted && !hasImportedNetwork
  return {
    localStatus,
    tabsWithoutBackbone,
    busyTabs,
    isAvailable,
    isWanted,
    setWanted,
    isUsed,
    mustWait: isUsed && (localStatus === 'busy' || busyTabs.length > 0),
  }
}
