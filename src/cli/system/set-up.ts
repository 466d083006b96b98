import { listDawnOptions, mayHaveGpu } from '../../../setup/chromium.mjs'
import { logTo, setUp } from '../../../setup/index.mjs'
import { installPackages } from '../../../setup/packages.mjs'
import { configureNodeGpu, getErrorMessage } from '../../engine/index.ts'
import { endOnlyOnRequest } from '../threads/end-thread.ts'
import { isPackage } from './paths.ts'

/**
 * Prepares Chromium or the built lab for a command. It can take minutes, so check the flags first.
 * Throws an Error of the kind `set-up`.
 */
export async function ensurePrerequisites(needs: {
  chromium?: boolean
  build?: boolean
}): Promise<void> {
  // If the package that starts browsers is missing, this fails before a browser is looked for.
  if (needs.chromium) await import('playwright')
  const { chromium } = await setUp({
    ...needs,
    packages: false,
    build: needs.build && !isPackage,
    stream: process.stderr,
  })
  if (chromium) process.env.TABSWARM_CHROMIUM = chromium
}

/** Tells the engine of this thread about the machine's GPU. This neither installs nor loads anything. */
export const setUpNodeGpu = (): void =>
  configureNodeGpu({
    mayHaveGpu: mayHaveGpu(),
    install: () => installWebGpu().then(endOnlyOnRequest),
    dawnOptions: listDawnOptions(),
  })

/**
 * Installs Dawn, the WebGPU implementation for Node, in a checkout. If that fails, it says so, and
 * the lab goes on as on a machine without WebGPU.
 */
async function installWebGpu(): Promise<void> {
  const log = logTo(process.stderr)
  if (!isPackage)
    await installPackages(['webgpu'], log).catch((error) => log(getErrorMessage(error)))
}
