// @ts-check
// How a step of set-up runs other programs, and shows that it is still working.
import { spawn, spawnSync } from 'node:child_process'
import { projectFolder, SetupError } from './project.mjs'

const HEARTBEAT_MS = 5_000
/**
 * Programs of set-up do not get these variables. npm passes its settings on to scripts in the first
 * three: a nested npm would refuse the first with EALLOWSCRIPTS (npm/cli#9912), and with the others
 * download to another folder, or not at all. With the last, Vite would build React's development
 * version.
 */
const WITHHELD_VARIABLES = [
  'npm_config_allow_scripts',
  'npm_config_pack_destination',
  'npm_config_dry_run',
  'node_env',
]
const ENDING_SIGNALS = /** @type {const} */ (['SIGINT', 'SIGTERM'])

export function createProgramEnvironment() {
  const variables = Object.entries(process.env)
  return Object.fromEntries(
    variables.filter(([name]) => !WITHHELD_VARIABLES.includes(name.toLowerCase())),
  )
}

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
  const env = createProgramEnvironment()
  /** @type {import('node:child_process').SpawnOptions} */
  const options = { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] }
  // On Windows, npm is a script for the shell, and Node warns of separate arguments for a shell
  // (DEP0190).
  const needsShell = process.platform === 'win32' && command === 'npm'
  const child = needsShell
    ? spawn([command, ...args].join(' '), { ...options, shell: true })
    : spawn(command, args, options)
  endWithThisProcess(child, needsShell)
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

/**
 * After Ctrl-C, npm would finish its downloads unseen, and then delete what it has installed, under
 * the hands of the next start. So it is killed; the next start installs what is missing.
 * @param {import('node:child_process').ChildProcess} child
 * @param {boolean} isWindowsShell
 */
function endWithThisProcess(child, isWindowsShell) {
  const stopListening = () => {
    for (const signal of ENDING_SIGNALS) process.off(signal, end)
  }
  /** @param {NodeJS.Signals} signal */
  function end(signal) {
    stopListening()
    if (isWindowsShell) spawnSync('taskkill', ['/pid', String(child.pid), '/t', '/f'])
    else child.kill('SIGKILL')
    // A listener turns off the signal's usual effect, which this process must still have.
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal)
  }
  // It comes first, so that it still counts the listeners that are called only once.
  for (const signal of ENDING_SIGNALS) process.prependListener(signal, end)
  child.once('close', stopListening)
}

/** @param {number} startedAt */
export const seconds = (startedAt) => `${((performance.now() - startedAt) / 1000).toFixed(1)} s`
