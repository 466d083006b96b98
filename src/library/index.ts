/* The library: `import { simulate, join } from 'tabswarm'`. tabswarm.d.ts says what it promises; `cli/library.ts` and `app/pages/library` are its entries. */

import type { Environment } from './environment.ts'
import { joinIn } from './join.ts'
import { modelFrom, readModelFile } from './model.ts'
import { simulateIn } from './simulate.ts'
import type * as tabswarm from './tabswarm.d.ts'

export const libraryIn = (environment: Environment): Omit<typeof tabswarm, 'ConfigError'> => ({
  simulate: (settings, options) => simulateIn(environment, settings, options),
  join: (room, options) => joinIn(environment, room, options),
  loadModel: (file) => modelFrom(readModelFile(file), environment),
})

export { auditOf, bring } from './bring.ts'
export { examplesFor, type OwnData } from './data.ts'
export type { Environment } from './environment.ts'
export { HeadlessWorker } from './headless-worker.ts'
export { type JoinedRoom, LINK_EXPECTED, labAddress, roomAt } from './room-link.ts'
export { runOf, unlessAborted } from './run.ts'
export { warnAbout, withNotes, withSettings } from './settings.ts'
export { simulateIn } from './simulate.ts'
export type * from './tabswarm.d.ts'
export { wrong } from './wrong.ts'
