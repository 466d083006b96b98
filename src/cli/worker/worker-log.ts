/*
 * The status output of `lab worker`, whose workers train in a room of tabs without a browser.
 */

import { countTrainedClients, getProgressUnit } from '../../engine/index.ts'
import type { HeadlessWorker } from '../../library/index.ts'

/** How often the progress of a run is logged without a terminal. */
const PROGRESS_LINE_INTERVAL_MS = 60_000

/**
 * Shows what the workers of this process are doing. On a terminal, this is one line that is
 * redrawn. Elsewhere, a new line appears when they begin something else, and every `PROGRESS_LINE_INTERVAL_MS`
 * during a run.
 */
export class WorkerLog {
  private lastActivity = ''
  private wroteAtMs = 0
  /** The current messages of the room and its run that have already been written. */
  private writtenMessages = new Set<string>()

  constructor(
    private readonly workers: readonly HeadlessWorker[],
    private readonly stream: NodeJS.WriteStream = process.stderr,
  ) {}

  /** Call this about once a second. */
  update(): void {
    const messages = new Set(
      this.workers.flatMap(({ tab }) => [
        ...tab.room.getState().errors,
        tab.coordinator.getState().run?.message ?? '',
      ]),
    )
    for (const message of messages)
      if (message !== '' && !this.writtenMessages.has(message)) this.print(message)
    this.writtenMessages = messages
    const { activity, details } = this.describeState()
    const text = [activity, ...details].join(', ')
    const isLineDue =
      details.length > 0 && performance.now() - this.wroteAtMs >= PROGRESS_LINE_INTERVAL_MS
    if (this.stream.isTTY) {
      this.stream.cursorTo(0)
      this.stream.write(text.slice(0, this.stream.columns - 1))
      this.stream.clearLine(1)
    } else if (activity !== this.lastActivity || isLineDue) {
      this.stream.write(`${text}\n`)
      this.wroteAtMs = performance.now()
    }
    this.lastActivity = activity
  }

  /** Writes a sentence that is not overwritten. */
  print(message: string): void {
    if (this.stream.isTTY) {
      this.stream.cursorTo(0)
      this.stream.clearLine(1)
    }
    this.stream.write(`${message}\n`)
  }

  /**
   * Describes the workers' state. `activity` changes only when they begin something else; `details`
   * change all the time.
   */
  private describeState(): { activity: string; details: string[] } {
    const [{ tab }] = this.workers
    const { phase, tabs } = tab.room.getState()
    if (phase !== 'joined') return { activity: 'looking for the room', details: [] }
    const roomSizeText = `${tabs.length} in the room`
    const { run, participates } = tab.coordinator.getState()
    if (run?.phase === 'preparing') return { activity: 'preparing a run', details: [roomSizeText] }
    if (!participates || (run?.phase !== 'running' && run?.phase !== 'paused'))
      return { activity: 'waiting for a run', details: [roomSizeText] }
    const progress = this.workers.map((worker) => worker.progress)
    const step = Math.min(...progress.map(({ step }) => step))
    const loss = progress.reduce((sum, { loss }) => sum + loss, 0) / progress.length
    const megabytes = progress.reduce((sum, { sentBytes }) => sum + sentBytes, 0) / 1e6
    // In cross-device learning, the workers simulate clients. This counts those that have finished
    // training in the current round (`learned`), out of all that these workers simulate in it
    // (`of`).
    const roundProgress = countTrainedClients(
      step,
      this.workers.flatMap(({ clientProgress }) => clientProgress ?? []),
    )
    const details = [
      `${getProgressUnit(run.config)} ${step} of ${run.config.steps}`,
      ...(roundProgress ? [`${roundProgress.learned} of ${roundProgress.of} clients here`] : []),
      ...(Number.isFinite(loss) ? [`loss ${loss.toFixed(3)}`] : []),
      `${megabytes.toFixed(1)} MB uploaded`,
      roomSizeText,
    ]
    return { activity: run.phase === 'paused' ? 'paused' : 'training', details }
  }
}
