// `npm run demo`: set-up, then `lab run --recipe demo` with the same flags.

import { runScript, setUp } from '../setup/index.mjs'
import { runLab } from './run-lab.mjs'

await runScript(async () => {
  await setUp({ wideKernels: false, stream: process.stderr })
  await runLab(['run', '--recipe', 'demo', ...process.argv.slice(2)])
})
