// @ts-check
// Builds the lab's pages with Vite, and puts them in the place of an earlier build, which a server
// may be serving.
import { existsSync, lstatSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import {
  filesIn,
  hashOf,
  inProject,
  readStamp,
  remove,
  renameWithRetries,
  stampFile,
} from './files.mjs'
import { kernelsFolder } from './kernels.mjs'
import { listManualSources } from './manual.mjs'
import { canWrite, projectFolder } from './project.mjs'
import { runProgram, runStep } from './steps.mjs'

const FORMER_ASSETS_KEPT_MS = 24 * 60 * 60 * 1000

/**
 * Builds the pages, unless they are ready.
 * @param {import('./steps.mjs').Log} log
 * @param {{ mustBeWritable: boolean }} options whether files are added to the build afterwards, so
 * that it cannot be another user's
 */
export async function buildPages(log, { mustBeWritable }) {
  const { FORMER_ASSETS, link, placeFor } = await import('./places.mjs')
  const stamp = hashPageSources()
  const folder = placeFor('dist')
  if (mustBeWritable && !canWrite(folder)) await rm(folder, { force: true })
  if (readStamp(folder) === stamp) return
  const isBuiltByOtherUser = readStamp(inProject('dist')) === stamp
  if (isBuiltByOtherUser && !mustBeWritable) {
    await remove(folder)
    return link('dist')
  }
  // Built in a temporary folder and renamed, so that an interrupted build is never served.
  const temporary = path.join(placeFor('.cache'), `build-${process.pid}`)
  const vite = [
    inProject('node_modules/vite/bin/vite.js'),
    'build',
    '--outDir',
    temporary,
    '--emptyOutDir',
    // Two commands may build at once, each in its own folder.
    '--bypass-lock',
    '--logLevel',
    'warn',
  ]
  try {
    await runStep('building the lab', log, () =>
      runProgram(process.execPath, [...vite, ...configFlags()], 'The lab could not be built.'),
    )
    writeFileSync(stampFile(temporary), stamp)
    await replaceBuild(folder, temporary, placeFor(FORMER_ASSETS))
  } finally {
    await remove(temporary)
  }
}

/**
 * The assets of the replaced build move to `formerAssets` for a day, because pages that are open
 * load some of them only when they are first used.
 * @param {string} folder
 * @param {string} newBuild
 * @param {string} formerAssets
 */
export async function replaceBuild(folder, newBuild, formerAssets) {
  const assets = path.join(folder, 'assets')
  mkdirSync(formerAssets, { recursive: true })
  for (const file of filesIn(formerAssets))
    if (Date.now() - statSync(file).mtimeMs > FORMER_ASSETS_KEPT_MS) await remove(file)
  if (existsSync(assets))
    await cp(assets, formerAssets, { recursive: true, filter: (file) => !/\.(br|gz)$/.test(file) })
  // Deleting takes time, and renaming does not.
  const oldBuild = `${newBuild}-old`
  if (lstatSync(folder, { throwIfNoEntry: false })) await renameWithRetries(folder, oldBuild)
  await renameWithRetries(newBuild, folder)
  await remove(oldBuild)
}

/** Vite and Vitest usually write their configuration into node_modules before they load it. */
export const configFlags = () =>
  canWrite(inProject('node_modules')) ? [] : ['--configLoader', 'runner']

/** The files of `src`, without tests and compiled kernels. */
export const listSources = () =>
  filesIn(inProject('src')).filter(
    (file) => !/\.test\.tsx?$/.test(file) && !file.startsWith(kernelsFolder),
  )

function hashPageSources() {
  /** @param {string} file */
  const isForCommands = (file) =>
    /^src.(cli|extras.[\w-]+.commands)\b/.test(path.relative(projectFolder, file))
  const pages = readdirSync(projectFolder).filter((name) => name.endsWith('.html'))
  const copied = ['tabswarm.json', 'examples/article.html', 'examples/article.js']
  const tools = ['vite.config.ts', 'package-lock.json', 'src/cli/server/headers.ts']
  const others = [...pages, ...copied, ...tools].map((file) => inProject(file))
  return hashOf([
    ...listSources().filter((file) => !isForCommands(file)),
    ...filesIn(inProject('records')),
    ...filesIn(inProject('scripts/vite')),
    ...listManualSources(),
    ...[...others, stampFile(kernelsFolder)].filter((file) => existsSync(file)),
  ])
}
