export { embedInThreads, MAX_EMBEDDING_THREADS } from './embed-in-threads.ts'
export { serveThread } from './serve-thread.ts'
export { type SimulationThread, type StartThread, startBatchHelpers } from './thread-link.ts'
export { createThreadedSimulation, simulateInThreads, type ThreadedSimulationOptions } from './threaded-simulation.ts'
