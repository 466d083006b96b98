/*
 * `lab worker` joins a room, which is a group of browser tabs that train together, and trains there
 * without a browser until it is stopped.
 */

import { availableParallelism, hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command, Option } from 'commander'
import { logIgnored } from '../../engine/index.ts'
import { renewIceServers } from '../../p2p/index.ts'
import { type Extras, findInExtras } from '../extras.ts'
import { createPositiveIntegerParser } from '../flags/flag-values.ts'
import { createInterruptSignal } from '../system/interrupt.ts'

interface WorkerFlags extends Record<string, unknown> {
  join: string
  count: number
  name: string
  cores: number
  backend: 'auto' | 'wgsl' | 'simd'
  state?: string
}

const POLL_INTERVAL_MS = 1_000
/** How long a worker tries to enter a room whose TURN relays it cannot use. */
const JOIN_TIMEOUT_MS = 60_000

/** The worker cannot reach the room. */
class UnreachableError extends Error {
  readonly kind = 'unreachable'
}

export function createWorkerCommand(extras: Extras): Command {
  const command = new Command('worker')
    .description('Join a room and train in it without a browser, for example on a server')
    .requiredOption('--join <link>', 'link to the room, from “Copy link” in the dashboard')
    .option('--count <number>', 'number of workers', createPositiveIntegerParser('--count'), 1)
    .option('--name <name>', 'name that others see', hostname().split('.')[0])
    .option(
      '--cores <number>',
      'CPU cores to train on, for all workers together',
      createPositiveIntegerParser('--cores'),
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
  return command.action((flags: WorkerFlags) => runWorkers(extras, flags))
}

async function runWorkers(extras: Extras, flags: WorkerFlags): Promise<void> {
  const { join: roomLink, count: workerCount, name, cores, backend, state: stateFolder } = flags
  const interruptSignal = createInterruptSignal()
  const printLine = (sentence: string) => void process.stderr.write(`${sentence}\n`)
  // These modules are slow to load, and other commands do not need them.
  const { readInvitation } = await import('../worker/invitation.ts')
  const { leaveRoom, startHeadlessWorkers } = await import('../worker/start-workers.ts')
  const { WorkerLog } = await import('../worker/worker-log.ts')
  // A plug-in may return a function that offers the user's own data to the room.
  const offerData = await findInExtras(extras, (extra) => extra.worker?.open(flags, printLine))
  const invitation = await readInvitation(roomLink, printLine, interruptSignal)
  const getWorkerName = (workerIndex: number) =>
    workerCount === 1 ? name : `${name} ${workerIndex + 1}`
  const failureController = new AbortController()
  const stopSignal = AbortSignal.any([interruptSignal, failureController.signal])
  const workers = startHeadlessWorkers({
    invitation,
    count: workerCount,
    getWorkerName,
    cores,
    backend,
    stateFolder,
    extras: extras.room,
    onThreadError: (error) => failureController.abort(error),
  })
  const fetchIceServers = () =>
    readInvitation(roomLink, () => {}, interruptSignal).then(
      ({ iceServers }) => iceServers,
      () => [],
    )
  renewIceServers(fetchIceServers, workers[0].tab.room, invitation.iceServers)
  const log = new WorkerLog(workers)
  const haveAllLeft = () => workers.every(({ tab }) => tab.room.getState().phase === 'left')
  let isReachable = invitation.unusableRelays.length === 0
  const startedAtMs = performance.now()
  while (!stopSignal.aborted && !haveAllLeft()) {
    log.update()
    const { phase, signaling } = workers[0].tab.room.getState()
    if (phase === 'joined')
      offerData?.(workers[0].tab, (sentence) => log.print(sentence)).catch((error) =>
        failureController.abort(error),
      )
    isReachable ||= phase === 'joined'
    if (
      !isReachable &&
      signaling === 'connected' &&
      performance.now() - startedAtMs > JOIN_TIMEOUT_MS
    )
      failureController.abort(
        new UnreachableError(
          `no tab of this room can be reached from here, and its only relay, ${invitation.unusableRelays[0]}, works in browsers only. Add one over UDP to the lab (--ice turn:user:password@host:port), or join with a browser.`,
        ),
      )
    await sleep(POLL_INTERVAL_MS, undefined, { signal: stopSignal }).catch(
      logIgnored('system', 'waiting'),
    )
  }
  log.update()
  await leaveRoom(workers)
  // If a thread stopped, this process exits with an error, so that systemd or the like starts it
  // again.
  failureController.signal.throwIfAborted()
  log.print('Left the room.')
}
