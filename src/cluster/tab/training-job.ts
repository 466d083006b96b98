/*
 * One run in the training thread, from the command to prepare it until the next run replaces it.
 * room-job.ts adds what a run with other tabs needs, and simulation-job.ts what a simulation needs.
 * Everywhere, `run` in a command or event is the run's id.
 */

import {
  type Backend,
  type BackendChoice,
  getErrorMessage,
  type Insight,
  isOnGpu,
  LabError,
  logIgnored,
  type MetricEvent,
  type RunConfig,
} from '../../engine/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import type { Training } from '../worker/types.ts'
import type { PagePort } from './page-port.ts'
import type { ThreadResources } from './thread-resources.ts'
import { listTransferables } from './worker-states.ts'

export interface JobTraining extends Training {
  /**
   * Returns the states of all workers in this tab, once they have paused.
   * @param part the index of the only part of each state to return, which needs less memory
   */
  saveWorkers(part?: number): Promise<SimulatedWorkerState[]>
}

/** A backend that has been chosen, and the function that prepares the workers on it. */
export interface SelectedBackend {
  choice: BackendChoice
  prepareTraining(): Promise<JobTraining>
}

interface JobCommand {
  run: string
  config: RunConfig
}

export abstract class TrainingJob<Command extends JobCommand = JobCommand> {
  private readonly stopController = new AbortController()
  protected readonly stopSignal = this.stopController.signal
  /** Null until the workers are prepared. */
  private training: JobTraining | null = null
  private trainingEnd: Promise<void> = Promise.resolve()
  /** Whether all workers of this thread wait between two rounds. */
  protected isPaused = false
  private isAbandoned = false
  private isTrainingOver = false
  private isOnGpu = false

  constructor(
    protected readonly command: Command,
    protected readonly page: PagePort,
    protected readonly resources: ThreadResources,
  ) {}

  /** @param forcedBackend the backend to use instead of the one that the settings choose */
  protected abstract selectBackend(forcedBackend?: Backend): Promise<SelectedBackend>

  /** A job on a GPU needs it even after training, because its workers can still be saved. */
  get needsBackend(): boolean {
    return !this.isTrainingOver || this.isOnGpu
  }

  /** Prepares the workers, and then sends the page the event `ready` or `failed`. */
  async prepare(): Promise<void> {
    if (this.isAbandoned) return
    try {
      const { choice, training } = await this.prepareOnBestBackend()
      if (this.isAbandoned) return training.dispose()
      this.training = training
      this.isOnGpu = isOnGpu(choice.name)
      const { selfTest, ...facts } = training.facts
      const browser = this.resources.platform.name
      this.page.post({
        type: 'ready',
        run: this.command.run,
        browser,
        backend: { ...choice, selfTest },
        ...facts,
      })
    } catch (error) {
      this.reportFailure(error)
    }
  }

  private async prepareOnBestBackend(): Promise<{ choice: BackendChoice; training: JobTraining }> {
    const { config } = this.command
    const preferredBackend = await this.selectBackend()
    try {
      return { choice: preferredBackend.choice, training: await preferredBackend.prepareTraining() }
    } catch (error) {
      // A GPU that has passed its tests can still lack the memory for all workers, or get lost
      // meanwhile.
      const isAutomaticGpu = config.backend === 'auto' && preferredBackend.choice.name === 'wgsl'
      if (!isAutomaticGpu || !(error instanceof LabError) || error.kind !== 'backend') throw error
      const cpuBackend = await this.resources.backends.fallBackToCpu(
        config,
        `the GPU is of no use: ${error.message}`,
      )
      const fallbackBackend = await this.selectBackend(cpuBackend)
      return { choice: fallbackBackend.choice, training: await fallbackBackend.prepareTraining() }
    }
  }

  start(): void {
    if (!this.training) return
    this.trainingEnd = this.training
      .run()
      .then(
        () => this.page.flushMetrics(),
        (error) => this.reportFailure(error),
      )
      .finally(() => {
        this.isTrainingOver = true
      })
  }

  runUntil(step: number | null): void {
    this.isPaused = false
    this.training?.runUntil(step)
  }

  /**
   * Sends the page the event `saved` with the workers' states, or with null if they cannot be read.
   */
  async sendStates(part?: number): Promise<void> {
    const workers =
      this.training &&
      (await this.training
        .saveWorkers(part)
        .catch(logIgnored('storage', 'saving the workers', null)))
    // A state is saved in parts only when memory is short, so its buffers are then transferred
    // instead of copied.
    const transfer = part === undefined ? [] : workers?.flatMap(listTransferables)
    this.page.post({ type: 'saved', run: this.command.run, workers }, transfer)
  }

  stop(): void {
    this.stopController.abort()
    this.training?.stop()
  }

  /** Stops the job because another one takes its place. It will not report `ready` any more. */
  abandon(): void {
    this.isAbandoned = true
    this.stop()
  }

  async dispose(): Promise<void> {
    await this.trainingEnd
    this.training?.dispose()
  }

  protected reportFailure(error: unknown): void {
    this.page.post({ type: 'failed', run: this.command.run, message: getErrorMessage(error) })
  }

  /** The options that workers of both kinds get. Their callbacks forward everything to the page. */
  protected createCommonOptions() {
    const { run, config } = this.command
    const { page } = this
    return {
      run,
      config,
      signal: this.stopSignal,
      onEvent: (event: MetricEvent) => page.addMetric(run, event),
      onInsight: (insight: Insight) => page.post({ type: 'insight', run, insight }),
      onPaused: (step: number) => {
        this.isPaused = true
        page.post({ type: 'paused', run, step })
      },
      onProgress: (stage: string, fraction: number) =>
        page.post({ type: 'progress', run, stage, fraction }),
    }
  }
}
