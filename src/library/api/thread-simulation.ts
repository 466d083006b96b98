/*
 * Steers the training thread through one simulation of the library. The workers pause at evaluations
 * if the program's hook or a checkpoint needs their states.
 */

import {
  isBriefRun,
  RunningSummary,
  type RunSummary,
  type SimulatedWorkerState,
  type WorkerCommand,
  type WorkerEvent,
} from '../../cluster/index.ts'
import { countFinishingWorkers, type MetricEvent } from '../../engine/index.ts'
import { EvaluationReporter } from '../evaluations.ts'
import type { FolderRecorder } from '../folder-recorder.ts'
import { raceWithAbort } from '../run.ts'
import type { EvaluationOptions, EvaluationRow, RunEvent } from '../tabswarm.d.ts'
import type { Environment, StartedWorker } from './environment.ts'

const MIN_CHECKPOINT_INTERVAL_MS = 5_000

/** What the thread answers to a command. */
type Answer = Extract<WorkerEvent, { type: 'ready' | 'paused' | 'saved' }> | { type: 'finished' }

export class ThreadSimulation {
  readonly summary: RunningSummary
  readonly rows: EvaluationRow[]
  /** of the averaged model at the last evaluation */
  weights: Float32Array = new Float32Array()
  private readonly evaluations: EvaluationReporter
  private recorder?: FolderRecorder
  private thread?: StartedWorker
  private finishedCount = 0
  private isFinished = false
  private onAnswer = (_: Answer) => {}
  private readonly failure = new AbortController()

  constructor(
    private readonly environment: Environment,
    private readonly command: Extract<WorkerCommand, { type: 'simulate' }>,
    options: EvaluationOptions,
    private readonly emit: (event: RunEvent) => void,
  ) {
    const { run, config } = command
    this.summary = new RunningSummary({ run, simulated: true, config, backends: [] })
    this.evaluations = new EvaluationReporter(config, options, (event) => this.report(event))
    this.rows = this.evaluations.rows
  }

  /** With a recorder, the signal stops the run after a checkpoint. Otherwise it rejects at once. */
  async run(signal: AbortSignal, recorder?: FolderRecorder): Promise<{ summary: RunSummary }> {
    const { config, datasetsUrl } = this.command
    this.recorder = recorder
    const thread = this.environment.startWorker(
      (event) => this.receive(event),
      (message) => this.failure.abort(new Error(message)),
      datasetsUrl,
    )
    this.thread = thread
    let isFinished = false
    try {
      thread.post({ type: 'cores', maxCount: isBriefRun(config) ? 1 : this.environment.cores })
      const ready = await raceWithAbort(this.ask('ready', this.command), signal)
      this.summary.facts.backends = new Array(config.workers).fill(ready?.backend)
      recorder?.onBegin(this.summary)
      isFinished = await (recorder ? this.train(signal) : raceWithAbort(this.train(signal), signal))
      this.evaluations.end()
      return { summary: this.summary.build(isFinished ? 'finished' : 'stopped') }
    } finally {
      thread.close(isFinished)
    }
  }

  /** Returns whether the run has finished. */
  private async train(signal: AbortSignal): Promise<boolean> {
    const { evaluations, recorder } = this
    const needsStates = evaluations.hasHook || recorder !== undefined
    const runOn = (): WorkerCommand => ({
      type: 'runUntil',
      step: needsStates ? evaluations.nextPause : null,
    })
    let checkpointAtMs = performance.now()
    for (let commands: WorkerCommand[] = [runOn(), { type: 'go' }]; ; commands = [runOn()]) {
      const pause = this.ask('paused', ...commands)
      await raceWithAbort(pause, signal).catch((error) => {
        if (!recorder || !signal.aborted) throw error
      })
      const { isFinished } = this
      if (!needsStates) return isFinished
      const isStopped = signal.aborted && !isFinished
      if (isStopped) this.thread?.post({ type: 'runUntil', step: 0 })
      const states = (await this.ask('saved', { type: 'save' }))?.workers ?? []
      if (isStopped) evaluations.end()
      // A worker that the settings have removed is saved too, but has stayed behind.
      else await evaluations.inspect(states.filter(({ steps }) => steps === states[0].steps))
      const isDue = performance.now() - checkpointAtMs > MIN_CHECKPOINT_INTERVAL_MS
      if (states.length > 0 && (isFinished || isStopped || isDue)) {
        await recorder?.onSave(yieldEach(states))
        checkpointAtMs = performance.now()
      }
      if (isFinished || isStopped) return isFinished
    }
  }

  /** Resolves with the answer, or with null if the run ends instead of pausing. */
  private ask<Type extends Answer['type']>(type: Type, ...commands: WorkerCommand[]) {
    const answer = new Promise<Extract<Answer, { type: Type }> | null>((resolve) => {
      this.onAnswer = (event) => {
        if (event.type === type) resolve(event as Extract<Answer, { type: Type }>)
        else if (type === 'paused' && event.type === 'finished') resolve(null)
      }
    })
    for (const command of commands) this.thread?.post(command)
    return raceWithAbort(answer, this.failure.signal)
  }

  private receive(event: WorkerEvent): void {
    // The thread may still report on the run that it had before.
    if (!('run' in event) || event.run !== this.command.run) return
    switch (event.type) {
      case 'progress':
        return this.emit({ type: 'preparing', stage: event.stage, fraction: event.fraction })
      case 'failed':
        return this.failure.abort(new Error(event.message))
      case 'insight':
        if (event.insight.type === 'models' && event.insight.rank === 0)
          this.weights = event.insight.averaged
        return this.recorder?.onInsight(event.insight)
      case 'metrics':
        return this.receiveMetrics(event.events)
      case 'ready':
      case 'paused':
      case 'saved':
        return this.onAnswer(event)
    }
  }

  private receiveMetrics(events: MetricEvent[]): void {
    try {
      for (const event of events) this.evaluations.add(event)
    } catch (error) {
      // The program's `onRow` has thrown.
      this.failure.abort(error)
    }
    for (const event of events)
      if (event.type === 'finished')
        this.isFinished =
          ++this.finishedCount >= countFinishingWorkers(this.command.config, event.steps)
    if (this.isFinished) this.onAnswer({ type: 'finished' })
  }

  private report(event: MetricEvent): void {
    this.summary.add(event)
    this.recorder?.onEvent(event)
    this.emit(event)
  }
}

async function* yieldEach(states: SimulatedWorkerState[]) {
  yield* states
}
