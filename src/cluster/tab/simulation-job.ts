/* A run whose workers are all simulated in this tab. */

import type { Backend } from '../../engine/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { type Machine, type Placement, placeSimulation } from '../simulation/placement.ts'
import { saveAllWorkers } from '../simulation/simulation.ts'
import type { WorkerCommand } from './protocol.ts'
import {
  type CheckpointFileStore,
  readStoredWorkers,
  StoredSimulation,
} from './stored-simulation.ts'
import { type JobTraining, type SelectedBackend, TrainingJob } from './training-job.ts'

export class SimulationJob extends TrainingJob<Extract<WorkerCommand, { type: 'simulate' }>> {
  protected async selectBackend(forcedBackend?: Backend): Promise<SelectedBackend> {
    // A placement is a backend together with the cores that are reserved for it.
    const placement = await placeSimulation(
      this.createCommonOptions(),
      this.describeMachine(),
      forcedBackend,
    )
    const prepareTraining = () =>
      this.prepareSimulation(placement).catch((error) => {
        placement.release()
        throw error
      })
    return { choice: placement.choice, prepareTraining }
  }

  private describeMachine(): Machine {
    const { platform, backends, maxThreads } = this.resources
    const { datasetsUrl } = this.command
    return {
      backends,
      maxThreads,
      memory: platform.memory,
      takeCores: platform.takeCores,
      prepareDataset: platform.localFiles?.openDataset,
      startThread: (onBroken) => platform.createThreadStarter(datasetsUrl)(onBroken),
      localDataAccess: this.resources.createDataAccess(datasetsUrl),
    }
  }

  private async prepareSimulation(placement: Placement): Promise<JobTraining> {
    const { page } = this
    const {
      run,
      config,
      saved: statesOrStep,
      userExamples: localExamples,
      evaluatesAtStart,
    } = this.command
    const options = this.createCommonOptions()
    const store = await this.openCheckpointStore()
    // A number stands for the step of a stored checkpoint, from which the states are read.
    const savedStates =
      typeof statesOrStep === 'number'
        ? await readStoredWorkers(store, run, statesOrStep)
        : statesOrStep

    let checkpointing: StoredSimulation | null = null
    const onPaused = (step: number) => {
      // Storing a checkpoint pauses the workers briefly. The page hears only of pauses that it has
      // asked for.
      const isOnlyForCheckpoint = checkpointing !== null && !checkpointing.isPaused
      if (!isOnlyForCheckpoint) options.onPaused(step)
    }
    const simulation = await placement.create({
      ...options,
      onPaused,
      saved: savedStates,
      userExamples: localExamples,
      evaluatesAtStart,
    })
    if (store)
      checkpointing = new StoredSimulation(simulation, { run, config }, store, {
        onStored: (step) => page.post({ type: 'stored', run, step }),
        onRefused: (message) => page.post({ type: 'unstored', run, message }),
      })

    const controls = checkpointing ?? simulation
    return {
      facts: simulation.facts,
      async run() {
        page.post({ type: 'cores', count: placement.threads })
        try {
          return await controls.run()
        } finally {
          placement.release()
          // The next run needs the cores, so wait until the threads have ended.
          if (placement.threads > 1) await simulation.dispose()
        }
      },
      runUntil: (step) => controls.runUntil(step),
      stop: () =>
        checkpointing && this.isPaused ? void checkpointing.saveAndStop() : controls.stop(),
      saveWorkers: () => saveAllWorkers(controls),
      dispose() {
        placement.release()
        return simulation.dispose()
      },
    }
  }

  /** Null if the run is not to be stored, or the browser stores nothing. */
  private async openCheckpointStore(): Promise<CheckpointFileStore | null> {
    const { platform } = this.resources
    if (!this.command.storing || !platform.openCheckpointStore) return null
    return platform
      .openCheckpointStore()
      .catch(logIgnored('storage', 'opening the store of checkpoints', null))
  }
}
