// `npm run build`: the lab with its manual. Vite itself would empty `dist` first, under a server
// that may be running, so without flags this builds as `npm start` does.
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { completeBuild, projectFolder, runScript, setUp } from '../setup/index.mjs'
import { createProgramEnvironment } from '../setup/steps.mjs'

const flags = process.argv.slice(2)
const { outDir = 'dist', help } = parseArgs({
  options: { outDir: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
  strict: false,
}).values
const vite = path.join(projectFolder, 'node_modules/vite/bin/vite.js')

await runScript(async () => {
  if (flags.length === 0) return setUp({ build: true, manual: true })
  await setUp()
  const env = createProgramEnvironment()
  process.exitCode =
    spawnSync(process.execPath, [vite, 'build', ...flags], { stdio: 'inherit', env }).status ?? 1
  if (process.exitCode === 0 && !help) await completeBuild(outDir, console.log)
})
