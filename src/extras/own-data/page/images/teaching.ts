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
import { nameClass, type TaughtClass } from '../../room/taught-classes.ts'
import { storeNames, TabStore } from '../tab-store.ts'
import { mayBeTakenAlong } from '../taken-along.ts'
import { keepLooking, photosSaid } from './embedding.ts'
import { rows, usePhotos } from './embeddings.ts'
import { friendsIn } from './friends.ts'
import { countsOf, ownerOf, ownPicturesFor, restorePictures, useOwnPictures } from './own-images.ts'
import { type KeptModels, packModels, unpackModels, useTaught } from './taught-models.ts'
import { teachingRun } from './teaching-run.ts'
import { teachTexts } from './texts.ts'

/**
 * Pictures may arrive by the dozen, so they are counted only this often, and stored when none has
 * come for as long.
 */
const REPORT_EVERY_MS = 400

/**
 * Tells the room how many pictures this tab has, but never which. Also collects the trained models,
 * and stores both for a reload of the tab.
 */
export async function keepTeaching(tab: Tab, solo: SimulationControls): Promise<void> {
  const { coordinator } = tab
  useInsight.subscribe(takeModels)
  takeModels(useInsight.getState())
  showSolo(solo)
  useLab.subscribe(({ run }, before) => {
    if (run?.phase === before.run?.phase && run?.id === before.run?.id) return
    const active: boolean = isActive(run)
    if (active) solo.forget()
    else if (run?.phase === 'finished' && before.run?.id === run.id && hasTaught(run)) {
      const together = useTaught.getState().models?.together
      if (together) getModelRelay(tab).share(together)
      // A shard of `lab run` is not among the page's pictures, and its worker is still to be saved.
      if (run.workers.length > 1 && !tab.haveShards)
        solo.start(aloneIn(run.config), undefined, [ownPicturesFor(run.config)])
    }
  })

  const kept = await keptPictures().catch(logIgnored('storage', 'reading stored images'))
  for (const { bytes, row, owner } of kept?.pictures ?? []) {
    if (row) rows.set(bytes, row)
    if (owner) ownerOf.set(bytes, owner)
  }
  restorePictures(kept?.pictures ?? [])
  // Earlier releases led every browser to the lobby.
  const isHere = ({ name, isHome }: ShownRoom) =>
    kept?.room === name || (isHome && kept?.room === DEFAULT_ROOM)
  if (kept && isHere(useLab.getState().room)) {
    if (kept.models) bringBackModels(kept.models)
    // Somebody who has never trained would otherwise see the first screen instead of what they have
    // drawn.
    if (kept.classes.length > 0) leaveStartPage()
  }
  const report = throttle(REPORT_EVERY_MS, () => {
    coordinator.updateAbout({
      pictures: countsOf(useOwnPictures.getState().pictures, useLab.getState().room.classes),
      photos: photosSaid(),
    })
  })
  const keep = () => {
    const { name, classes } = useLab.getState().room
    const { pictures } = useOwnPictures.getState()
    const { models } = useTaught.getState()
    const own = pictures.map(({ key, bytes }) => ({
      key,
      bytes,
      row: rows.get(bytes),
      owner: ownerOf.get(bytes),
    }))
    void keepPictures({
      room: name,
      classes,
      pictures: own,
      ...(models && { models: packModels(models) }),
    })
  }
  let pause: ReturnType<typeof setTimeout> | undefined
  const reportSoon = () => {
    // Storing writes all pictures anew. With hundreds, the page would do little else while more of
    // them come.
    clearTimeout(pause)
    pause = setTimeout(keep, REPORT_EVERY_MS)
    report()
  }
  // This comes first, so that the room hears of new pictures and of the wait for their rows
  // together.
  keepLooking()
  useOwnPictures.subscribe(reportSoon)
  usePhotos.subscribe((now, before) => photosSaid(now) !== photosSaid(before) && reportSoon())
  // Every evaluation of a run brings new models. Only the last ones are stored, because all
  // pictures are written with them.
  useTaught.subscribe(
    ({ models }, before) => models !== before.models && !isActive(useLab.getState().run) && keep(),
  )
  useLab.subscribe(
    ({ run }, before) =>
      before.run?.config.dataset === 'own' && isActive(before.run) && !isActive(run) && keep(),
  )

  let hasMeasured = false
  let hasEntered = false
  const follow = (state: LabState, before: readonly TaughtClass[]) => {
    const { room } = state
    if (!hasEntered && room.phase === 'open') {
      hasEntered = true
      if (kept && isHere(room) && room.classes.length === 0 && room.tabs.length === 1)
        bringBack(coordinator, kept)
    }
    if (room.classes === before) return
    reportSoon()
    if (room.classes.length > 0 && !hasMeasured) {
      hasMeasured = true
      // Every device has a CPU.
      const large = parseRunConfig({
        ...teachingRun(['one', 'another'], 1, 100, 64),
        workers: 1,
        backend: 'simd',
      })
      runInThread((jobs) => jobs.measurePace(large, { kind: 'simulated' }, 1)).then(
        ({ speed }) =>
          coordinator.updateAbout({
            largePicturesSeconds: countTrainedExamples(large) * speed.secondsPerImage,
          }),
        // A device that cannot train on its CPU says nothing about its speed.
        logIgnored('backend', 'measuring the CPU’s speed'),
      )
    }
    // When somebody begins to teach, the other tabs of the room open “Teach it together” too.
    if (before.length === 0 && room.classes.length > 0 && mayBeTakenAlong(state)) {
      showScreen('teach')
      addToLog('info', teachTexts.begun(room.classes.map(({ name }) => name)))
    }
  }
  useLab.subscribe((state, { room }) => follow(state, room.classes))
  follow(useLab.getState(), [])
}

