import {
  runToSummary,
  type SimulationResult,
  type WholeRunOptions,
} from '../simulation/whole-run.ts'
import { createThreadedSimulation, type ThreadedSimulationOptions } from './threaded-simulation.ts'

/** Runs a simulation like `simulate`, with the workers spread over threads. */
export function simulateInThreads({
  signal,
  ...options
}: ThreadedSimulationOptions & WholeRunOptions): Promise<SimulationResult> {
  return runToSummary({ ...options, signal }, options.choice, (onEvent) =>
    createThreadedSimulation({ ...options, onEvent }),
  )
}
