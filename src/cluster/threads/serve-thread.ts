/*
 * The code that runs inside an additional thread. It exposes functions with Comlink, which
 * thread-link.ts calls. A thread has one of these jobs: some of a simulation's workers, parts of
 * one worker's batches, a measurement of speed, or the work of a data source. Each thread has a
 * backend of its own.
 */

import { expose, type Remote } from 'comlink'
import {
  type BackendChoice,
  type BackendName,
  BackendSelector,
  chooseBackend,
  getWorkload,
  type Insight,
  LabError,
  logIgnored,
  type MetricEvent,
  measureSustainedStepMs,
  openHelper,
  type RunConfig,
  type SelectorOptions,
  type ThreadPort,
} from '../../engine/index.ts'
import { createSimulation } from '../simulation/simulation.ts'
import type {
  LocalSimulation,
  SimulatedWorkerState,
  SimulationOptions,
} from '../simulation/types.ts'
import type { DataAccess } from '../worker/data-loader.ts'

/** Events are collected for this long, because their receiver shares the CPU with the workers. */
const EVENT_BATCH_MS = 100

/** The workers that a thread is to prepare. */
export interface ThreadAssignment
  extends Pick<
    SimulationOptions,
    'run' | 'config' | 'links' | 'userExamples' | 'evaluatesAtStart'
  > {
  choice: BackendChoice
  /**
   * Whether the workers continue from saved states, which the thread gets from `readSavedWorker`.
   */
  isRestored: boolean
  /** By rank: the port to the thread that has this worker, or null for this thread's own. */
  ports: (MessagePort | null)[]
}

/** What a thread reports on its own, in order. */
export interface ThreadListener
  extends Required<
    Pick<SimulationOptions, 'onInsight' | 'onPaused' | 'onProgress' | 'askForRoster'>
  > {
  onEvents(events: MetricEvent[]): void
  readSavedWorker(rank: number): Promise<SimulatedWorkerState>
}

/** A LabError on its way between threads. */
export type ThreadFailure = Pick<LabError, 'kind' | 'message' | 'stack'>

export type ThreadFunctions = ReturnType<typeof createThreadFunctions>

export function serveThread(
  port: ThreadPort,
  dataAccess: DataAccess,
  selectorOptions?: SelectorOptions,
): void {
  const functions = Object.assign(
    createThreadFunctions(dataAccess, selectorOptions),
    ...(dataAccess.sources ?? []).map(({ threadFunctions }) => threadFunctions),
  )
  const entries = Object.keys(functions).map((name) => [name, preserveErrorKind(functions[name])])
  expose(Object.fromEntries(entries), port)
}

/** Wraps a function to throw a LabError as a plain object, because Comlink would drop its `kind`. */
function preserveErrorKind(call: (...args: unknown[]) => unknown) {
  return async (...args: unknown[]) => {
    try {
      return await call(...args)
    } catch (error) {
      if (!(error instanceof LabError)) throw error
      const { kind, message, stack } = error
      throw { kind, message, stack } satisfies ThreadFailure
    }
  }
}

function createThreadFunctions(dataAccess: DataAccess, selectorOptions?: SelectorOptions) {
  let helper: Awaited<ReturnType<typeof openHelper>>
  let simulation: LocalSimulation
  let reporter: ReturnType<typeof createReporter>
  let savedStates: ReturnType<LocalSimulation['save']>
  return {
    /** Makes this a helper thread, which computes parts of another thread's batches. */
    async becomeHelper(backend: BackendName) {
      helper = await openHelper(backend)
    },
    computeParts: ((job) => helper.computeParts(job)) as typeof helper.computeParts,
    computeLayer: ((job) => helper.computeLayer(job)) as typeof helper.computeLayer,

    /** Measures the sustained time of a training step, in milliseconds. */
    async measureStepMs(config: RunConfig, cpuBackend: BackendName) {
      const workload = getWorkload(config)
      return measureSustainedStepMs(
        await new BackendSelector(selectorOptions).open(cpuBackend, workload),
        workload,
      )
    },

    async prepare(
      { choice, isRestored, ...assignment }: ThreadAssignment,
      listener: ThreadListener,
    ) {
      const { config, links, ports } = assignment
      reporter = createReporter(listener as unknown as Remote<ThreadListener>)
      // Reuses the backend that the caller has chosen, because asking a browser for its adapter
      // again takes time.
      const backends = new BackendSelector({
        ...selectorOptions,
        chooseBackend: async (requestedName) =>
          requestedName === choice.name ? choice : chooseBackend(requestedName),
      })
      simulation = await createSimulation({
        dataAccess,
        ...assignment,
        ...reporter.handlers,
        backend: await backends.open(choice.name, getWorkload(config, links ? 1 : config.workers)),
        saved: isRestored ? (rank: number) => listener.readSavedWorker(rank) : undefined,
        askForRoster: ports.some(Boolean) ? reporter.handlers.askForRoster : undefined,
      })
      await reporter.flush()
      return simulation.facts
    },

    /** `finished` is false if the run was stopped before its end. */
    async run() {
      const finished = await simulation.run().finally(reporter.flush)
      return { finished, simulatedTime: simulation.simulatedTime() }
    },

    /**
     * Returns the state of one worker for each call; 'first' begins a new save. Null if there are
     * no more workers, or the run is over.
     */
    async save(position: 'first' | 'next') {
      if (position === 'first') savedStates = simulation.save()
      const next = await savedStates.next().catch(logIgnored('storage', 'saving a worker', null))
      await reporter.flush()
      return next?.value ?? null
    },

    runUntil: (step: number | null) => simulation.runUntil(step),
    renewRoster: (message: string) => simulation.renewRoster(message),
    stop: () => simulation?.stop(),
  }
}

/**
 * Returns the handlers that forward a simulation's reports to the listener. The listener has a
 * message channel of its own, so an exposed function must await `flush` before it returns, or its
 * result could overtake the last reports.
 */
function createReporter(listener: Remote<ThreadListener>) {
  let batch: MetricEvent[] = []
  let sentAtMs = performance.now()
  const sendBatch = () => {
    const events = batch
    batch = []
    sentAtMs = performance.now()
    return listener.onEvents(events)
  }
  const handlers = {
    onEvent(event: MetricEvent) {
      batch.push(event)
      if (performance.now() - sentAtMs >= EVENT_BATCH_MS) void sendBatch()
    },
    onPaused(step: number) {
      void sendBatch()
      void listener.onPaused(step)
    },
    onInsight: (insight: Insight) => void listener.onInsight(insight),
    onProgress: (stage: string, fraction: number) => void listener.onProgress(stage, fraction),
    askForRoster: (message: string) => void listener.askForRoster(message),
  }
  return { handlers, flush: sendBatch }
}