/**
 * After a room has taught a model, this tab trains once more with its own pictures alone, for
 * comparison. No other tab hears of it, and the next run of the room takes its place. An epoch
 * stays as long as it was for each worker in the room's run.
 */
const aloneIn = (config: RunConfig): RunConfig => ({
  ...config,
  workers: 1,
  trainImages: Math.max(10, Math.floor(config.trainImages / config.workers)),
  evaluateEvery: 0,
})

function showSolo(solo: SimulationControls): void {
  solo.listen({
    onState(run) {
      useLab.setState({ hasBackgroundRun: isActive(run) })
      useTaught.setState(({ aloneProgress }) => ({
        aloneProgress: isActive(run) ? (aloneProgress ?? 0) : null,
      }))
    },
    onMetrics(events) {
      const step = events.findLast((one) => one.type === 'step')?.step
      const steps = solo.getState()?.config.steps
      if (step && steps) useTaught.setState({ aloneProgress: step / steps })
    },
    onInsight(_, insight) {
      if (insight.type === 'models')
        useTaught.setState(({ models }) => ({
          models: models && { ...models, alone: insight.own },
        }))
    },
  })
}

/** Restores the classes of a room whose only tab was reloaded. */
function bringBack(coordinator: RunCoordinator, { classes }: KeptPictures): void {
  for (const { key, name } of classes)
    nameClass(coordinator, key, name).catch(logIgnored('data', 'restoring a class'))
}

/**
 * Shows the models from before a reload, unless the page has a newer one or cannot read them any
 * more.
 */
function bringBackModels(kept: KeptModels): void {
  try {
    const models = unpackModels(kept)
    const newer = useTaught.getState().models
    useTaught.setState({ models })
    if (newer) takeShared(newer.together)
  } catch (error) {
    addToLog('info', teachTexts.modelLost(getErrorMessage(error)))
  }
}

/**
 * Takes this tab's model and the mean of all models, which its worker reports at each evaluation.
 */
function takeModels({ run: id, models }: ReturnType<typeof useInsight.getState>): void {
  const { run } = useLab.getState()
  const last = [...models.values()].at(-1)
  if (!last || run?.id !== id || run.config.dataset !== 'own') return
  useTaught.setState({
    models: {
      together: buildShownModel(run, last.averaged),
      own: findDistinctLocalModel(last),
      alone: null,
    },
  })
}

/**
 * Takes the model of a run in which this tab did not train. A tab that was reloaded has it already,
 * and its own ones too.
 */
export function takeShared(together: TrainedModel): void {
  const known = useTaught.getState().models?.together.weights
  const isKnown =
    known?.length === together.weights.length &&
    known.every((weight, i) => weight === together.weights[i])
  if (!isKnown) useTaught.setState({ models: { together, own: null, alone: null } })
}

/** Whether this run has trained a model on this tab's pictures. */
function hasTaught({ config, workers, simulation }: ShownRun): boolean {
  const { room } = useLab.getState()
  const isHere = simulation
    ? friendsIn(room).length > 0
    : workers.some(({ id }) => room.tabs.some((tab) => tab.self && tab.id === id))
  return config.dataset === 'own' && isHere
}

/**
 * A tab's own pictures, the room's classes and the models that it taught, stored for a reload of
 * the tab.
 */
interface KeptPictures {
  /** the room that has the classes */
  room: string
  classes: readonly TaughtClass[]
  /** `row` is absent until the backbone has seen the picture */
  pictures: readonly { key: string; bytes: Uint8Array; row?: Uint8Array; owner?: string }[]
  /** undefined before the first model */
  models?: KeptModels
}

const store = new TabStore<KeptPictures>(storeNames.images, teachTexts.yours)

/** Returns the pictures that this tab has stored. Rejects if the browser stores nothing. */
const keptPictures = (): Promise<KeptPictures | undefined> => store.get()

/** Stores this tab's pictures and models in place of earlier ones. */
const keepPictures = (kept: KeptPictures): Promise<void> =>
  store.put(kept.pictures.length + kept.classes.length === 0 && !kept.models ? null : kept)
