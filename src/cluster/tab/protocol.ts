/*
 * The messages between a page and its training thread. The thread trains either this tab's worker
 * in a run with other tabs (`prepare`), or all workers of a simulation (`simulate`). Everywhere,
 * `run` is the run's id. A *roster* is the numbered list of the workers that train now, and a
 * *frame* is a message between two workers.
 */

import type {
  BackendChoice,
  Examples,
  Insight,
  MetricEvent,
  RunConfig,
  TrainerOptions,
  WorkerState,
} from '../../engine/index.ts'
import type { DirectLink, PeerId, Roster, Stall } from '../../p2p/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import type { LocalWorkers } from '../threads/open-backend.ts'
import type { TrainingFacts } from '../worker/types.ts'
import type { Faults } from './fault-injection.ts'

/** Commands from the page to its training thread. Buffers are transferred. */
export type WorkerCommand =
  /**
   * Load data, build model and backend, and listen for frames of this run. The answer is `ready` or
   * `failed`.
   */
  | {
      type: 'prepare'
      run: string
      config: RunConfig
      roster: Roster
      self: PeerId
      /** The index of this tab's worker among the workers of the run. */
      worker: number
      /**
       * The worker joins a run under way. `roster` then contains only this worker, which starts to
       * train when it gets the next roster.
       */
      joins: boolean
      /**
       * The run continues from saved states. Unless this worker `joins`, its state follows in
       * `restore`.
       */
      restored: boolean
      /** A stored run goes on. `restore` follows, with the state that this device has. */
      continues?: boolean
      /** The numbers of the roster's workers. */
      members?: number[]
      /** Whether `ready` must say how long a gradient step takes. */
      measuresSpeed?: boolean
      evaluatesAtStart?: boolean
      /** The bytes that a returning worker has already sent in this run. */
      sentBefore?: TrainerOptions['sentBefore']
      /** The number of the run's workers on this computer, including this one. */
      localTabs: number
      datasetsUrl: string
      /** Port to the shared worker that links the tabs of this browser; null if there is none. */
      switchboard: MessagePort | null
      /** This tab's examples in a run with user data. They are sent to no other tab. */
      userExamples?: Examples
    }
  /**
   * The saved state for a worker that was prepared with `restored`. With `isMoved`, its vectors are
   * transferred instead of copied. Without a state, the worker gets its model from the others.
   */
  | {
      type: 'restore'
      worker: WorkerState | null
      isMoved?: boolean
      sentBefore?: TrainerOptions['sentBefore']
    }
  /** Prepare all config.workers workers of a simulated run, which send no frames to other tabs. */
  | {
      type: 'simulate'
      run: string
      config: RunConfig
      datasetsUrl: string
      /** States to continue from, or the step after which the computer has stored them. */
      saved?: SimulatedWorkerState[] | number
      /** The user's own examples, for each worker. */
      userExamples?: Examples[]
      /** Store the run now and then while it trains. */
      storing?: boolean
      evaluatesAtStart?: boolean
    }
  /**
   * The user may soon start this run, so choose its backend and compile for it now. There is no
   * answer, and a thread whose backend is in use ignores this.
   */
  | { type: 'warmUp'; config: RunConfig; workers: LocalWorkers }
  /** Train: all workers are ready. */
  | { type: 'go' }
  | { type: 'frame'; from: PeerId; message: ArrayBuffer }
  /** A worker has left, or continues after a loss of its device. `message` names it. */
  | { type: 'roster'; roster: Roster; members?: number[]; message: string }
  /**
   * Pause before the gradient step with this number, counted from 0; a simulated run finishes its
   * round first. With null, training does not pause.
   */
  | { type: 'runUntil'; step: number | null }
  /**
   * Answer `saved` with the states of this thread's workers. A simulation first trains on to the
   * step of `runUntil`.
   */
  | {
      type: 'save'
      /** Saves only this part of a large state, as in `Trainer.save`. Not for simulations. */
      part?: number
    }
  /** Store this worker's state after this many steps, as all other workers of the run do. */
  | { type: 'checkpoint'; step: number }
  | { type: 'stop' }
  /** Slow this worker down or lose its messages, from now on and in every run of the room. */
  | { type: 'faults'; faults: Faults }
  /** Use at most this many CPU cores, from the next run on. */
  | { type: 'cores'; maxCount: number }

/** Events from the training thread to its page. */
export type WorkerEvent =
  /** The backend that `auto` chooses in this browser. Sent once after the start. */
  | { type: 'hello'; backend: BackendChoice }
  | { type: 'progress'; run: string; stage: string; fraction: number }
  /** `browser` is its name and version. */
  | ({ type: 'ready'; run: string; browser: string; backend: BackendChoice } & Omit<
      TrainingFacts,
      'selfTest'
    >)
  /** Number of cores that the run uses from now on. */
  | { type: 'cores'; count: number }
  | { type: 'frame'; to: PeerId; message: ArrayBuffer }
  /** All metrics of a fifth of a second. They are sent before every later event except frames. */
  | { type: 'metrics'; run: string; events: MetricEvent[] }
  /** Images and predictions, which stay on this page. */
  | { type: 'insight'; run: string; insight: Insight }
  /** The trainer waits before `step` because of `runUntil`. */
  | { type: 'paused'; run: string; step: number }
  /** States of the workers by rank; null if the run was over before. */
  | { type: 'saved'; run: string; workers: SimulatedWorkerState[] | null }
  /**
   * This thread's workers are stored as they were after this step. `awaitsOthers`: those of other
   * tabs of this browser are not yet.
   */
  | { type: 'stored'; run: string; step: number; awaitsOthers?: boolean }
  /** The run could not be stored. This is sent only once, and training goes on. */
  | { type: 'unstored'; run: string; message: string }
  /**
   * This worker's compute device, such as its GPU, was lost and has been replaced. The members need
   * a new roster to repair their gradient trackers and other common state.
   */
  | { type: 'renewRoster'; run: string; message: string }
  /** This worker has been waiting long for others; null when the wait is over. */
  | { type: 'stalled'; run: string; stall: Stall | null }
  | { type: 'failed'; run: string; message: string }
  /**
   * The links to workers in other tabs of this browser, which bypass WebRTC, with their byte
   * counts. Sent every second, and before a run is over.
   */
  | { type: 'directLinks'; links: DirectLink[] }
  /** Sent every 1,000 ms, also while the page is hidden, to drive the page's regular work. */
  | { type: 'tick' }

/** Sent only by a worker in a browser, which holds this Web Lock as long as it lives. */
export interface WorkerAlive {
  type: 'alive'
  lock: string
}
