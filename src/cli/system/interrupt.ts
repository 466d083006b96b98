import { isatty } from 'node:tty'

/**
 * npm passes on a SIGTERM that its whole process group has got, so one request can arrive twice.
 */
const ECHO_MS = 1_000
const parent = process.ppid

/**
 * Fires when the user presses Ctrl-C, the process is asked to end, or the terminal that shows its
 * output is closed. A second Ctrl-C ends it at once. Under `nohup`, it outlives its terminal.
 */
export function interruptSignal(): AbortSignal {
  const controller = new AbortController()
  const stop = () => {
    if (!controller.signal.aborted)
      process.stderr.write('\nStopping. Press Ctrl-C again to quit now.\n')
    controller.abort(new Interrupted())
    setTimeout(() => process.off('SIGTERM', stop), ECHO_MS).unref()
  }
  process.once('SIGINT', stop).on('SIGTERM', stop)
  // npm signals only the shell between it and this process, and dash dies of that without passing
  // it on.
  const isUnderNpm = ['lab', 'npx'].includes(process.env.npm_lifecycle_event ?? '')
  const watch = isUnderNpm
    ? setInterval(
        () => process.ppid !== parent && !controller.signal.aborted && stop(),
        200,
      ).unref()
    : undefined
  // Node forgets that nohup has told it to ignore this signal. But nohup also takes the output away
  // from the terminal.
  process.on('SIGHUP', isatty(1) || isatty(2) ? stop : () => clearInterval(watch))
  return controller.signal
}

export class Interrupted extends Error {
  readonly kind = 'interrupted'
  constructor() {
    super('Interrupted.')
  }
}
