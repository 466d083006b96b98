// @ts-check
// Builds the manual with VitePress, apart from the lab, so that neither `npm start` nor a run waits
// for it.
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import {
  copyBuiltFolder,
  filesIn,
  hashOf,
  inProject,
  readStamp,
  remove,
  renameWithRetries,
  stampFile,
} from './files.mjs'
import { withLock } from './lock.mjs'
import { installPackages } from './packages.mjs'
import { projectFolder } from './project.mjs'
import { runProgram, runStep } from './steps.mjs'

/**
 * Builds the manual, unless it is ready, and returns its folder.
 * @param {import('./steps.mjs').Log} log
 */
export async function buildManual(log = () => {}) {
  const { placeFor } = await import('./places.mjs')
  const folder = path.join(placeFor('.cache'), 'manual')
  const stamp = hashOf([...listManualSources(), inProject('package-lock.json')])
  if (readStamp(folder) === stamp) return folder

  const temporary = `${folder}-${process.pid}`
  const build = async () => {
    if (readStamp(folder) === stamp) return
    try {
      await runProgram(
        process.execPath,
        ['--import', 'tsx', 'scripts/manual/build.mts', temporary],
        'The manual could not be built.',
      )
      const built = path.join(temporary, '.vitepress/dist')
      writeFileSync(stampFile(built), stamp)
      await remove(folder)
      await renameWithRetries(built, folder)
    } finally {
      await remove(temporary)
    }
  }
  await installPackages(['manual'], log)
  await runStep('building the manual', log, () => withLock(`${folder}.lock`, build))
  return folder
}

/**
 * Copies the manual into a build of the lab, for hosts and packages that cannot build it.
 * @param {string} labFolder
 * @param {import('./steps.mjs').Log} [log]
 */
export async function addManual(labFolder, log) {
  await copyBuiltFolder(await buildManual(log), path.join(labFolder, 'manual'))
}

export const listManualSources = () =>
  [
    ...['docs', 'scripts/manual'].flatMap((folder) => filesIn(inProject(folder))),
    ...readdirSync(projectFolder).flatMap((name) => (name.endsWith('.md') ? inProject(name) : [])),
    ...['app/base/site.ts', 'app/base/widgets/Logo.tsx', 'extras/models/tabswarm_export.py'].map(
      (file) => inProject('src', file),
    ),
  ].filter((file) => existsSync(file))
