/*
 * The entry point of the command line. It runs a command, and turns its errors into messages and
 * exit codes.
 */

import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { commandExtras } from '../extras/commands.ts'
import { truncateLongLines } from './help/help-style.ts'
import { createLabProgram, refuseMangledFlags } from './program.ts'
import { Interrupted } from './system/interrupt.ts'
import {
  commandName,
  isPackage,
  projectFolder,
  quoteShellWord,
  userFolder,
} from './system/paths.ts'
import { setUpNodeGpu } from './system/set-up.ts'
import { watchStandardStreams } from './system/standard-streams.ts'
import { enableWideSimd } from './system/wide-vectors.ts'
import { isDiskFull } from './system/write-error.ts'
import { endDawnThreads } from './threads/end-thread.ts'

/** The exit code that shells report for a process killed by SIGINT, which Ctrl-C sends: 128 + 2. */
const SIGINT_EXIT_CODE = 130

watchStandardStreams()

// Relative paths on the command line are relative to where the user is.
process.chdir(userFolder)

try {
  enableWideSimd()
  setUpNodeGpu()
  refuseMangledFlags(process.argv.slice(2))
  await createLabProgram(commandExtras).parseAsync()
} catch (error) {
  if (error instanceof Interrupted) {
    process.stderr.write(`${error.message}\n`)
    process.exitCode = SIGINT_EXIT_CODE
  } else {
    // Errors with a `kind` tell the user what to do. Any other error is a bug in the lab, and keeps
    // its stack trace.
    if (!(error instanceof Error)) throw error
    const text =
      'kind' in error ? error.message : (explainFullDisk(error) ?? explainMissingPackage(error))
    if (text === null) throw error
    for (const line of truncateLongLines(text).split('\n'))
      process.stderr.write(`${commandName}: ${line}\n`)
    process.exitCode = 1
  }
}

// The command is over, so threads and connections that are still open must not keep the process
// alive.
await endDawnThreads()
process.stdout.write('', () => process.exit())

/** A full disk can also stop a download, a lock file or a database; null for any other error. */
function explainFullDisk(error: NodeJS.ErrnoException): string | null {
  if (!isDiskFull(error)) return null
  return `the disk is full (${error.message}). Free some space there, and repeat the command`
}

/**
 * Says how to install a missing package; null for any other error. Packages are missing after
 * `npm install --omit=optional`, or because few people need them.
 */
function explainMissingPackage(error: Error & { code?: string }): string | null {
  const packageName =
    error.code === 'ERR_MODULE_NOT_FOUND' &&
    /Cannot find package '([^']+)'/.exec(error.message)?.[1]
  if (!isPackage || !packageName) return null
  const { optionalDependencies, devDependencies } = JSON.parse(
    readFileSync(path.join(projectFolder, 'package.json'), 'utf8'),
  )
  const versionSuffix =
    { ...devDependencies, ...optionalDependencies }[packageName]?.replace('^', '@') ?? ''
  // The package must be installed where the lab is. Only a global installation has no package.json
  // there.
  const installingProject = path.resolve(projectFolder, '../..')
  const locationFlag = existsSync(path.join(installingProject, 'package.json'))
    ? `--prefix ${quoteShellWord(installingProject)}`
    : '--global'
  return `this needs the package ${packageName}, which is not installed. To add it: npm install ${locationFlag} ${packageName}${versionSuffix}`
}
