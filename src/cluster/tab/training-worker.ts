/*
 * The training thread of a tab: a Web Worker in a browser, and a worker thread in Node. It takes
 * the page's commands (protocol.ts), so that the page can draw while it computes.
 *
 * A run begins with `prepare`, for this tab's worker in a run of the room, or with `simulate`, for
 * all workers of a simulation. The thread answers `ready`, and trains when it gets `go`.
 */

import { logIgnored } from '../../engine/index.ts'
import { PagePort, type PostToPage } from './page-port.ts'
import type { Platform } from './platform.ts'
import type { WorkerCommand } from './protocol.ts'
import { RoomJob } from './room-job.ts'
import { SimulationJob } from './simulation-job.ts'
import { ThreadResources } from './thread-resources.ts'
import type { TrainingJob } from './training-job.ts'

/**
 * The thread sends the page a tick at this interval. The page does its regular work on that tick,
 * because its own timers are slow while it is hidden.
 */
const TICK_MS = 1_000

export class TrainingWorker {
  private readonly page: PagePort
  private readonly resources: ThreadResources
  /** The thread works on one run at a time. A finished one stays here, so that it can be saved. */
  private activeJob: TrainingJob | null = null
  private lastPreparation: Promise<void> = Promise.resolve()
  private warmUpController = new AbortController()

  constructor(postToPage: PostToPage, platform: Platform) {
    this.page = new PagePort(postToPage)
    this.resources = new ThreadResources(platform, this.page)
    setInterval(() => this.tick(), TICK_MS)
    void platform
      .chooseBackend('auto')
      .then((backend) => this.page.post({ type: 'hello', backend }))
  }

  handleCommand(command: WorkerCommand): void {
    switch (command.type) {
      case 'prepare':
        this.replaceJob(new RoomJob(command, this.page, this.resources))
        break
      case 'simulate':
        this.replaceJob(new SimulationJob(command, this.page, this.resources))
        break
      case 'warmUp':
        this.warmUp(command)
        break
      case 'go':
        this.activeJob?.start()
        break
      case 'runUntil':
        this.activeJob?.runUntil(command.step)
        break
      case 'save':
        void this.activeJob?.sendStates(command.part)
        break
      case 'stop':
        this.activeJob?.stop()
        break
      case 'frame':
        this.roomJob?.receiveFrame(command.from, command.message)
        break
      case 'roster':
        this.roomJob?.changeRoster(command)
        break
      case 'checkpoint':
        this.roomJob?.storeStateAt(command.step)
        break
      case 'restore':
        this.roomJob?.receiveCheckpoint(command)
        break
      case 'faults':
        this.resources.injectedFaults = command.faults
        break
      case 'cores':
        this.resources.maxCores = command.maxCount
        break
      default:
        command satisfies never
    }
  }

  private get roomJob(): RoomJob | null {
    return this.activeJob instanceof RoomJob ? this.activeJob : null
  }

  /** The new job is prepared only when the previous one has freed its memory and its cores. */
  private replaceJob(job: TrainingJob): void {
    const previousJob = this.activeJob
    this.activeJob = job
    previousJob?.abandon()
    this.warmUpController.abort()
    this.lastPreparation = this.lastPreparation.then(async () => {
      await previousJob?.dispose()
      await job.prepare()
    })
  }

  private warmUp({ config, workers }: Extract<WorkerCommand, { type: 'warmUp' }>): void {
    if (this.activeJob?.needsBackend) return
    this.warmUpController.abort()
    this.warmUpController = new AbortController()
    const { signal } = this.warmUpController
    // A failure is not reported, because the run itself will explain it.
    this.lastPreparation = this.lastPreparation
      .then(() => this.resources.warmUp(config, workers, signal))
      .catch(logIgnored('backend', 'warming up'))
  }

  private tick(): void {
    // Tabs of one browser can exchange directly between their threads. The page does not see those
    // bytes, so they are reported to it.
    this.resources.reportDirectLinks(this.roomJob?.directPeers ?? [])
    this.page.post({ type: 'tick' })
  }
}
