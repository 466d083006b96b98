// Runs after `npm install` in a checkout. It compiles the kernels, which `npx tsc`, `npx vitest` and
// `npm run dev` import. After `npm install --omit=dev`, there is no compiler.
import { existsSync } from 'node:fs'
import { inProject } from '../../setup/files.mjs'
import { logTo, runScript } from '../../setup/index.mjs'
import { compileKernels } from '../../setup/kernels.mjs'

if (existsSync(inProject('node_modules/assemblyscript')))
  await runScript(() => compileKernels(logTo(process.stderr)))
