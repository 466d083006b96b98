import { countTrainedClients, getProgressUnit } from '../../engine/index.ts'
import type { HeadlessWorker } from '../../library/index.ts'

/** How often the progress of a run is logged without a terminal. */
const LINE_EVERY_MS = 60_000

/**
 * Shows what the workers of this process are doing. On a terminal, this is one line that is
 * redrawn. Elsewhere, a new line appears when they begin something else, and every `LINE_EVERY_MS`
 * during a run.
 */
export class WorkerLog {
  private doing = ''
  private wroteAtMs = 0
  /** current messages of the room and its run that have already been written */
  private written = new Set<string>()

  constructor(
    private readonly workers: readonly HeadlessWorker[],
    private readonly stream: NodeJS.WriteStream = process.stderr,
  ) {}

  /** Call this about once a second. */
  update(): void {
    const now = new Set(
      this.workers.flatMap(({ tab }) => [
        ...tab.room.getState().errors,
        tab.coordinator.getState().run?.message ?? '',
      ]),
    )
    for (const sentence of now)
      if (sentence !== '' && !this.written.has(sentence)) this.say(sentence)
    this.written = now
    const { doing, details } = this.activity()
    const text = [doing, ...details].join(', ')
    if (this.stream.isTTY) {
      this.stream.cursorTo(0)
      this.stream.write(text.slice(0, this.stream.columns - 1))
      this.stream.clearLine(1)
    } else if (
      doing !== this.doing ||
      (details.length > 0 && performance.now() - this.wroteAtMs >= LINE_EVERY_MS)
    ) {
      this.stream.write(`${text}\n`)
      this.wroteAtMs = performance.now()
    }
    this.doing = doing
  }

  /** Writes a sentence that is not overwritten. */
  say(sentence: string): void {
    if (this.stream.isTTY) {
      this.stream.cursorTo(0)
      this.stream.clearLine(1)
    }
    this.stream.write(`${sentence}\n`)
  }

  /** `doing` only changes when the workers begin something else; `details` change all the time. */
  private activity(): { doing: string; details: string[] } {
    const [{ tab }] = this.workers
    const { phase, tabs } = tab.room.getState()
    if (phase !== 'joined') return { doing: 'looking for the room', details: [] }
    const here = `${tabs.length} in the room`
    const { run, participates } = tab.coordinator.getState()
    if (run?.phase === 'preparing') return { doing: 'preparing a run', details: [here] }
    if (!participates || (run?.phase !== 'running' && run?.phase !== 'paused'))
      return { doing: 'waiting for a run', details: [here] }
    const progress = this.workers.map((worker) => worker.progress)
    const step = Math.min(...progress.map(({ step }) => step))
    const loss = progress.reduce((sum, { loss }) => sum + loss, 0) / progress.length
    const megabytes = progress.reduce((sum, { sentBytes }) => sum + sentBytes, 0) / 1e6
    const round = countTrainedClients(
      step,
      this.workers.flatMap(({ clients }) => clients ?? []),
    )
    const details = [
      `${getProgressUnit(run.config)} ${step} of ${run.config.steps}`,
      ...(round ? [`${round.learned} of ${round.of} clients here`] : []),
      ...(Number.isFinite(loss) ? [`loss ${loss.toFixed(3)}`] : []),
      `${megabytes.toFixed(1)} MB sent`,
      here,
    ]
    return { doing: run.phase === 'paused' ? 'paused' : 'training', details }
  }
}
