#!/usr/bin/env node
import { checkNode, runScript } from '../setup/index.mjs'
// The command `tabswarm` of the npm package. It has the same commands as `lab`; without one, it
// serves the lab.
import { runLab } from './run-lab.mjs'

await runScript(async () => {
  checkNode()
  const args = process.argv.slice(2)
  const [first = ''] = args
  const isServe = first === '' || (first.startsWith('-') && !['-h', '--help'].includes(first))
  await runLab(isServe ? ['serve', ...args] : args)
})
