import { isatty } from 'node:tty'

/**
 * npm passes on a SIGTERM that its whole process group has got, so one can arrive twice within this
 * time.
 */
const DUPLICATE_SIGTERM_MS = 1_000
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
  // npm signals only the shell between it and this process, and dash dies of that without passing
  // it on. So under npm, a change of the parent process counts as an interrupt.
  const isUnderNpm = ['lab', 'npx'].includes(process.env.npm_lifecycle_event ?? '')
  const parentWatcher = isUnderNpm
    ? setInterval(
        () => process.ppid !== originalParentPid && !controller.signal.aborted && stop(),
        200,
      ).unref()
    : undefined
  // Node forgets that nohup has told it to ignore this signal. But nohup also takes the output away
  // from the terminal.
  process.on('SIGHUP', isatty(1) || isatty(2) ? stop : () => clearInterval(parentWatcher))
  return controller.signal
}

export class Interrupted extends Error {
  readonly kind = 'interrupted'
  constructor() {
    super('Interrupted.')
  }
}
