// `npm run build`. Vite itself would empty `dist` first, under a server that may be running, so without flags this builds as `npm start` does.
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { projectFolder, runScript, setUp } from './setup.mjs'

const flags = process.argv.slice(2)
const vite = path.join(projectFolder, 'node_modules/vite/bin/vite.js')

if (flags.length === 0) await runScript(() => setUp({ build: true }))
else process.exitCode = spawnSync(process.execPath, [vite, 'build', ...flags], { stdio: 'inherit' }).status ?? 1
