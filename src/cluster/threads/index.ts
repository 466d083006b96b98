export { lookInThreads, MOST_LOOKING } from './look-in-threads.ts'
export { serveThread } from './serve-thread.ts'
export { type SimulationThread, type StartThread, startBatchHelpers } from './thread-link.ts'
export { createThreadedSimulation, mostThreads, simulateInThreads, type ThreadedSimulationOptions } from './threaded-simulation.ts'
