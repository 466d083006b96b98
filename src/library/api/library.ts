/*
 * Builds the library that users get with `import { simulate, join } from 'tabswarm'`. tabswarm.d.ts
 * declares it; `cli/library.ts` and `app/library` are its entry points for Node and for pages.
 */

import type * as tabswarm from '../tabswarm.d.ts'
import type { Environment } from './environment.ts'
import { joinRoom } from './join.ts'
import { createPublicModel, readModelFile } from './model.ts'
import { runSimulation } from './simulate.ts'

export const createLibrary = (environment: Environment): Omit<typeof tabswarm, 'ConfigError'> => ({
  simulate: (settings, options) => runSimulation(environment, settings, options),
  join: (room, options) => joinRoom(environment, room, options),
  loadModel: (file) => createPublicModel(readModelFile(file), environment),
})
