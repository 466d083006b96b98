// `npm run -s lab -- ...`: installs packages if necessary, then runs the command, which prepares
// whatever else it needs. Set-up writes to stderr, because stdout may be read by another program.

import { runScript, setUp } from '../setup/index.mjs'
import { runLab } from './run-lab.mjs'

await runScript(async () => {
  await setUp({ stream: process.stderr })
  await runLab(process.argv.slice(2))
})
