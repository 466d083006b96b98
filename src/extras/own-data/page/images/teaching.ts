/*
 * The background work for the screen "Teach it together", where the tabs of a room train a
 * classifier on their own images. It announces this tab's image counts to the room, collects the
 * trained models, and trains a "solo" model on this tab's images alone for comparison. An insight
 * is what a worker reports beyond its metrics, such as its models.
 */

import { isActive, type ShownRun, throttle } from '../../../../app/api/base.ts'
import type { SimulationControls } from '../../../../app/api/lab.ts'
import {
  addToLog,
  buildShownModel,
  findDistinctLocalModel,
  type LabState,
  setBackgroundRun,
  showScreen,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import { runInThread } from '../../../../app/api/threads.ts'
import { countTrainedExamples, type Tab } from '../../../../cluster/index.ts'
import { logIgnored, parseRunConfig } from '../../../../engine/index.ts'
import { POOLED_SHAPE } from '../../pipeline/statistics.ts'
import { listImageIds } from '../../room/example-ids.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import { toPublicImageCounts } from '../../room/owners.ts'
import { getTableSums } from '../../room/table-sums.ts'
import type { TaughtClass } from '../../room/taught-classes.ts'
import { canFollowOtherTab } from '../follow-other-tab.ts'
import { getBackboneStatus, startBackgroundEmbedding } from './background-embedding.ts'
import { shareCountsOnDevice } from './device-counts.ts'
import { useBackbone } from './embeddings.ts'
import { listSimulatedFriends } from './friends.ts'
import {
  buildOwnImageExamples,
  countImagesByClass,
  sampleTrainingImages,
  useOwnImages,
} from './own-images.ts'
import { persistImages } from './stored-images.ts'
import { forgetOpenedModel, useTaughtModels } from './taught-models.ts'
import { buildScratchSettings, toSoloConfig } from './teaching-settings.ts'
import { teachTexts } from './texts.ts'

/** Images may arrive by the dozen, so announcing their counts is throttled. */
const ANNOUNCE_INTERVAL_MS = 400

/** Restores what this tab has stored, and starts the subscriptions. */
export async function startTeachingSync(tab: Tab, soloRun: SimulationControls): Promise<void> {
  const { coordinator } = tab
  useInsight.subscribe(showReportedModels)
  showReportedModels(useInsight.getState())
  showSoloRun(soloRun)
  // Of an opened model and an imported network, the next run starts from the later one.
  useLab.subscribe(({ draft }, previous) => {
    if (draft.layers && draft.layers !== previous.draft.layers) forgetOpenedModel()
  })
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
      // among the page's images, and the tab's worker still has to be saved. Nor is there one
      // after a model from a file, because it would not begin with the same weights.
      if (run.workers.length > 1 && !tab.doAllTabsHaveShards && !run.config.parent)
        soloRun.start(toSoloConfig(run.config), undefined, [buildOwnImageExamples(run.config)])
    }
  })

  useOwnImages.subscribe(({ pictures }) => {
    const listIds = () => listImageIds(pictures.map(({ bytes }) => bytes))
    coordinator.terms.setData('pictures', pictures.length > 0 ? listIds : null)
  })
  getTableSums(tab).setImages(() =>
    sampleTrainingImages(
      useLab.getState().room.classes.map(({ name }) => name),
      POOLED_SHAPE,
    ),
  )
  await persistImages(tab)
  const tellOwnTabs = shareCountsOnDevice(tab.room.selfId)
  const announceCounts = throttle(ANNOUNCE_INTERVAL_MS, () => {
    const counts = countImagesByClass(
      useOwnImages.getState().pictures,
      useLab.getState().room.classes,
    )
    tellOwnTabs(counts)
    coordinator.updateAbout({
      pictures: toPublicImageCounts(counts),
      backbone: getBackboneStatus(),
    })
  })
  // The background embedding must subscribe to the images first, so that the announcement of new
  // images already says that their embeddings are pending.
  startBackgroundEmbedding()
  useOwnImages.subscribe(announceCounts)
  useBackbone.subscribe(
    (current, previous) =>
      getBackboneStatus(current) !== getBackboneStatus(previous) && announceCounts(),
  )

  let hasMeasuredSpeed = false
  const handleRoomChange = (state: LabState, previousClasses: readonly TaughtClass[]) => {
    const { room } = state
    if (room.classes === previousClasses) return
    announceCounts()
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

function showSoloRun(soloRun: SimulationControls): void {
  soloRun.listen({
    onState(run) {
      setBackgroundRun(isActive(run))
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

/** Returns whether this run has trained a model on this tab's images. */
function hasTrainedOnOwnImages({ config, workers, simulation }: ShownRun): boolean {
  const { room } = useLab.getState()
  const hasTakenPart = simulation
    ? listSimulatedFriends(room).length > 0
    : workers.some(({ id }) => room.tabs.some((tab) => tab.self && tab.id === id))
  return config.dataset === 'own' && hasTakenPart
}
