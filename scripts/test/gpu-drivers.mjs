// `npm run test:gpu-drivers [-- lavapipe|swiftshader]`: runs the tests of the WebGPU engine in
// Node, on two Vulkan drivers that need no graphics GPU. Lavapipe tests the kernels for hardware,
// and SwiftShader, which Chromium uses too, those for software.
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { driverEnvironment } from '../../setup/gpu-drivers.mjs'
import { projectFolder, runScript, SetupError, setUp } from '../../setup/index.mjs'

const drivers = ['lavapipe', 'swiftshader']

await runScript(async () => {
  const [only, ...rest] = process.argv.slice(2)
  if (only && !drivers.includes(only))
    throw new SetupError(`npm run test:gpu-drivers: got "${only}"; allowed: ${drivers.join(', ')}`)
  await setUp({ toolsets: ['tests', 'webgpu'] })
  for (const name of only ? [only] : drivers) {
    // Lavapipe compiles twice as fast for narrow vectors. Its subgroups then have 4 lanes.
    const env = {
      LP_NATIVE_VECTOR_WIDTH: '128',
      ...process.env,
      ...driverEnvironment(name),
      TABSWARM_GPU_DRIVER: name,
    }
    process.stdout.write(`\n== ${name}\n`)
    const vitest = path.join(projectFolder, 'node_modules/vitest/vitest.mjs')
    const { status } = spawnSync(
      process.execPath,
      [vitest, 'run', '--project', 'gpu-driver', '--reporter=verbose', ...rest],
      {
        cwd: projectFolder,
        stdio: 'inherit',
        env,
      },
    )
    if (status !== 0) process.exitCode = 1
  }
})
