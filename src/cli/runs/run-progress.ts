import { findLimit, limitText, PaceMeter, type RunPace, watchForWarnings } from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  countedIn,
  type LearningClients,
  learnedIn,
  type MetricEvent,
  type RunConfig,
  scores,
  taskOf,
} from '../../engine/index.ts'
import { draftOf, flagOf } from '../../library/index.ts'
import { type ProgressLine, progressLine } from '../system/progress.ts'

/** Shows the progress of a run on the terminal, from its metric events. */
export class RunProgress {
  readonly paces = new PaceMeter()
  private readonly line: ProgressLine = progressLine('run')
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
      // Workers that add noise to their gradients do not report their loss, which would reveal something about their images.
      this.loss = Number.isFinite(event.loss) ? `, ${this.lossText(event.loss)}` : ''
    } else if (event.type === 'evaluation') {
      const { averagedAccuracy, averagedLoss } = event
      if (averagedAccuracy !== null && averagedLoss !== null)
        this.accuracy = `, averaged model ${this.isScoredByLoss ? this.lossText(averagedLoss) : `${(100 * (event.averagedR2 ?? averagedAccuracy)).toFixed(1)} %`} at ${countedIn(this.config)} ${event.step}`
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
    const reported = this.steps.size === 0 ? 1 : Math.min(...this.steps.values())
    // A resumed run does not begin at 0.
    const slowest = this.steps.size < this.config.workers ? reported - 1 : reported
    const { steps, clientsPerRound } = this.config
    const round = learnedIn(slowest, this.clients.values())
    const clients = round ? `, ${round.learned} of ${clientsPerRound} clients` : ''
    const place = `${countedIn(this.config)} ${slowest} of ${steps}${clients}`
    this.line.update('training', (slowest + (round?.withParts ?? 0) / clientsPerRound) / steps, `${place}${this.loss}${this.accuracy}`)
  }

  private get isScoredByLoss(): boolean {
    return scores[taskOf(this.config)].field === 'loss'
  }

  private lossText(loss: number): string {
    return this.isScoredByLoss ? `${bitsPerCharacter(loss).toFixed(3)} bits per character` : `loss ${loss.toFixed(3)}`
  }

  done(message: string): void {
    this.line.done(message)
  }
}

/** Says what limits a run, and which flags would help most. Empty before the first step. */
export async function limitLine(run: RunPace): Promise<string> {
  const limit = await findLimit(run)
  if (!limit) return ''
  const before = draftOf(run.config)
  const changed = limit.advice ? Object.entries(draftOf(limit.advice.config)).filter(([path, value]) => value !== before[path]) : []
  const flags = changed.map(([path, value]) => `${flagOf({ path })} ${value}`).join(' ')
  return `${limitText(limit, (rank) => `worker ${rank}`)}${flags && ` (${flags})`}\n`
}
