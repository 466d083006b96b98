import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import { type Argument, type Command, InvalidArgumentError, Option } from 'commander'
import { globSync } from 'tinyglobby'
import { placeFor } from '../../../setup/places.mjs'
import { byName } from '../../engine/index.ts'
import { projectFolder, startFolder } from './paths.ts'

/** Options that name a place to write to. All others name a file or folder that must exist. */
const WRITTEN = [
  '--out',
  '--onnx',
  '--html',
  '--half',
  '--peft',
  '--partition',
  '--state',
  '--scratch',
]
/** How `--dataset` names a place. */
const OWN_DATA = /^(?:folder|texts|table):/

/**
 * The path of a default place, such as `results`. With `npm run lab` it lies in the project's
 * folder, otherwise in the user's. Results that cannot be written to the project's folder go to one
 * of this user's own.
 */
export function usualPlace(place: string): string {
  const isResult = /^results(?=$|[\\/])/.test(place) && startFolder === path.resolve(projectFolder)
  return path.relative('', isResult ? placeFor(place) : path.join(startFolder, place)) || '.'
}

/** Replaces `~` by the home folder, in case the shell has not done so. */
function meantPath(text: string): string {
  return text.replace(/^~(?=$|[\\/])/, () => homedir())
}

/**
 * Like `meantPath`, for something that must exist: if it is not in the user's folder, it may be in
 * the project's.
 */
export function meantInput(text: string): string {
  const place = meantPath(text)
  const usual = usualPlace(place)
  if (place === '' || path.isAbsolute(place) || existsSync(place) || !existsSync(usual))
    return place
  process.stderr.write(`${place} is not in ${process.cwd()}; taking ${usual}\n`)
  return usual
}

/**
 * Returns the files and folders that `*.png` or `photo ?.jpg` means, sorted as people do. The
 * shells of Windows leave this to programs.
 * @throws InvalidArgumentError if there are none
 */
function meantInputs(text: string): string[] {
  const place = meantPath(text)
  if (!/[*?]/.test(place) || existsSync(place)) return [meantInput(text)]
  // Brackets and the like are ordinary characters in the names of photos.
  const patternOf = (place: string) =>
    place
      .split(path.sep)
      .join('/')
      .replace(/[\\[\](){}!+@|]/g, '\\$&')
  const options = {
    expandDirectories: false,
    onlyFiles: false,
    caseSensitiveMatch: process.platform !== 'win32',
  }
  for (const one of [place, usualPlace(place)]) {
    const found = globSync(patternOf(one), options).map((file) => file.replace(/\/$/, ''))
    if (found.length > 0) return found.sort(byName)
  }
  throw new InvalidArgumentError(`No file in ${process.cwd()} has such a name.`)
}

/** Makes a command and all its subcommands read paths with `meantPath` or `meantInput`. */
export function takingPaths(command: Command): Command {
  for (const one of command.commands) takingPaths(one)
  for (const taken of [...command.options, ...command.registeredArguments]) {
    const meant = meaningOf(taken)
    if (!meant) continue
    const { parseArg } = taken
    taken.argParser<unknown>((text, before) => {
      if (taken.variadic && !parseArg)
        return [...((before as string[] | undefined) ?? []), ...meantInputs(text)]
      const value = meant(text)
      return parseArg ? parseArg(value, before) : value
    })
  }
  return command
}

/** How to read the value of an option or argument; null if it is no path. */
function meaningOf(taken: Option | Argument): ((text: string) => string) | null {
  const [flag, usage] =
    taken instanceof Option ? [taken.long, taken.flags] : [null, `<${taken.name()}>`]
  if (flag === '--dataset')
    return (text) => {
      const [prefix] = OWN_DATA.exec(text) ?? []
      return prefix === undefined ? text : `${prefix}${meantInput(text.slice(prefix.length))}`
    }
  if (!/<[^>]*(file|folder|image)/.test(usage)) return null
  return flag && WRITTEN.includes(flag) ? meantPath : meantInput
}
