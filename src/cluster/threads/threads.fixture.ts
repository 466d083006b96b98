import { type SimulationResult, type WholeRunOptions, wholeRun } from '../simulation/whole-run.ts'
import { createThreadedSimulation, type ThreadedSimulationOptions } from './threaded-simulation.ts'

/** Runs a simulation like `simulate`, with the workers spread over threads. */
export function simulateInThreads({
  signal,
  ...options
}: ThreadedSimulationOptions & WholeRunOptions): Promise<SimulationResult> {
  return wholeRun({ ...options, signal }, options.choice, (onEvent) =>
    createThreadedSimulation({ ...options, onEvent }),
  )
}
