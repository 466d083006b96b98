/* The extras' commands and flags, for the command line. */

import type { Extras } from '../cli/extras.ts'
import { dataSources } from './data.ts'
import { experimentCommands } from './experiments/commands/index.ts'
import { measureCommands } from './measure/commands/index.ts'
import { modelCommands } from './models/commands/index.ts'
import { ownDataCommands } from './own-data/commands/index.ts'
import { roomExtras } from './room.ts'

export const commandExtras: Extras = {
  commands: [ownDataCommands, modelCommands, experimentCommands, measureCommands],
  data: dataSources,
  room: roomExtras,
}
