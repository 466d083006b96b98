/*
 * The background work for the screen "Teach it together", where the tabs of a room train a
 * classifier on their own images. It announces this tab's image counts to the room, collects the
 * trained models, trains a "solo" model on this tab's images alone for comparison, and stores
 * everything for a reload. An insight is what a worker reports beyond its metrics, such as its
 * models.
 */

import { isActive, type ShownRoom, type ShownRun, throttle } from '../../../../app/api/base.ts'
import type { SimulationControls } from '../../../../app/api/lab.ts'
import {
  addToLog,
  buildShownModel,
  findDistinctLocalModel,
  type LabState,
  leaveStartPage,
  showScreen,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import { runInThread } from '../../../../app/api/threads.ts'
import { countTrainedExamples, type RunCoordinator, type Tab } from '../../../../cluster/index.ts'
import {
  getErrorMessage,
  logIgnored,
  parseRunConfig,
  type RunConfig,
  type TrainedModel,
} from '../../../../engine/index.ts'
import { DEFAULT_ROOM } from '../../../../p2p/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import { toPublicImageCounts } from '../../room/owners.ts'
import { nameClass, type TaughtClass } from '../../room/taught-classes.ts'
import { canFollowOtherTab } from '../follow-other-tab.ts'
import { databaseNames, TabStore } from '../tab-store.ts'
import { getBackboneStatus, startBackgroundEmbedding } from './background-embedding.ts'
import { embeddingByImage, useBackbone } from './embeddings.ts'
import { listSimulatedFriends } from './friends.ts'
import {
  buildOwnImageExamples,
  countImagesByClass,
  ownerByImage,
  restoreOwnImages,
  useOwnImages,
} from './own-images.ts'
import {
  deserializeTaughtModels,
  type StoredModels,
  serializeTaughtModels,
  useTaughtModels,
} from './taught-models.ts'
import { buildScratchSettings } from './teaching-settings.ts'
import { teachTexts } from './texts.ts'

/**
 * Images may arrive by the dozen, so announcing their counts is throttled, and storing them
 * debounced, by this time.
 */
const SYNC_DELAY_MS = 400

/** Restores what this tab has stored, and starts the subscriptions. */
export async function startTeachingSync(tab: Tab, soloRun: SimulationControls): Promise<void> {
  const { coordinator } = tab
  useInsight.subscribe(showReportedModels)
  showReportedModels(useInsight.getState())
  showSoloRun(soloRun)
  useLab.subscribe(({ run }, previous) => {
    if (run?.phase === previous.run?.phase && run?.id === previous.run?.id) return
    const isRunning: boolean = isActive(run)
    if (isRunning) soloRun.forget()
    else if (
      run?.phase === 'finished' &&
      previous.run?.id === run.id &&
      hasTrainedOnOwnImages(run)
    ) {
      const averagedModel = useTaughtModels.getState().models?.together
      if (averagedModel) getModelRelay(tab).share(averagedModel)
      // There is no solo run if `lab run` has given all tabs their shards. Such a shard is not
      // among the page's images, and the tab's worker still has to be saved.
      if (run.workers.length > 1 && !tab.doAllTabsHaveShards)
        soloRun.start(toSoloConfig(run.config), undefined, [buildOwnImageExamples(run.config)])
    }
  })

  const storedState = await readStoredState().catch(logIgnored('storage', 'reading stored images'))
  for (const { bytes, row: embedding, owner } of storedState?.pictures ?? []) {
    if (embedding) embeddingByImage.set(bytes, embedding)
    if (owner) ownerByImage.set(bytes, owner)
  }
  restoreOwnImages(storedState?.pictures ?? [])
  // Earlier releases put every browser into DEFAULT_ROOM, so data from there belongs to this
  // browser's home room.
  const isStoredRoom = ({ name, isHome }: ShownRoom) =>
    storedState?.room === name || (isHome && storedState?.room === DEFAULT_ROOM)
  if (storedState && isStoredRoom(useLab.getState().room)) {
    if (storedState.models) restoreModels(storedState.models)
    // A user who has never trained would otherwise see the start page instead of the restored
    // images.
    if (storedState.classes.length > 0) leaveStartPage()
  }
  const announceCounts = throttle(SYNC_DELAY_MS, () => {
    const counts = countImagesByClass(
      useOwnImages.getState().pictures,
      useLab.getState().room.classes,
    )
    coordinator.updateAbout({
      pictures: toPublicImageCounts(coordinator, counts),
      backbone: getBackboneStatus(),
    })
  })
  const saveState = () => {
    const { name, classes } = useLab.getState().room
    const { pictures } = useOwnImages.getState()
    const { models } = useTaughtModels.getState()
    const storedImages = pictures.map(({ key, bytes }) => ({
      key,
      bytes,
      row: embeddingByImage.get(bytes),
      owner: ownerByImage.get(bytes),
    }))
    void writeStoredState({
      room: name,
      classes,
      pictures: storedImages,
      ...(models && { models: serializeTaughtModels(models) }),
    })
  }
  let saveTimer: ReturnType<typeof setTimeout> | undefined
  const announceAndSave = () => {
    // Storing rewrites all images. With hundreds, the page would do little else while more of them
    // come.
    clearTimeout(saveTimer)
    saveTimer = setTimeout(saveState, SYNC_DELAY_MS)
    announceCounts()
  }
  // The background embedding must subscribe to the images first, so that the announcement of new
  // images already says that their embeddings are pending.
  startBackgroundEmbedding()
  useOwnImages.subscribe(announceAndSave)
  coordinator.terms.subscribe(announceCounts)
  useBackbone.subscribe(
    (current, previous) =>
      getBackboneStatus(current) !== getBackboneStatus(previous) && announceAndSave(),
  )
  // Every evaluation of a run brings new models. Only the final ones are stored, because all images
  // are rewritten with them.
  useTaughtModels.subscribe(
    ({ models }, previous) =>
      models !== previous.models && !isActive(useLab.getState().run) && saveState(),
  )
  useLab.subscribe(
    ({ run }, previous) =>
      previous.run?.config.dataset === 'own' &&
      isActive(previous.run) &&
      !isActive(run) &&
      saveState(),
  )

  let hasMeasuredSpeed = false
  let hasEnteredRoom = false
  const handleRoomChange = (state: LabState, previousClasses: readonly TaughtClass[]) => {
    const { room } = state
    if (!hasEnteredRoom && room.phase === 'open') {
      hasEnteredRoom = true
      if (storedState && isStoredRoom(room) && room.classes.length === 0 && room.tabs.length === 1)
        restoreClasses(coordinator, storedState)
    }
    if (room.classes === previousClasses) return
    announceAndSave()
    if (room.classes.length > 0 && !hasMeasuredSpeed) {
      hasMeasuredSpeed = true
      // Measures how long this tab would train on large images, on the CPU, which every device has.
      // The dummy run has two classes, one worker, and 100 images of 64 x 64 pixels.
      const largeImageConfig = parseRunConfig({
        ...buildScratchSettings(['one', 'another'], 1, 100, 64),
        workers: 1,
        backend: 'simd',
      })
      runInThread((jobs) => jobs.measurePace(largeImageConfig, { kind: 'simulated' }, 1)).then(
        ({ speed }) =>
          coordinator.updateAbout({
            largePicturesSeconds: countTrainedExamples(largeImageConfig) * speed.secondsPerImage,
          }),
        // A device that cannot train on its CPU says nothing about its speed.
        logIgnored('backend', 'measuring the CPU’s speed'),
      )
    }
    // When somebody begins to teach, the other tabs of the room open “Teach it together” too.
    if (previousClasses.length === 0 && room.classes.length > 0 && canFollowOtherTab(state)) {
      showScreen('teach')
      addToLog('info', teachTexts.teachingBegun(room.classes.map(({ name }) => name)))
    }
  }
  useLab.subscribe((state, { room }) => handleRoomChange(state, room.classes))
  handleRoomChange(useLab.getState(), [])
}

/**
 * Returns the settings of the solo run. No other tab hears of it, and the room's next run cancels
 * it. An epoch stays as long as it was for each worker in the room's run.
 */
const toSoloConfig = (config: RunConfig): RunConfig => ({
  ...config,
  workers: 1,
  trainImages: Math.max(10, Math.floor(config.trainImages / config.workers)),
  evaluateEvery: 0,
})

function showSoloRun(soloRun: SimulationControls): void {
  soloRun.listen({
    onState(run) {
      useLab.setState({ hasBackgroundRun: isActive(run) })
      useTaughtModels.setState(({ aloneProgress }) => ({
        aloneProgress: isActive(run) ? (aloneProgress ?? 0) : null,
      }))
    },
    onMetrics(events) {
      const step = events.findLast((event) => event.type === 'step')?.step
      const steps = soloRun.getState()?.config.steps
      if (step && steps) useTaughtModels.setState({ aloneProgress: step / steps })
    },
    onInsight(_, insight) {
      if (insight.type === 'models')
        useTaughtModels.setState(({ models }) => ({
          models: models && { ...models, alone: insight.own },
        }))
    },
  })
}

/** Restores the classes of a room whose only tab was reloaded. */
function restoreClasses(coordinator: RunCoordinator, { classes }: StoredTeachingState): void {
  for (const { key, name } of classes)
    nameClass(coordinator, key, name).catch(logIgnored('data', 'restoring a class'))
}

/**
 * Shows the models from before a reload, unless the page has a newer one or cannot read them any
 * more.
 */
function restoreModels(storedModels: StoredModels): void {
  try {
    const models = deserializeTaughtModels(storedModels)
    const newerModels = useTaughtModels.getState().models
    useTaughtModels.setState({ models })
    if (newerModels) receiveImageModel(newerModels.together)
  } catch (error) {
    addToLog('info', teachTexts.modelLost(getErrorMessage(error)))
  }
}

/**
 * Shows this tab's model and the average of all models, which its worker reports at each
 * evaluation.
 */
function showReportedModels({ runId, models }: ReturnType<typeof useInsight.getState>): void {
  const { run } = useLab.getState()
  const latestModels = [...models.values()].at(-1)
  if (!latestModels || run?.id !== runId || run.config.dataset !== 'own') return
  useTaughtModels.setState({
    models: {
      together: buildShownModel(run, latestModels.averaged),
      own: findDistinctLocalModel(latestModels),
      alone: null,
    },
  })
}

/**
 * Shows the model of a run in which this tab did not train. A reloaded tab may have it already, and
 * then keeps its local and solo models too.
 */
export function receiveImageModel(averagedModel: TrainedModel): void {
  const knownWeights = useTaughtModels.getState().models?.together.weights
  const isKnown =
    knownWeights?.length === averagedModel.weights.length &&
    knownWeights.every((weight, i) => weight === averagedModel.weights[i])
  if (!isKnown)
    useTaughtModels.setState({ models: { together: averagedModel, own: null, alone: null } })
}

/** Returns whether this run has trained a model on this tab's images. */
function hasTrainedOnOwnImages({ config, workers, simulation }: ShownRun): boolean {
  const { room } = useLab.getState()
  const hasTakenPart = simulation
    ? listSimulatedFriends(room).length > 0
    : workers.some(({ id }) => room.tabs.some((tab) => tab.self && tab.id === id))
  return config.dataset === 'own' && hasTakenPart
}

/** A tab's images, the room's classes and the trained models, as they are stored for a reload. */
interface StoredTeachingState {
  /** the room that has the classes */
  room: string
  classes: readonly TaughtClass[]
  /** `row` is the image's embedding, and absent until that has been computed */
  pictures: readonly { key: string; bytes: Uint8Array; row?: Uint8Array; owner?: string }[]
  /** undefined before the first model */
  models?: StoredModels
}

const store = new TabStore<StoredTeachingState>(databaseNames.images, teachTexts.storedDataName)

/** Returns what this tab has stored. Rejects if the browser stores nothing. */
const readStoredState = (): Promise<StoredTeachingState | undefined> => store.get()

/** Replaces what this tab has stored. */
const writeStoredState = (state: StoredTeachingState): Promise<void> =>
  store.put(state.pictures.length + state.classes.length === 0 && !state.models ? null : state)
