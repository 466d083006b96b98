/*
 * This tab's worker in a run with other tabs. Its *frames*, the messages between workers, go
 * through the page, which has the WebRTC channels. Or they go over a *direct link* to the training
 * thread of another tab in the same browser, which a shared worker (the *switchboard*) sets up. A
 * *roster* lists the workers that train now.
 */

import {
  type Backend,
  getErrorMessage,
  getWorkload,
  type Insight,
  keepOnlyModel,
  LARGE_MODEL_SIZE,
  logIgnored,
  type MetricEvent,
  measureSustainedStepMs,
} from '../../engine/index.ts'
import { DirectLinks, type PeerId, type Transport } from '../../p2p/index.ts'
import { createRunWorker } from '../worker/run-worker.ts'
import type { RunWorker, RunWorkerOptions } from '../worker/types.ts'
import { withData } from '../worker/with-data.ts'
import { injectDelay, injectMessageLoss } from './fault-injection.ts'
import type { WorkerCommand } from './protocol.ts'
import { type JobTraining, type SelectedBackend, TrainingJob } from './training-job.ts'

type Command<Type> = Extract<WorkerCommand, { type: Type }>
type StartingPoint = Pick<RunWorkerOptions, 'from' | 'joinsAs' | 'startIsUnknown' | 'sentBefore'>

export class RoomJob extends TrainingJob<Command<'prepare'>> {
  private worker: RunWorker | null = null
  private directLinks: DirectLinks | null = null
  private frameHandler: ((from: PeerId, frame: ArrayBuffer) => void) | null = null
  private readonly restoration = Promise.withResolvers<Command<'restore'> | null>()

  /** The numbers of the workers that train now. */
  private members = this.command.members ?? []
  private stepToStore: number | null = null
  /** A new run is stored after its first round, so that it always has a model. */
  private awaitsFirstCheckpoint = !this.command.joins && !this.command.continues
  /** Settles when the state that is being stored has been read from the device. */
  private lastCopy: Promise<void> = Promise.resolve()
  private hasReportedStorageFailure = false

  get directPeers(): readonly PeerId[] {
    return this.directLinks?.peers ?? []
  }

  receiveFrame(from: PeerId, frame: ArrayBuffer): void {
    this.frameHandler?.(from, frame)
  }

  /**
   * Takes the saved state from which this worker continues. The state may arrive before or after
   * the preparation needs it. If several arrive, only the first counts.
   */
  receiveCheckpoint(command: Command<'restore'>): void {
    this.restoration.resolve(command)
  }

  /**
   * Asks for this worker's state to be stored after this step, as its part of a checkpoint of all
   * workers.
   */
  storeStateAt(step: number): void {
    this.stepToStore = step
  }

  changeRoster({ roster, members = [], message }: Command<'roster'>): void {
    // States from before and after a change of roster would not fit together.
    this.stepToStore = null
    this.isPaused = false
    this.members = members
    this.worker?.changeRoster(roster, message)
  }

  override async dispose(): Promise<void> {
    await this.lastCopy
    await super.dispose()
  }

  override stop(): void {
    // Only between two rounds does this worker's state fit those of the others.
    if (this.isPaused && !this.stopSignal.aborted) this.lastCopy = this.storeCheckpointPart()
    super.stop()
    this.restoration.resolve(null)
    this.directLinks?.close()
    this.directLinks = null
  }

  protected override reportFailure(error: unknown): void {
    const wasOnlyStopped = this.stopSignal.aborted && error === this.stopSignal.reason
    if (!wasOnlyStopped) super.reportFailure(error)
  }

  protected async selectBackend(forcedBackend?: Backend): Promise<SelectedBackend> {
    const { config, localTabs } = this.command
    // `localTabs` is the number of the run's tabs on this computer, which share its cores.
    const workers = { kind: 'tabs', count: localTabs } as const
    const backend =
      forcedBackend ??
      (await this.resources.openBackend(config, workers, this.createCommonOptions()))
    return { choice: backend.choice, prepareTraining: () => this.prepareTraining(backend) }
  }

  private async prepareTraining(backend: Backend): Promise<JobTraining> {
    const { resources } = this
    const { config, measuresSpeed, datasetsUrl } = this.command
    const transport = this.openTransport()
    const stepMs = measuresSpeed ? await this.measureStepMs(backend) : undefined
    const startingPoint = await this.findStartingPoint()
    const worker = await this.createWorker(backend, transport, startingPoint)
    this.worker = worker
    // The checkpoint's vectors are on the device now, and would stay in memory for the whole run.
    if (startingPoint.from) startingPoint.from.algorithm = { vectors: {}, values: {} }
    if (config.links === 'direct') await this.directLinks?.ready

    const coreReservation = await resources.platform.takeCores(1)
    return {
      facts: { ...worker.facts, stepMs },
      run: () =>
        resources
          .withBatchHelpers(backend, datasetsUrl, worker.run)
          .finally(() => coreReservation.release()),
      runUntil: worker.runUntil,
      stop: worker.stop,
      saveWorkers: async (part) => [await worker.save(part)],
      dispose() {
        coreReservation.release()
        worker.dispose()
      },
    }
  }

