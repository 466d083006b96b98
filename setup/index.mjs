// @ts-check
// Set-up shared by `npm start`, `npm test` and `npm run lab`. Each asks only for what it needs, and
// a step whose result is current does nothing. The steps are in the folder `setup`. They only use
// Node's own modules, because a fresh clone has no packages.
import path from 'node:path'
import { ensureChromium } from './chromium.mjs'
import { copyBuiltFolder } from './files.mjs'
import { compileKernels, compileWideKernels } from './kernels.mjs'
import { addManual } from './manual.mjs'
import { installPackages } from './packages.mjs'
import { buildPages } from './pages.mjs'
import { canWrite, projectFolder, reasonAgainst, SetupError } from './project.mjs'
import { prepareSpeeches } from './speeches.mjs'
import { seconds } from './steps.mjs'

export { filesIn } from './files.mjs'
export { buildManual } from './manual.mjs'
export { replaceBuild } from './pages.mjs'
export { canWrite, projectFolder, SetupError, seconds }

/** @typedef {import('./steps.mjs').Log} Log */

/**
 * @typedef {object} Wanted
 * @property {boolean} [packages] the lab's packages and its kernels; default: true
 * @property {readonly import('./packages.mjs').Toolset[]} [toolsets] further packages
 * @property {boolean} [wideKernels] the kernels for training in Node with 256-bit SIMD; default: as
 * `packages`
 * @property {boolean} [speeches] that data set, if there is a network
 * @property {boolean} [chromium]
 * @property {boolean} [build] the pages
 * @property {boolean} [manual] whether the build gets the manual and the speeches, as a static host
 * or a package needs it
 * @property {NodeJS.WriteStream} [stream] where progress is written
 */

/**
 * Prepares what is wanted, unless it is ready already. Resolves with the path of Chromium, if that
 * is wanted.
 * @param {Wanted} wanted
 * @throws SetupError
 */
export async function setUp(wanted = {}) {
  const {
    packages = true,
    toolsets = [],
    wideKernels = packages,
    manual = false,
    stream = process.stdout,
  } = wanted
  const log = logTo(stream)
  checkNode()
  if (packages) {
    await installPackages(toolsets, log)
    const { prepareOwnFolder } = await import('./places.mjs')
    const ownFolder = prepareOwnFolder()
    if (ownFolder)
      log(
        `${reasonAgainst(projectFolder)}. What the lab builds and keeps for you goes to ${ownFolder}`,
      )
    await compileKernels(log)
  }
  if (wideKernels) await compileWideKernels(log)
  if (wanted.speeches) await tryToPrepareSpeeches(log)
  const chromium = wanted.chromium ? findBrowser(log) : null
  if (wanted.build) await buildPages(log, { mustBeWritable: manual })
  if (manual) await completeBuild((await import('./places.mjs')).placeFor('dist'), log)
  return { chromium }
}

/** @type {(stream: NodeJS.WriteStream) => Log} */
export const logTo = (stream) => (line) => stream.write(`set-up: ${line}\n`)

/**
 * Adds to a build what the server of a checkout would get on first use.
 * @param {string} labFolder
 * @param {Log} log
 */
export async function completeBuild(labFolder, log) {
  await addManual(labFolder, log)
  const speeches = await tryToPrepareSpeeches(log)
  if (speeches) await copyBuiltFolder(speeches, path.join(labFolder, 'datasets/speeches'))
}

/** @param {Log} log */
function tryToPrepareSpeeches(log) {
  return prepareSpeeches(log).catch((error) => {
    log(`${error.message} Going on without the data set "speeches".`)
    return null
  })
}

/**
 * Runs `main`. For errors that the user can fix, prints only the message.
 * @param {() => Promise<unknown>} main
 */
export async function runScript(main) {
  try {
    await main()
  } catch (error) {
    if (!(error instanceof SetupError)) throw error
    process.stderr.write(`${error.message}\n`)
    process.exitCode = 1
  }
}

export function checkNode(version = process.versions.node) {
  if (Number.parseInt(version, 10) < 26)
    throw new SetupError(
      `This is Node ${version}; allowed: 26 or newer. Get it from https://nodejs.org.`,
    )
}

/** @param {Log} log */
function findBrowser(log) {
  const startedAt = performance.now()
  try {
    const executable = ensureChromium(log)
    if (performance.now() - startedAt > 1_000)
      log(`Chromium is ${executable}, ${seconds(startedAt)}`)
    return executable
  } catch (error) {
    throw new SetupError(/** @type {Error} */ (error).message)
  }
}
