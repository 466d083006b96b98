/*
 * The folders and files that the command line uses, and how messages spell the command that starts
 * it. Both depend on whether the lab runs from a checkout of its sources or from the npm package.
 */

import { existsSync, mkdtempSync, readFileSync, rmdirSync, symlinkSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { placeFor, userData } from '../../../setup/places.mjs'

/**
 * The root folder of the checkout, or of the installed npm package, whatever the working directory
 * is.
 */
export const projectFolder = fileURLToPath(new URL('../../..', import.meta.url))
/** Whether this is the npm package, which has everything built, and no sources. */
export const isPackage = !existsSync(fileURLToPath(new URL('paths.ts', import.meta.url)))
/** The program's name in messages, such as `lab` in `lab simulate`. */
export const commandName = isPackage ? 'tabswarm' : 'lab'
/** The script that starts the command line. */
export const labScript = path.join(projectFolder, 'scripts', isPackage ? 'tabswarm.mjs' : 'lab.mjs')
/** The command that starts the command line in the project's folder. */
export const projectCommand = `node scripts/${path.basename(labScript)}`
/** The folder in which this process was started. */
export const startFolder = process.cwd()
/**
 * The folder in which the user typed the command. npm starts scripts in the project's folder, and
 * puts the user's folder into INIT_CWD. Other programs that npm starts pass INIT_CWD on, so it only
 * counts if the npm script is `lab` or `demo`.
 */
export const userFolder = findUserFolder()
/**
 * The beginning of a command that works when it is pasted into the user's terminal, such as
 * `node scripts/lab.mjs`. It avoids `npm`, which PowerShell refuses to run by default.
 */
export const terminalCommand = findCommandForTerminal()
/**
 * The beginning of a command for display on the lab's pages. It reveals no folder of this computer.
 */
export const commandOnPages = findCommandForPages()
/**
 * The folder of the built lab. `placeFor` gives a folder in the project, or one of the user's own
 * if the project cannot be written to.
 */
export const builtLabFolder = isPackage ? path.join(projectFolder, 'dist') : placeFor('dist')

/**
 * The folder for files that must outlive this process. A package keeps them among the user's data,
 * because its own folder may be read-only, and is replaced by updates.
 */
const persistentFolder = isPackage ? userData : placeFor('.cache')
/** Prepared data sets, one folder each. */
export const datasetsFolder = isPackage
  ? path.join(persistentFolder, 'datasets')
  : placeFor('public/datasets')
/** The data sets that ship with the lab. */
export const bundledDatasetsFolder = isPackage
  ? path.join(projectFolder, 'dist/datasets')
  : datasetsFolder
/**
 * Unfinished downloads, kept so that they can be resumed, and the archive of EMNIST, which has
 * several data sets.
 */
export const downloadsFolder = path.join(persistentFolder, 'downloads')
/** The results of kernel autotuning for this machine's GPU. */
export const tuningsFolder = path.join(persistentFolder, 'autotuning')
/** An empty database, which each new sweep copies for its queue. */
export const emptyDatabaseFolder = path.join(persistentFolder, 'empty-database')
/** Key and certificate of the lab on the local network. */
export const lanCertificateFile = path.join(persistentFolder, 'lan-certificate.pem')
/** The default secret that admits tabs to a room, for links that contain no secret. */
export const roomSecretFile = path.join(persistentFolder, 'room-secret')
/** The secret of the lobby, which is the room of this computer. */
export const lobbySecretFile = path.join(persistentFolder, 'lobby-secret')

function findUserFolder(): string {
  const isNpmScript = ['lab', 'demo'].includes(process.env.npm_lifecycle_event ?? '')
  const isInProjectFolder = startFolder === path.resolve(projectFolder)
  if (isNpmScript && isInProjectFolder && process.env.INIT_CWD) return process.env.INIT_CWD
  return startFolder
}

function findCommandForTerminal(): string {
  // A package lies in the node_modules of the project that installed it, whose package.json is two
  // folders up. A global installation has none.
  const installingProject = isPackage ? path.resolve(projectFolder, '../..') : projectFolder
  if (isPackage && !existsSync(path.join(installingProject, 'package.json'))) return commandName
  // On Windows, the way to another drive is an absolute path.
  const wayToUser = path.relative(installingProject, userFolder)
  const isInside = !wayToUser.startsWith('..') && !path.isAbsolute(wayToUser)
  if (!isInside) return `node ${quoteShellWord(labScript)}`
  if (!isPackage) return `node ${toForwardSlashes(path.relative(userFolder, labScript))}`
  // Not `npx tabswarm`: in any other folder, npx asks the public registry for this name, which
  // anybody could take.
  return path.join(path.relative(userFolder, installingProject), 'node_modules/.bin', commandName)
}

function findCommandForPages(): string {
  if (!isPackage) return projectCommand
  return terminalCommand.startsWith('node ')
    ? `npx ./${getPackageFileName()}`
    : toForwardSlashes(terminalCommand)
}

function toForwardSlashes(file: string): string {
  return file.replaceAll(path.sep, '/')
}

/**
 * Returns the name of the file that `npm pack` makes, from which people start the lab if they have
 * not installed it.
 */
function getPackageFileName(): string {
  const { name, version } = JSON.parse(
    readFileSync(path.join(projectFolder, 'package.json'), 'utf8'),
  )
  return `${name}-${version}.tgz`
}

/** Quotes a text, if necessary, as one word of a command that can be pasted into a terminal. */
export function quoteShellWord(text: string, platform = process.platform): string {
  if (/^[\w./:@%+,=-]+$/.test(text)) return text
  return platform === 'win32' ? `"${text}"` : `'${text.replaceAll("'", "'\\''")}'`
}

/**
 * Returns the options with which Vite works on a folder of the project, whatever the project's path
 * is. Vite reads `#` and `?` in a path as in a URL, so it finds no files in a folder such as `issue
 * #1`. The root is then a symbolic link with a plain name.
 * @param folder relative to the project
 */
export function getViteRootOptions(
  folder = '',
  project = projectFolder,
): { root: string; resolve?: { preserveSymlinks: true } } {
  if (!/[#?*]/.test(project)) return { root: path.join(project, folder) }
  const temporaryFolder = mkdtempSync(path.join(tmpdir(), 'tabswarm-'))
  const link = path.join(temporaryFolder, 'project')
  symlinkSync(project, link, 'junction')
  process.once('exit', () => {
    unlinkSync(link)
    rmdirSync(temporaryFolder)
  })
  return { root: path.join(link, folder), resolve: { preserveSymlinks: true } }
}
