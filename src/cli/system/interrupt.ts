import { isatty } from 'node:tty'

/**
 * When a whole process group gets SIGTERM, npm also forwards the signal, so this process gets it
 * twice. A second SIGTERM within this time counts as such a duplicate.
 */
const DUPLICATE_SIGTERM_MS = 1_000
const PARENT_POLL_MS = 200
const STDOUT_FD = 1
const STDERR_FD = 2
const originalParentPid = process.ppid

/**
 * Returns a signal that aborts when the user presses Ctrl-C, the process is asked to end, or the
 * terminal that shows its output is closed. A second Ctrl-C ends the process at once. Under
 * `nohup`, the process outlives its terminal.
 */
export function createInterruptSignal(): AbortSignal {
  const controller = new AbortController()
  const stop = () => {
    if (!controller.signal.aborted)
      process.stderr.write('\nStopping. Press Ctrl-C again to quit now.\n')
    controller.abort(new Interrupted())
    setTimeout(() => process.off('SIGTERM', stop), DUPLICATE_SIGTERM_MS).unref()
  }
  process.once('SIGINT', stop).on('SIGTERM', stop)
  // npm starts this process through a shell, and sends signals only to that shell. The shell dash
  // exits without forwarding them. So under npm, a change of the parent counts as an interrupt.
  const isUnderNpm = ['lab', 'npx'].includes(process.env.npm_lifecycle_event ?? '')
  const stopIfOrphaned = () => {
    if (process.ppid !== originalParentPid && !controller.signal.aborted) stop()
  }
  const parentWatcher = isUnderNpm ? setInterval(stopIfOrphaned, PARENT_POLL_MS).unref() : undefined
  // Node does not inherit nohup's instruction to ignore SIGHUP. But nohup also redirects the output,
  // so a process that does not write to a terminal keeps running, even once its parent is gone.
  const writesToTerminal = isatty(STDOUT_FD) || isatty(STDERR_FD)
  process.on('SIGHUP', writesToTerminal ? stop : () => clearInterval(parentWatcher))
  return controller.signal
}

export class Interrupted extends Error {
  readonly kind = 'interrupted'
  constructor() {
    super('Interrupted.')
  }
}
