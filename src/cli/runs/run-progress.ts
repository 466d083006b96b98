/*
 * Shows the progress of a run on the terminal, from its metric events.
 */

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
  type ClientProgress,
  countTrainedClients,
  getProgressUnit,
  getTask,
  type MetricEvent,
  type RunConfig,
  scores,
} from '../../engine/index.ts'
import { getFieldFlag, toDraft } from '../../library/index.ts'
import { createProgressLine, formatDuration, type ProgressLine } from '../system/progress.ts'

const LOG_EVERY_MS = 30_000
/** A long step or evaluation sends no events, so the line is also drawn by the clock. */
const REDRAW_MS = 1_000

export class RunProgress {
  readonly paceMeter = new PaceMeter()
  private readonly progressLine: ProgressLine = createProgressLine('run', process.stderr, {
    maxSilenceMs: LOG_EVERY_MS,
  })
  private redrawTimer: NodeJS.Timeout | undefined
  /** The training time at the latest step, including that before the run was resumed. */
  private trainingSeconds = 0
  private lastStepAtMs = performance.now()
  private readonly stepByRank = new Map<number, number>()
  /** With client sampling, each worker's progress within a long round. */
  private readonly clientProgressByRank = new Map<number, ClientProgress>()
  private lossSuffix = ''
  private accuracySuffix = ''
  /**
   * The message about the last change of the set of workers (a `view` event). Every worker reports
   * the same change, which is shown only once.
   */
  private rosterMessage = ''

  private readonly detectWarnings: ReturnType<typeof watchForWarnings>

  constructor(private readonly config: RunConfig) {
    this.detectWarnings = watchForWarnings(config)
  }

  showPreparation(stage: string, fraction: number, detail?: string): void {
    this.progressLine.update(`preparing ${stage}`, fraction, detail)
  }

  print(message: string): void {
    this.progressLine.print(message)
  }

  handleEvent(event: MetricEvent): void {
    this.paceMeter.add(event)
    for (const warning of this.detectWarnings(event)) this.progressLine.print(`warning: ${warning}`)
    if (event.type === 'step') {
      this.stepByRank.set(event.rank, event.step)
      this.trainingSeconds = event.seconds
      this.lastStepAtMs = performance.now()
      // Workers that add noise to their gradients do not report their loss, which would reveal
      // something about their images.
      this.lossSuffix = Number.isFinite(event.loss) ? `, ${this.formatLoss(event.loss)}` : ''
    } else if (event.type === 'evaluation') {
      const { averagedAccuracy, averagedLoss } = event
      if (averagedAccuracy !== null && averagedLoss !== null) {
        const score = this.isScoredByLoss
          ? this.formatLoss(averagedLoss)
          : `${(100 * (event.averagedR2 ?? averagedAccuracy)).toFixed(1)} %`
        this.accuracySuffix = `, averaged model ${score} at ${getProgressUnit(this.config)} ${event.step}`
      }
    } else if (event.type === 'view' && event.message !== this.rosterMessage) {
      this.rosterMessage = event.message
      this.progressLine.print(event.message)
    }
    this.draw()
  }

  /** Shows how many of a worker's clients have trained in a long round. */
  showClientProgress(clients: ClientProgress): void {
    this.clientProgressByRank.set(clients.rank, clients)
    this.draw()
  }

  private draw(): void {
    this.redrawTimer ??= setInterval(() => this.draw(), REDRAW_MS).unref()
    const lowestReportedStep =
      this.stepByRank.size === 0 ? 1 : Math.min(...this.stepByRank.values())
    // Workers that have not reported yet count as one step behind, since a resumed run does not
    // begin at 0.
    const slowestStep =
      this.stepByRank.size < this.config.workers ? lowestReportedStep - 1 : lowestReportedStep
    const { steps, clientsPerRound } = this.config
    const waitedSeconds = (performance.now() - this.lastStepAtMs) / 1_000
    if (slowestStep === steps && waitedSeconds >= 1) return this.drawLastEvaluation(waitedSeconds)
    const roundProgress = countTrainedClients(slowestStep, this.clientProgressByRank.values())
    // `learned` counts the clients that have trained in this round.
    const clientsText = roundProgress
      ? `, ${roundProgress.learned} of ${clientsPerRound} clients`
      : ''
    const positionText = `${getProgressUnit(this.config)} ${slowestStep} of ${steps}${clientsText}`
    const remainingSeconds = estimateSecondsLeft(this.config, slowestStep, this.trainingSeconds)
    const timeText = remainingSeconds ? `, ${formatDuration(remainingSeconds)} left` : ''
    this.progressLine.update(
      'training',
      (slowestStep + (roundProgress?.includingUnfinished ?? 0) / clientsPerRound) / steps,
      `${positionText}${timeText}${this.lossSuffix}${this.accuracySuffix}`,
    )
  }

  private drawLastEvaluation(waitedSeconds: number): void {
    const progress = estimateLastEvaluation(this.config, this.trainingSeconds, waitedSeconds)
    const timeText = progress.secondsLeft
      ? `${formatDuration(progress.secondsLeft)} left`
      : undefined
    this.progressLine.update('testing the trained models', progress.fraction, timeText)
  }

  private get isScoredByLoss(): boolean {
    return scores[getTask(this.config)].field === 'loss'
  }

  private formatLoss(loss: number): string {
    return this.isScoredByLoss
      ? `${bitsPerCharacter(loss).toFixed(3)} bits per character`
      : `loss ${loss.toFixed(3)}`
  }

  finish(message: string): void {
    clearInterval(this.redrawTimer)
    this.progressLine.finish(message)
  }
}

/**
 * Returns a line that names the run's bottleneck, and the flags that would help most. It is empty
 * before the first step.
 */
export async function formatBottleneckLine(run: RunPace): Promise<string> {
  const bottleneck = await findBottleneck(run)
  if (!bottleneck) return ''
  const currentDraft = toDraft(run.config)
  const advisedChanges = bottleneck.advice
    ? Object.entries(toDraft(bottleneck.advice.config)).filter(
        ([path, value]) => value !== currentDraft[path],
      )
    : []
  const flags = advisedChanges
    .map(([path, value]) => `${getFieldFlag({ path })} ${value}`)
    .join(' ')
  return `${describeBottleneck(bottleneck, (rank) => `worker ${rank}`)}${flags && ` (${flags})`}\n`
}
