/*
 * The far side of a simulation that uses several CPU cores. In each thread, this computes what the other end of the port asks for: some of the
 * workers, or parts of a worker's batches. Each thread has a backend of its own.
 */

import {
  BackendSelector,
  chooseBackend,
  helpWithBatches,
  LabError,
  type MetricEvent,
  type OpenDataset,
  type SelectorOptions,
  type ThreadPort,
  workloadOf,
} from '../../engine/index.ts'
import { embedHere, type LoadBackbone } from '../backbone/embeddings.ts'
import { createSimulation, type LocalSimulation, type SimulatedWorkerState } from '../simulation/simulation.ts'
import { answerPictures } from './embed-in-threads.ts'
import type { ThreadCommand, ThreadEvent } from './protocol.ts'

/** Events are collected for this long, because their receiver shares the CPU with the workers. */
const BATCH_MS = 100

type PrepareCommand = Extract<ThreadCommand, { type: 'prepare' }>

export function serveThread(port: ThreadPort, openDataset: OpenDataset, loadBackbone?: LoadBackbone, selecting?: SelectorOptions): void {
  const server = new ThreadServer(port, openDataset, loadBackbone, selecting)
  port.onmessage = ({ data }: MessageEvent<ThreadCommand>) => server.take(data)
}

class ThreadServer {
  private simulation: LocalSimulation | null = null
  private saving: ReturnType<LocalSimulation['save']> | null = null
  /** Passes on the state of the worker that was asked for last. */
  private onRestored = (_: SimulatedWorkerState) => {}
  private batch: MetricEvent[] = []
  private postedAtMs = performance.now()

  constructor(
    private readonly port: ThreadPort,
    private readonly openDataset: OpenDataset,
    private readonly loadBackbone?: LoadBackbone,
    private readonly selecting?: SelectorOptions,
  ) {}

  /** Reports what fails in the run. A command that makes no sense is a fault of the lab, which ends the thread. */
  take(command: ThreadCommand): void {
    const done = this.carryOut(command)
    done?.catch((error: unknown) => {
      const { message, stack } = error instanceof Error ? error : new Error(String(error))
      this.post({ type: 'failed', kind: error instanceof LabError ? error.kind : null, message, stack })
    })
  }

  private carryOut(command: ThreadCommand): void | Promise<void> {
    switch (command.type) {
      case 'prepare':
        return this.prepare(command)
      case 'run':
        return this.run()
      case 'runUntil':
        return this.post({ type: 'limited', step: this.prepared.runUntil(command.step) })
      case 'save':
        return this.save(command.which)
      case 'restore':
        return this.onRestored(command.worker)
      case 'help':
        return helpWithBatches(this.port, command.backend)
      case 'look':
        return answerPictures(this.port, command.packed)
      case 'renewRoster':
        return this.prepared.renewRoster(command.message)
      case 'stop':
        return this.simulation?.stop()
      default:
        return command satisfies never
    }
  }

  private async prepare({ choice, restored, ...options }: PrepareCommand): Promise<void> {
    const { config, links } = options
    // The choice has been made, and asking a browser for its adapter again takes time.
    const backends = new BackendSelector({
      ...this.selecting,
      chooseBackend: async (wish) => (wish === choice.name ? choice : chooseBackend(wish)),
    })
    this.simulation = await createSimulation({
      ...options,
      saved: restored ? (rank) => this.askForWorker(rank) : undefined,
      backend: await backends.open(choice.name, workloadOf(config, links ? 1 : config.workers)),
      openDataset: this.openDataset,
      loadBackbone: this.loadBackbone,
      openEmbedders: this.loadBackbone && embedHere(this.loadBackbone),
      onEvent: (event) => {
        this.batch.push(event)
        if (performance.now() - this.postedAtMs >= BATCH_MS) this.postBatch()
      },
      askForRoster: options.ports.some(Boolean) ? (message) => this.post({ type: 'renewRoster', message }) : undefined,
      onInsight: (insight) => this.post({ type: 'insight', insight }),
      onPaused: (step) => {
        this.postBatch()
        this.post({ type: 'paused', step })
      },
      onProgress: (stage, fraction) => this.post({ type: 'progress', stage, fraction }),
    })
    this.post({ type: 'ready', facts: this.simulation.facts })
  }

  private async run(): Promise<void> {
    const finished = await this.prepared.run()
    this.postBatch()
    this.post({ type: 'ended', finished, simulatedTime: this.prepared.simulatedTime() })
  }

  private async save(which: 'first' | 'next'): Promise<void> {
    if (which === 'first') this.saving = this.prepared.save()
    const next = await this.saving?.next().catch(() => null)
    this.postBatch()
    this.post({ type: 'saved', worker: next?.value ?? null })
  }

  private get prepared(): LocalSimulation {
    if (!this.simulation) throw new Error('this thread was told to train before it was ready')
    return this.simulation
  }

  private askForWorker(rank: number): Promise<SimulatedWorkerState> {
    return new Promise((resolve) => {
      this.onRestored = resolve
      this.post({ type: 'wanted', rank })
    })
  }

  private postBatch(): void {
    this.post({ type: 'metrics', events: this.batch })
    this.batch = []
    this.postedAtMs = performance.now()
  }

  private post(event: ThreadEvent): void {
    this.port.postMessage(event)
  }
}
