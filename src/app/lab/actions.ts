/*
 * What the page's buttons do; action-types.ts describes each action. A run either trains in the
 * tabs of the room, through this tab's coordinator, or is a simulation of all workers in this tab.
 */

import type { Run, Tab } from '../../cluster/index.ts'
import { backbone, parseRunConfig, usesBackbone } from '../../engine/index.ts'
import type { LabActions, LaunchRequest } from './action-types.ts'
import { isAssignment } from './lessons/schema.ts'
import { logAndRethrow, logErrors } from './log-errors.ts'
import { setSimulated } from './page-actions.ts'
import { continueInTabs } from './past-runs/continue-in-tabs.ts'
import { continueFromFile, continueSimulated } from './past-runs/continue-run.ts'
import { downloadRun } from './past-runs/run-files.ts'
import { createRoomActions } from './room/room-actions.ts'
import { checkRunDraft, countTabWorkers } from './run/check-run.ts'
import { prepareDatasetFiles, waitForDownload } from './run/data-sets.ts'
import { resetScreen } from './run/reset-screen.ts'
import { stopSiblingSimulations } from './run/sibling-tabs.ts'
import type { SimulatedRun } from './run/simulated-run.ts'
import { stopRun, waitUntilStopped } from './run/stop-run.ts'
import { setFaults, setLaunching } from './status-actions.ts'
import { useLab } from './store.ts'
import type { PageWorker } from './threads/page-worker.ts'

export function createActions(
  tab: Tab,
  simulation: SimulatedRun,
  trainingThread: Pick<PageWorker, 'post'>,
  isRoomOccupied: LabActions['isRoomOccupied'],
): LabActions {
  const getControlledRun = (): Run => (simulation.active ? simulation : tab.coordinator)

  const start: LabActions['start'] = (config, simulated = false, choices) =>
    logAndRethrow(() => launch({ config, choices, simulated, kind: 'new' }))

  /**
   * Starts a run. Every start goes through here, except that of a simulation that resumes from the
   * browser's storage.
   */
  function launch(request: LaunchRequest): Promise<void> {
    setLaunching(true)
    // Only a run that continues can have begun with an earlier trainer.
    const { earlierTrainer, ...settings } = request.config
    const config = request.savedWorkers ? request.config : settings
    return requestRun({ ...request, config }).finally(() => setLaunching(false))
  }

  async function requestRun(request: LaunchRequest): Promise<void> {
    await waitUntilStopped()
    const { config, simulated, savedWorkers, userExamples, startInRoom } =
      await applyExtras(request)
    if (config.dataset) await waitForDownload(config.dataset)
    if (usesBackbone(config)) await waitForDownload(backbone.folder)
    // A lesson's curves begin at step 0. This is an option instead of a setting, so that the
    // configuration still equals the ones in the lesson's links and stored runs.
    const { lesson } = useLab.getState()
    const evaluatesAtStart = lesson !== null && !isAssignment(lesson.lesson)
    if (simulated)
      return simulation.start(parseRunConfig(config), savedWorkers, userExamples, {
        evaluatesAtStart,
      })
    // An extra may have its own request to the host, such as one that announces imported weights.
    if (startInRoom) return startInRoom()
    if (savedWorkers) return tab.coordinator.start(config, savedWorkers, request.earlierEvents)
    return tab.coordinator.askHost({ type: 'start', config, evaluatesAtStart })
  }

  /**
   * Extras are optional features. Each may add something to a run, such as user data or imported
   * weights.
   */
  async function applyExtras(request: LaunchRequest): Promise<LaunchRequest> {
    let extendedRequest = request
    for (const extra of useLab.getState().extras)
      extendedRequest = (await extra.beforeRun?.(extendedRequest, tab)) ?? extendedRequest
    return extendedRequest
  }

  async function trainTogether(simulated = false): Promise<void> {
    // Other tabs of this browser cannot join the run while they are busy with a simulation.
    await stopSiblingSimulations()
    setSimulated(simulated)
    const { draft: formValues, room } = useLab.getState()
    const { config, choices } = checkRunDraft(formValues, countTabWorkers({ room, simulated }))
    // Invalid values give no configuration, and the form already shows their errors.
    if (config) await start(config, simulated, choices)
  }

  return {
    ...createRoomActions(tab),
    tab,
    isRoomOccupied,
    prepareDatasetFiles,
    start,
    launch,
    trainTogether,
    pause: () => logErrors(() => getControlledRun().pause()),
    resume: () => logErrors(() => getControlledRun().resume()),
    stepRound: () => logErrors(() => getControlledRun().stepRound()),
    stop: () => logErrors(() => stopRun(getControlledRun())),
    saveRun: () => logAndRethrow(() => getControlledRun().save(downloadRun)),
    openRun: (file) => logAndRethrow(() => continueFromFile(file, launch)),
    continueRun: (interrupted, simulated = !interrupted.wasInTabs) =>
      logAndRethrow(() =>
        simulated
          ? continueSimulated(interrupted, simulation, applyExtras)
          : continueInTabs(interrupted.run, { launch, tab }),
      ),
    reset: () => resetScreen(tab.coordinator, simulation),
    injectFaults(faults) {
      // Tell the thread before changing the store. In a locked room, the store's change makes
      // `forbidFaultsInLockedRoom` send a command that clears the faults, which must arrive last.
      trainingThread.post({ type: 'faults', faults })
      setFaults(faults)
    },
  }
}
