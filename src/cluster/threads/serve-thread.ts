/*
 * The far side of a further thread. It computes only one of these: some of a simulation's workers,
 * parts of a worker's batches, a measurement, or what a data source asks for. Each thread has a
 * backend of its own.
 */

import { expose, type Remote } from 'comlink'
import {
  type BackendChoice,
  type BackendName,
  BackendSelector,
  chooseBackend,
  type Insight,
  LabError,
  logIgnored,
  type MetricEvent,
  openHelper,
  type RunConfig,
  type SelectorOptions,
  sustainedStepMs,
  type ThreadPort,
  workloadOf,
} from '../../engine/index.ts'
import { createSimulation } from '../simulation/simulation.ts'
import type {
  LocalSimulation,
  SimulatedWorkerState,
  SimulationOptions,
} from '../simulation/types.ts'
import type { DataAccess } from '../worker/data-loader.ts'

/** Events are collected for this long, because their receiver shares the CPU with the workers. */
const BATCH_MS = 100

/** The workers that a thread is to prepare. */
export interface ThreadOrder
  extends Pick<SimulationOptions, 'run' | 'config' | 'links' | 'brought' | 'evaluatesAtStart'> {
  choice: BackendChoice
  /** Whether the thread asks for the state of each of its workers. */
  restored: boolean
  ports: (MessagePort | null)[]
}

/** What a thread reports on its own, in order. */
export interface ThreadListener
  extends Required<
    Pick<SimulationOptions, 'onInsight' | 'onPaused' | 'onProgress' | 'askForRoster'>
  > {
  onEvents(events: MetricEvent[]): void
  savedWorker(rank: number): Promise<SimulatedWorkerState>
}

/** A LabError on its way between threads. */
export type ThreadFailure = Pick<LabError, 'kind' | 'message' | 'stack'>

export type ThreadFunctions = ReturnType<typeof functionsOf>

export function serveThread(
  port: ThreadPort,
  dataAccess: DataAccess,
  selecting?: SelectorOptions,
): void {
  const all = Object.assign(
    functionsOf(dataAccess, selecting),
    ...(dataAccess.sources ?? []).map(({ inThreads }) => inThreads),
  )
  const keepingKind =
    (call: (...args: unknown[]) => unknown) =>
    async (...args: unknown[]) => {
      try {
        return await call(...args)
      } catch (error) {
        throw error instanceof LabError
          ? ({
              kind: error.kind,
              message: error.message,
              stack: error.stack,
            } satisfies ThreadFailure)
          : error
      }
    }
  expose(Object.fromEntries(Object.keys(all).map((name) => [name, keepingKind(all[name])])), port)
}

function functionsOf(dataAccess: DataAccess, selecting?: SelectorOptions) {
  let helper: Awaited<ReturnType<typeof openHelper>>
  let simulation: LocalSimulation
  let reports: ReturnType<typeof reportsTo>
  let saving: ReturnType<LocalSimulation['save']>
  return {
    async help(backend: BackendName) {
      helper = await openHelper(backend)
    },
    computeParts: ((job) => helper.computeParts(job)) as typeof helper.computeParts,
    computeLayer: ((job) => helper.computeLayer(job)) as typeof helper.computeLayer,

    async timeStep(config: RunConfig, cpu: BackendName) {
      const workload = workloadOf(config)
      return sustainedStepMs(await new BackendSelector(selecting).open(cpu, workload), workload)
    },

    async prepare({ choice, restored, ...order }: ThreadOrder, listener: ThreadListener) {
      const { config, links, ports } = order
      reports = reportsTo(listener as unknown as Remote<ThreadListener>)
      // The choice has been made, and asking a browser for its adapter again takes time.
      const backends = new BackendSelector({
        ...selecting,
        chooseBackend: async (wish) => (wish === choice.name ? choice : chooseBackend(wish)),
      })
      simulation = await createSimulation({
        dataAccess,
        ...order,
        ...reports.handlers,
        backend: await backends.open(choice.name, workloadOf(config, links ? 1 : config.workers)),
        saved: restored ? (rank: number) => listener.savedWorker(rank) : undefined,
        askForRoster: ports.some(Boolean) ? reports.handlers.askForRoster : undefined,
      })
      await reports.delivered()
      return simulation.facts
    },

    /** `finished` is false if the run was stopped before its end. */
    async run() {
      const finished = await simulation.run().finally(reports.delivered)
      return { finished, simulatedTime: simulation.simulatedTime() }
    },

    /**
     * Like `save` of a simulation, but for one worker at a time. Null if there are no more, or the
     * run is over.
     */
    async save(which: 'first' | 'next') {
      if (which === 'first') saving = simulation.save()
      const next = await saving.next().catch(logIgnored('storage', 'saving a worker', null))
      await reports.delivered()
      return next?.value ?? null
    },

    runUntil: (step: number | null) => simulation.runUntil(step),
    renewRoster: (message: string) => simulation.renewRoster(message),
    stop: () => simulation?.stop(),
  }
}

/**
 * A listener has a channel of its own. So whoever answers a call first waits for `delivered`, or
 * the answer could overtake the last reports.
 */
function reportsTo(listener: Remote<ThreadListener>) {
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
      if (performance.now() - sentAtMs >= BATCH_MS) void sendBatch()
    },
    onPaused(step: number) {
      void sendBatch()
      void listener.onPaused(step)
    },
    onInsight: (insight: Insight) => void listener.onInsight(insight),
    onProgress: (stage: string, fraction: number) => void listener.onProgress(stage, fraction),
    askForRoster: (message: string) => void listener.askForRoster(message),
  }
  return { handlers, delivered: sendBatch }
}
