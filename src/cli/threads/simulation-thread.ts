import { workerData } from 'node:worker_threads'
import { serveThread } from '../../cluster/index.ts'
import { ensureBackbone, openFileDataset } from '../datasets/index.ts'
import { datasetsFolder } from '../system/paths.ts'
import { inNode } from '../system/tunings.ts'

/** This program runs in a thread, and computes some of a simulation's workers. Data sets must be prepared before it starts. */
serveThread(workerData, (name) => openFileDataset(datasetsFolder, name), ensureBackbone, inNode)
