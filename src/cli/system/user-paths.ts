/*
 * Interprets the paths that users give to commands: it expands `~` and wildcards, and looks for
 * inputs in the project's folder too.
 */

import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import { type Argument, type Command, InvalidArgumentError, Option } from 'commander'
import { globSync } from 'tinyglobby'
import { placeFor } from '../../../setup/places.mjs'
import { compareNames } from '../../engine/index.ts'
import { projectFolder, startFolder } from './paths.ts'

/** Options that name a place to write to. All others name a file or folder that must exist. */
const OUTPUT_FLAGS = [
  '--out',
  '--onnx',
  '--html',
  '--half',
  '--peft',
  '--partition',
  '--state',
  '--scratch',
]
/** The prefixes with which `--dataset` names a file or folder. */
const USER_DATA_PREFIX = /^(?:folder|texts|table):/

/**
 * Returns the path of a default location, such as `results`. With `npm run lab` it lies in the
 * project's folder, otherwise in the user's. If the project's folder is not writable, results go to
 * a folder of this user.
 */
export function resolveDefaultPath(filePath: string): string {
  const isInProjectResults =
    /^results(?=$|[\\/])/.test(filePath) && startFolder === path.resolve(projectFolder)
  return (
    path.relative('', isInProjectResults ? placeFor(filePath) : path.join(startFolder, filePath)) ||
    '.'
  )
}

/** Replaces `~` by the home folder, in case the shell has not done so. */
function expandHome(text: string): string {
  return text.replace(/^~(?=$|[\\/])/, () => homedir())
}

/**
 * Resolves a path that must exist. If it is not in the user's folder, it may be in the project's.
 */
export function resolveInputPath(text: string): string {
  const filePath = expandHome(text)
  const fallbackPath = resolveDefaultPath(filePath)
  if (
    filePath === '' ||
    path.isAbsolute(filePath) ||
    existsSync(filePath) ||
    !existsSync(fallbackPath)
  )
    return filePath
  process.stderr.write(`${filePath} is not in ${process.cwd()}; taking ${fallbackPath}\n`)
  return fallbackPath
}

/**
 * Returns the files and folders that a pattern such as `*.png` or `photo ?.jpg` matches, in natural
 * order. The shells of Windows do not expand wildcards themselves.
 * @throws InvalidArgumentError if nothing matches
 */
function expandInputGlob(text: string): string[] {
  const filePath = expandHome(text)
  if (!/[*?]/.test(filePath) || existsSync(filePath)) return [resolveInputPath(text)]
  // Only * and ? are wildcards. Other glob characters are escaped, because file names contain them.
  const toGlobPattern = (filePath: string) =>
    filePath
      .split(path.sep)
      .join('/')
      .replace(/[\\[\](){}!+@|]/g, '\\$&')
  const options = {
    expandDirectories: false,
    onlyFiles: false,
    caseSensitiveMatch: process.platform !== 'win32',
  }
  for (const candidate of [filePath, resolveDefaultPath(filePath)]) {
    const matches = globSync(toGlobPattern(candidate), options).map((file) =>
      file.replace(/\/$/, ''),
    )
    if (matches.length > 0) return matches.sort(compareNames)
  }
  throw new InvalidArgumentError(`No file in ${process.cwd()} has such a name.`)
}

/**
 * Makes a command and all its subcommands resolve the values of their path options and arguments.
 */
export function addPathResolution(command: Command): Command {
  for (const subcommand of command.commands) addPathResolution(subcommand)
  for (const parameter of [...command.options, ...command.registeredArguments]) {
    const resolvePath = findPathResolver(parameter)
    if (!resolvePath) continue
    const { parseArg } = parameter
    parameter.argParser<unknown>((text, previousValue) => {
      if (parameter.variadic && !parseArg)
        return [...((previousValue as string[] | undefined) ?? []), ...expandInputGlob(text)]
      const value = resolvePath(text)
      return parseArg ? parseArg(value, previousValue) : value
    })
  }
  return command
}

/**
 * Returns the function that resolves the value of an option or argument, or null if it is not a
 * path.
 */
function findPathResolver(parameter: Option | Argument): ((text: string) => string) | null {
  const flag = parameter instanceof Option ? parameter.long : null
  const usage = parameter instanceof Option ? parameter.flags : `<${parameter.name()}>`
  if (flag === '--dataset')
    return (text) => {
      const [prefix] = USER_DATA_PREFIX.exec(text) ?? []
      return prefix === undefined ? text : `${prefix}${resolveInputPath(text.slice(prefix.length))}`
    }
  const hasPathPlaceholder = /<[^>]*(file|folder|image)/.test(usage)
  if (!hasPathPlaceholder) return null
  return flag && OUTPUT_FLAGS.includes(flag) ? expandHome : resolveInputPath
}
