import type { BackendChoice, Examples, Insight, LabError, MetricEvent, RunConfig } from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/simulation.ts'
import type { SimulatedTime } from '../simulation/whole-run.ts'
import type { TrainingFacts } from '../worker/run-worker.ts'

/** Commands to a thread. It computes only one of these: some of a simulation's workers, parts of a worker's batches, or the rows of pictures. */
export type ThreadCommand =
  | {
      type: 'prepare'
      run: string
      config: RunConfig
      choice: BackendChoice
      links?: LinkModel
      /** The thread asks for the state of each of its workers with `wanted`, and receives it with `restore`. */
      restored: boolean
      /** As in SimulationOptions. */
      userExamples?: (Examples | null)[]
      ports: (MessagePort | null)[]
    }
  | { type: 'run' }
  /** From now on, `helpWithBatches` uses the port, with this backend. */
  | { type: 'help'; backend: BackendChoice['name'] }
  /** From now on, `answerPictures` uses the port, with this backbone. */
  | { type: 'look'; packed: Uint8Array }
  /** As in Simulation. The answer is `limited`, at once. */
  | { type: 'runUntil'; step: number | null }
  | { type: 'restore'; worker: SimulatedWorkerState }
  /** Like `save` of a simulation, but for one worker at a time: the first one or the next. The answer is `saved`. */
  | { type: 'save'; which: 'first' | 'next' }
  | { type: 'renewRoster'; message: string }
  | { type: 'stop' }

/** Events from a thread. */
export type ThreadEvent =
  | { type: 'progress'; stage: string; fraction: number }
  | { type: 'ready'; facts: TrainingFacts }
  /** Several events at once, in order. The last ones are sent before `paused`, `saved` and `ended`. */
  | { type: 'metrics'; events: MetricEvent[] }
  | { type: 'insight'; insight: Insight }
  /** The thread's workers will wait before this step; Infinity if they will not wait. */
  | { type: 'limited'; step: number }
  /** All of the thread's workers are waiting before this step. */
  | { type: 'paused'; step: number }
  | { type: 'renewRoster'; message: string }
  | { type: 'wanted'; rank: number }
  /** Null if there are no more workers or the run is over. */
  | { type: 'saved'; worker: SimulatedWorkerState | null }
  /** `finished` is false if the run was stopped before its end. */
  | { type: 'ended'; finished: boolean; simulatedTime: SimulatedTime | undefined }
  /** `kind` is that of a LabError, or null for a bug of the lab. */
  | { type: 'failed'; kind: LabError['kind'] | null; message: string; stack: string | undefined }
