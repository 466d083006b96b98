import {
  describeBottleneck,
  estimateLastEvaluation,
  estimateSecondsLeft,
  findBottleneck,
  PaceMeter,
  type RunPace,
  watchForWarnings,
} from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  countTrainedClients,
  getProgressUnit,
  type LearningClients,
  type MetricEvent,
  type RunConfig,
  scores,
  taskOf,
} from '../../engine/index.ts'
import { getFieldFlag, toDraft } from '../../library/index.ts'
import { formatDuration, type ProgressLine, progressLine } from '../system/progress.ts'

const LOG_EVERY_MS = 30_000
/** A long step or evaluation sends no events, so the line is also drawn by the clock. */
const REDRAW_MS = 1_000

/** Shows the progress of a run on the terminal, from its metric events. */
export class RunProgress {
  readonly paces = new PaceMeter()
  private readonly line: ProgressLine = progressLine('run', process.stderr, {
    maxSilenceMs: LOG_EVERY_MS,
  })
  private redrawing: NodeJS.Timeout | undefined
  /** training time at the latest step, including that before a resumption */
  private seconds = 0
  private lastStepAtMs = performance.now()
  private readonly steps = new Map<number, number>()
  /** the clients that each worker plays in a long round */
  private readonly clients = new Map<number, LearningClients>()
  private loss = ''
  private accuracy = ''
  /** Every worker reports the same change. */
  private rosterMessage = ''

  private readonly warningsAt: ReturnType<typeof watchForWarnings>

  constructor(private readonly config: RunConfig) {
    this.warningsAt = watchForWarnings(config)
  }

  prepare(stage: string, fraction: number, detail?: string): void {
    this.line.update(`preparing ${stage}`, fraction, detail)
  }

  tell(message: string): void {
    this.line.tell(message)
  }

  event(event: MetricEvent): void {
    this.paces.add(event)
    for (const warning of this.warningsAt(event)) this.line.tell(`warning: ${warning}`)
    if (event.type === 'step') {
      this.steps.set(event.rank, event.step)
      this.seconds = event.seconds
      this.lastStepAtMs = performance.now()
      // Workers that add noise to their gradients do not report their loss, which would reveal
      // something about their images.
      this.loss = Number.isFinite(event.loss) ? `, ${this.lossText(event.loss)}` : ''
    } else if (event.type === 'evaluation') {
      const { averagedAccuracy, averagedLoss } = event
      if (averagedAccuracy !== null && averagedLoss !== null)
        this.accuracy = `, averaged model ${this.isScoredByLoss ? this.lossText(averagedLoss) : `${(100 * (event.averagedR2 ?? averagedAccuracy)).toFixed(1)} %`} at ${getProgressUnit(this.config)} ${event.step}`
    } else if (event.type === 'view' && event.message !== this.rosterMessage) {
      this.rosterMessage = event.message
      this.line.tell(event.message)
    }
    this.draw()
  }

  /** Shows how far a long round has come. */
  learning(clients: LearningClients): void {
    this.clients.set(clients.rank, clients)
    this.draw()
  }

  private draw(): void {
    this.redrawing ??= setInterval(() => this.draw(), REDRAW_MS).unref()
    const reported = this.steps.size === 0 ? 1 : Math.min(...this.steps.values())
    // A resumed run does not begin at 0.
    const slowest = this.steps.size < this.config.workers ? reported - 1 : reported
    const { steps, clientsPerRound } = this.config
    const waitedSeconds = (performance.now() - this.lastStepAtMs) / 1_000
    if (slowest === steps && waitedSeconds >= 1) return this.drawLastEvaluation(waitedSeconds)
    const round = countTrainedClients(slowest, this.clients.values())
    const clients = round ? `, ${round.learned} of ${clientsPerRound} clients` : ''
    const place = `${getProgressUnit(this.config)} ${slowest} of ${steps}${clients}`
    const left = estimateSecondsLeft(this.config, slowest, this.seconds)
    const time = left ? `, ${formatDuration(left)} left` : ''
    this.line.update(
      'training',
      (slowest + (round?.withParts ?? 0) / clientsPerRound) / steps,
      `${place}${time}${this.loss}${this.accuracy}`,
    )
  }

  private drawLastEvaluation(waitedSeconds: number): void {
    const progress = estimateLastEvaluation(this.config, this.seconds, waitedSeconds)
    const time = progress.secondsLeft ? `${formatDuration(progress.secondsLeft)} left` : undefined
    this.line.update('testing the trained models', progress.fraction, time)
  }

  private get isScoredByLoss(): boolean {
    return scores[taskOf(this.config)].field === 'loss'
  }

  private lossText(loss: number): string {
    return this.isScoredByLoss
      ? `${bitsPerCharacter(loss).toFixed(3)} bits per character`
      : `loss ${loss.toFixed(3)}`
  }

  done(message: string): void {
    clearInterval(this.redrawing)
    this.line.done(message)
  }
}

/** Says what limits a run, and which flags would help most. Empty before the first step. */
export async function limitLine(run: RunPace): Promise<string> {
  const limit = await findBottleneck(run)
  if (!limit) return ''
  const before = toDraft(run.config)
  const changed = limit.advice
    ? Object.entries(toDraft(limit.advice.config)).filter(([path, value]) => value !== before[path])
    : []
  const flags = changed.map(([path, value]) => `${getFieldFlag({ path })} ${value}`).join(' ')
  return `${describeBottleneck(limit, (rank) => `worker ${rank}`)}${flags && ` (${flags})`}\n`
}
