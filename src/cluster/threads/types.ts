import type { ThreadPort } from '../../engine/index.ts'

/** CPU cores that a worker computes on. */
export interface Cores {
  count: number
  release(): void
}

export interface SimulationThread {
  port: ThreadPort
  /** Ends the thread at once, whatever it is doing. */
  end(): void | Promise<void>
}

/** Starts a thread. `onBroken` is called if it ends by itself. */
export type StartThread = (onBroken: (error: Error) => void) => SimulationThread
