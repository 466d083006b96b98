/*
 * The entry of every thread of a page. Its name says what it is: the training worker, a helper of
 * that, or a thread for jobs.
 */

import { expose } from 'comlink'
import { takeDebugChannels } from '../engine/index.ts'
import { dataSources } from '../extras/data.ts'
import { extraJobs } from '../extras/jobs.ts'
import { serveStarter } from './lab/threads/cores.ts'
import type { JobGroups } from './lab/threads/job-thread.ts'
import { serveTraining } from './lab/threads/training.ts'

const groups: JobGroups = { core: () => import('./lab/threads/jobs.ts'), ...extraJobs }
const [role, group] = takeDebugChannels(self.name).split(' ')

if (role === 'training') serveTraining(dataSources)
else if (role === 'helper') serveStarter(dataSources)
else
  groups[group]().then(({ jobs }) => {
    expose(jobs)
    self.postMessage('ready')
  }, reportError)
