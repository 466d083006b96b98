/*
 * The library: `import { simulate, join } from
 * 'tabswarm'`. tabswarm.d.ts says what it promises; `cli/library.ts` and `app/library` are its
 * entries.
 */

import type * as tabswarm from '../tabswarm.d.ts'
import type { Environment } from './environment.ts'
import { joinIn } from './join.ts'
import { modelFrom, readModelFile } from './model.ts'
import { simulateIn } from './simulate.ts'

export const libraryIn = (environment: Environment): Omit<typeof tabswarm, 'ConfigError'> => ({
  simulate: (settings, options) => simulateIn(environment, settings, options),
  join: (room, options) => joinIn(environment, room, options),
  loadModel: (file) => modelFrom(readModelFile(file), environment),
})
