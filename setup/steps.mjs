// @ts-check
// How a step of set-up runs other programs, and shows that it is still working.
import { spawn } from 'node:child_process'
import { projectFolder, SetupError } from './project.mjs'

const HEARTBEAT_MS = 5_000
/**
 * npm passes its settings on to scripts in these variables. A nested npm would refuse the first
 * with EALLOWSCRIPTS (npm/cli#9912). With the others, it would download to another folder, or not
 * at all.
 */
const OUTER_NPM_SETTINGS = [
  'npm_config_allow_scripts',
  'npm_config_pack_destination',
  'npm_config_dry_run',
]

/** @typedef {(line: string) => void} Log */

/**
 * Logs the title of a step when it begins, and again every few seconds.
 * @template Result
 * @param {string} title
 * @param {Log} log
 * @param {() => Promise<Result>} work
 */
export async function runStep(title, log, work) {
  const startedAt = performance.now()
  log(title)
  const heartbeat = setInterval(
    () => log(`still ${title}, ${Math.round((performance.now() - startedAt) / 1000)} s`),
    HEARTBEAT_MS,
  )
  try {
    return await work()
  } finally {
    clearInterval(heartbeat)
  }
}

/**
 * Runs a program. What it prints is only shown if it fails.
 * @param {string} command
 * @param {string[]} args
 * @param {string} failure the message if it fails
 * @returns {Promise<void>}
 */
export function runProgram(command, args, failure, { cwd = projectFolder } = {}) {
  const env = Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !OUTER_NPM_SETTINGS.includes(name.toLowerCase()),
    ),
  )
  /** @type {import('node:child_process').SpawnOptions} */
  const options = { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] }
  // On Windows, npm is a script for the shell, and Node warns of separate arguments for a shell
  // (DEP0190).
  const needsShell = process.platform === 'win32' && command === 'npm'
  const child = needsShell
    ? spawn([command, ...args].join(' '), { ...options, shell: true })
    : spawn(command, args, options)
  /** @type {Buffer[]} */
  const output = []
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (chunk) => output.push(chunk))
  return new Promise((resolve, reject) => {
    child.on('error', (error) =>
      reject(new SetupError(`${failure} (${command}: ${error.message})`)),
    )
    child.on('close', (code, signal) => {
      if (code === 0) return resolve()
      process.stderr.write(Buffer.concat(output))
      reject(new SetupError(`${failure} (${command} ended with ${signal ?? code})`))
    })
  })
}

/** @param {number} startedAt */
export const seconds = (startedAt) => `${((performance.now() - startedAt) / 1000).toFixed(1)} s`
