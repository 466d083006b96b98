// @ts-check
// Installs npm packages in the versions of package-lock.json. Those of the root package build and
// serve the lab. All others belong to a toolset: an npm workspace in `toolsets`, which is installed
// when it is first used.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { inProject, readTextOrNull } from './files.mjs'
import { withLock } from './lock.mjs'
import { canWrite, projectFolder, refusal } from './project.mjs'
import { runProgram, runStep } from './steps.mjs'

export const allToolsets = /** @type {const} */ (['tests', 'manual', 'webgpu'])

/** @typedef {(typeof allToolsets)[number]} Toolset */
/**
 * @typedef
 * {Record<string, { version?: string, devDependencies?: object, optionalDependencies?: object }>}
 * PackagesByFolder
 */

/** These hold whatever the user's npm is configured to omit. */
const NPM_FLAGS = [
  '--package-lock',
  '--include=dev',
  '--include=optional',
  '--no-audit',
  '--no-fund',
  '--loglevel=error',
]

/**
 * Installs the root's packages and these toolsets, as far as they are missing.
 * @param {readonly Toolset[]} toolsets
 * @param {import('./steps.mjs').Log} log
 */
export async function installPackages(toolsets, log) {
  if (!planInstallation(toolsets)) return
  if (![projectFolder, inProject('node_modules')].every(canWrite))
    throw refusal('Packages must be installed', inProject('node_modules'))
  const install = async () => {
    const args = planInstallation(toolsets)
    if (args)
      await runProgram(
        'npm',
        [...args, ...NPM_FLAGS],
        'The packages could not be installed; npm says why in the terminal.',
      )
  }
  const title =
    toolsets.length > 0 ? `installing packages for ${toolsets.join(', ')}` : 'installing packages'
  await runStep(title, log, () => withLock(inProject('.cache/packages.lock'), install))
}

/**
 * @param {readonly Toolset[]} toolsets
 * @returns {string[] | null} the arguments for npm; null if nothing is missing
 */
export function planInstallation(toolsets, project = projectFolder) {
  /** @type {PackagesByFolder} */
  const locked = JSON.parse(readFileSync(path.join(project, 'package-lock.json'), 'utf8')).packages
  // npm writes this file when an installation is complete.
  /** @type {PackagesByFolder} */
  const installed =
    JSON.parse(readTextOrNull(path.join(project, 'node_modules/.package-lock.json')) ?? '{}')
      .packages ?? {}
  /** @param {string} folder */
  const isInstalled = (folder) => folder in installed && existsSync(path.join(project, folder))
  /** @param {string} workspace */
  const isComplete = (workspace) => {
    // The root's optional packages are only optional for those who install the packed lab.
    const names = Object.keys({
      ...locked[workspace]?.devDependencies,
      ...locked[workspace]?.optionalDependencies,
    })
    return names.every((name) => isInstalled(`node_modules/${name}`))
  }
  const present = allToolsets.filter((toolset) => isComplete(`toolsets/${toolset}`))
  const missing = toolsets.filter((toolset) => !present.includes(toolset))

  const isOutdated = Object.entries(installed).some(
    ([folder, { version }]) => folder in locked && locked[folder].version !== version,
  )
  // npm skips the binary of Vite's bundler in silence under a Node that it does not support. A
  // copied folder may have that of another system.
  const binaries = Object.keys(locked).filter((folder) =>
    folder.includes(`/@rolldown/binding-${process.platform}-${process.arch}`),
  )
  const lacksBinary = binaries.length > 0 && !binaries.some(isInstalled)
  if (!isComplete('') || isOutdated || lacksBinary)
    return ['ci', ...workspaceFlags([...present, ...missing])]
  // Unlike `npm ci`, this leaves the installed packages in place, from which a server may be
  // running.
  return missing.length > 0 ? ['install', '--no-save', ...workspaceFlags(missing)] : null
}

/** @param {readonly Toolset[]} toolsets */
function workspaceFlags(toolsets) {
  if (toolsets.length === 0) return ['--workspaces=false']
  return [
    '--include-workspace-root',
    ...toolsets.map((toolset) => `--workspace=toolsets/${toolset}`),
  ]
}
