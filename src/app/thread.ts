/*
 * The entry point of every Web Worker of the page. The thread's name gives its role: the training
 * thread, a helper of that, or a thread for background jobs.
 */

import { expose } from 'comlink'
import { takeDebugChannels } from '../engine/index.ts'
import { dataSources } from '../extras/data.ts'
import { extraJobs } from '../extras/jobs.ts'
import { serveParentThread } from './lab/threads/cores.ts'
import type { JobGroups } from './lab/threads/job-thread.ts'
import { serveTraining } from './lab/threads/training.ts'

const groups: JobGroups = { core: () => import('./lab/threads/jobs.ts'), ...extraJobs }
const [role, group] = takeDebugChannels(self.name).split(' ')

if (role === 'training') serveTraining(dataSources)
else if (role === 'helper') serveParentThread(dataSources)
else
  groups[group]().then(({ jobs }) => {
    expose(jobs)
    self.postMessage('ready')
  }, reportError)
