import { serveStarter } from './cores.ts'

// A thread that computes some of the simulated workers of a tab, or parts of its batches.
serveStarter()