  private async findStartingPoint(): Promise<StartingPoint> {
    const { run, worker, joins: joinsLate, restored, continues } = this.command
    const asNewWorker = { joinsAs: 'new', startIsUnknown: restored } as const
    if (joinsLate) {
      // After a reload or a crash, the browser has the state that this worker stored last.
      const storedState = await this.resources.storedStates.find(run, worker)
      return storedState ? { from: storedState, joinsAs: 'returned' } : asNewWorker
    }
    if (!restored && !continues) return {}
    const { worker: from, sentBefore } = (await this.restoration.promise) ?? {}
    this.stopSignal.throwIfAborted()
    return from ? { from } : { ...asNewWorker, sentBefore }
  }

  private createWorker(
    backend: Backend,
    transport: Transport,
    startingPoint: StartingPoint,
  ): Promise<RunWorker> {
    const { page, resources } = this
    const { run, self, roster, worker, datasetsUrl, userExamples: localExamples } = this.command
    const commonOptions = this.createCommonOptions()
    const getFaults = () => resources.injectedFaults
    const options: Omit<RunWorkerOptions, 'load'> = {
      ...commonOptions,
      sentBefore: this.command.sentBefore,
      ...startingPoint,
      self,
      roster,
      worker,
      backend: injectDelay(backend, getFaults),
      transport: injectMessageLoss(transport, getFaults),
      onEvent: (event) => this.onMetric(event),
      onInsight: (insight) => this.sendInsight(insight),
      mayRepeatRounds: this.command.continues,
      evaluatesAtStart: this.command.evaluatesAtStart,
      onRoundEnd: async (save) => {
        if (this.isCheckpointDue()) await this.storeCheckpointPart()
        await resources.storedStates.saveIfDue(run, worker, save)
      },
      renewRoster: (message) => page.post({ type: 'renewRoster', run, message }),
      onStalled: (stall) => page.post({ type: 'stalled', run, stall }),
      onFailure: (error) => this.reportFailure(error),
    }
    // The loader expects the user's examples of every worker, by number. This tab has only its own,
    // so the others are null.
    const examplesByWorker = localExamples && [
      ...Array.from({ length: worker }, () => null),
      localExamples,
    ]
    const dataOptions = { ...commonOptions, backend, userExamples: examplesByWorker }
    return withData(dataOptions, resources.createDataAccess(datasetsUrl), ({ load }) =>
      createRunWorker({ ...options, load }),
    )
  }

  private openTransport(): Transport {
    const { run, config, self, switchboard } = this.command
    if (switchboard && !this.directLinks) {
      const byteLedger = this.resources.directBytes
      this.directLinks = new DirectLinks({
        switchboard,
        run,
        self,
        ledger: byteLedger,
        onMessage: (from, frame) => this.receiveFrame(from, frame),
      })
    }
    return {
      send: (to, message) => {
        const wasSentDirectly = config.links === 'direct' && this.directLinks?.send(to, message)
        if (!wasSentDirectly) this.page.post({ type: 'frame', to, message }, [message])
      },
      onMessage: (handler) => {
        this.frameHandler = handler
      },
    }
  }

  /** Times a gradient step on all cores that this tab will train on. */
  private async measureStepMs(backend: Backend): Promise<number> {
    const { config, datasetsUrl } = this.command
    const coreReservation = await this.resources.platform.takeCores(1)
    try {
      return await this.resources.withBatchHelpers(backend, datasetsUrl, () =>
        measureSustainedStepMs(backend, getWorkload(config)),
      )
    } finally {
      coreReservation.release()
    }
  }

  private isCheckpointDue(): boolean {
    const steps = this.worker?.steps ?? 0
    return steps === this.stepToStore || (this.awaitsFirstCheckpoint && steps > 0)
  }

  /** Training waits until the state is copied, but not until it is written. */
  private async storeCheckpointPart(): Promise<void> {
    const { storeCheckpointPart } = this.resources.platform
    if (!storeCheckpointPart || !this.worker) return
    if (this.worker.steps === this.stepToStore) this.stepToStore = null
    this.awaitsFirstCheckpoint = false
    const { members } = this
    // A copy of all vectors of a large model would double the memory of a tab.
    const isLarge = this.worker.facts.parameters > LARGE_MODEL_SIZE
    // If the GPU is lost, the next step notices that, and recovers.
    const state = await this.worker
      .save(isLarge ? 0 : undefined)
      .catch(logIgnored('storage', 'saving a worker', null))
    if (!state) return
    const { run, worker } = this.command
    storeCheckpointPart({
      run,
      worker,
      members,
      state: isLarge ? keepOnlyModel(state) : state,
    }).then(
      ({ awaitsOthers }) =>
        this.page.post({ type: 'stored', run, step: state.steps, awaitsOthers }),
      (error) => {
        if (!this.hasReportedStorageFailure)
          this.page.post({ type: 'unstored', run, message: getErrorMessage(error) })
        this.hasReportedStorageFailure = true
      },
    )
  }

  private onMetric(event: MetricEvent): void {
    const { run, worker } = this.command
    if (event.type === 'finished') {
      void this.resources.storedStates.forget(run, worker)
      this.resources.reportDirectLinks(this.directPeers)
    }
    this.page.addMetric(run, event)
  }

  /** Sends images, predictions or weights for this tab's own dashboard. */
  private sendInsight(insight: Insight): void {
    const { run } = this.command
    if (insight.type !== 'models') return this.page.post({ type: 'insight', run, insight })
    // Structured cloning would copy the weights twice, so they are copied once and transferred.
    const localWeights = insight.own.slice()
    const averagedWeights = insight.averaged.slice()
    this.page.post(
      {
        type: 'insight',
        run,
        insight: { ...insight, own: localWeights, averaged: averagedWeights },
      },
      [localWeights.buffer, averagedWeights.buffer],
    )
  }
}
