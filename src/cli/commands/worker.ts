import { availableParallelism, hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command, Option } from 'commander'
import { logIgnored } from '../../engine/index.ts'
import { renewIceServers } from '../../p2p/index.ts'
import { type Extras, firstOf } from '../extras.ts'
import { parseWholeFrom1 } from '../flags/flag-values.ts'
import { interruptSignal } from '../system/interrupt.ts'

interface WorkerFlags extends Record<string, unknown> {
  join: string
  count: number
  name: string
  cores: number
  backend: 'auto' | 'wgsl' | 'simd'
  state?: string
}

const LOOK_EVERY_MS = 1_000
/** How long a worker tries to enter a room whose relays it cannot use. */
const ENTER_LIMIT_MS = 60_000

/** The worker cannot reach the room. */
class UnreachableError extends Error {
  readonly kind = 'unreachable'
}

/** `lab worker`: trains in a room without a browser, until it is stopped. */
export function workerCommand(extras: Extras): Command {
  const command = new Command('worker')
    .description('Join a room and train in it without a browser, for example on a server')
    .requiredOption('--join <link>', 'link to the room, from “Copy link” in the dashboard')
    .option('--count <number>', 'number of workers', parseWholeFrom1('--count'), 1)
    .option('--name <name>', 'name that others see', hostname().split('.')[0])
    .option(
      '--cores <number>',
      'CPU cores to train on, for all workers together',
      parseWholeFrom1('--cores'),
      availableParallelism(),
    )
    .addOption(
      new Option(
        '--backend <name>',
        'engine to train with, unless the run names one; auto uses a GPU if there is one',
      )
        .choices(['auto', 'wgsl', 'simd'])
        .default('auto'),
    )
    .option(
      '--state <folder>',
      'folder for the state of the workers, so that they can continue their run after a crash',
    )
  for (const extra of extras.commands) extra.worker?.addFlags(command)
  return command.action((flags: WorkerFlags) => work(extras, flags))
}

async function work(extras: Extras, flags: WorkerFlags): Promise<void> {
  const { join, count, name, cores, backend, state } = flags
  const signal = interruptSignal()
  const say = (sentence: string) => void process.stderr.write(`${sentence}\n`)
  // These modules are slow to load, and other commands do not need them.
  const { readInvitation } = await import('../worker/invitation.ts')
  const { leave, startWorkers } = await import('../worker/start-workers.ts')
  const { WorkerLog } = await import('../worker/worker-log.ts')
  const bring = await firstOf(extras, (extra) => extra.worker?.open(flags, say))
  const invitation = await readInvitation(join, say, signal)
  const nameOf = (worker: number) => (count === 1 ? name : `${name} ${worker + 1}`)
  const broken = new AbortController()
  const over = AbortSignal.any([signal, broken.signal])
  const workers = startWorkers({
    invitation,
    count,
    nameOf,
    cores,
    backend,
    state,
    extras: extras.room,
    onBroken: (error) => broken.abort(error),
  })
  const askAgain = () =>
    readInvitation(join, () => {}, signal).then(
      ({ iceServers }) => iceServers,
      () => [],
    )
  renewIceServers(askAgain, workers[0].tab.room, invitation.iceServers)
  const log = new WorkerLog(workers)
  const isOut = () => workers.every(({ tab }) => tab.room.getState().phase === 'left')
  let hasEntered = invitation.lostRelays.length === 0
  for (const startedAtMs = performance.now(); !over.aborted && !isOut(); ) {
    log.update()
    const { phase, signaling } = workers[0].tab.room.getState()
    if (phase === 'joined')
      bring?.(workers[0].tab, (sentence) => log.say(sentence)).catch((error) => broken.abort(error))
    hasEntered ||= phase === 'joined'
    if (
      !hasEntered &&
      signaling === 'connected' &&
      performance.now() - startedAtMs > ENTER_LIMIT_MS
    )
      broken.abort(
        new UnreachableError(
          `no tab of this room can be reached from here, and its only relay, ${invitation.lostRelays[0]}, works in browsers only. Add one over UDP to the lab (--ice turn:user:password@host:port), or join with a browser.`,
        ),
      )
    await sleep(LOOK_EVERY_MS, undefined, { signal: over }).catch(logIgnored('system', 'waiting'))
  }
  log.update()
  await leave(workers)
  // If a thread stopped, this process exits with an error, so that systemd or the like starts it
  // again.
  broken.signal.throwIfAborted()
  log.say('Left the room.')
}
