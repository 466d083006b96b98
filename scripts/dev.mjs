// `npm run dev`: starts Vite, and passes flags on to it. In a folder such as `issue #1`, Vite only
// finds its own files if it is loaded through a link with a plain name.
import { spawn } from 'node:child_process'
import path from 'node:path'
import { tsImport } from 'tsx/esm/api'

const { getViteRootOptions } = await tsImport('../src/cli/system/paths.ts', import.meta.url)
const { root, resolve } = getViteRootOptions()
const vite = path.join(root, 'node_modules/vite/bin/vite.js')
const flags = resolve?.preserveSymlinks ? ['--preserve-symlinks', '--preserve-symlinks-main'] : []
const child = spawn(process.execPath, [...flags, vite, ...process.argv.slice(2)], {
  stdio: 'inherit',
})
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal))
child.on('exit', (code) => {
  process.exitCode = code ?? 1
})
