// `npm start`: set-up, then `lab serve` with the same flags.

import { runScript, setUp } from '../setup/index.mjs'
import { runLab } from './run-lab.mjs'

await runScript(async () => {
  await setUp({ wideKernels: false })
  await runLab(['serve', ...process.argv.slice(2)])
})
