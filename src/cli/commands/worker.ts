import { availableParallelism, hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command, Option } from 'commander'
import { ConfigError, imagesOf } from '../../engine/index.ts'
import type { TableWords } from '../../form/index.ts'
import { renewIceServers } from '../../p2p/index.ts'
import { parseWholeFrom1 } from '../flags/flag-values.ts'
import { interruptSignal } from '../system/interrupt.ts'
import { addCellFlags, refuseTableFlags } from '../tables/choice.ts'

interface WorkerFlags extends TableWords {
  dataset?: string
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
export function workerCommand(): Command {
  const command = new Command('worker')
    .description('Join a room and train in it without a browser, for example on a server')
    .requiredOption('--join <link>', 'link to the room, from “Copy link” in the dashboard')
    .option('--count <number>', 'number of workers', parseWholeFrom1('--count'), 1)
    .option('--name <name>', 'name that others see', hostname().split('.')[0])
    .option('--cores <number>', 'CPU cores to train on, for all workers together', parseWholeFrom1('--cores'), availableParallelism())
    .addOption(
      new Option('--backend <name>', 'engine to train with, unless the run names one; auto uses a GPU if there is one')
        .choices(['auto', 'wgsl', 'simd'])
        .default('auto'),
    )
    .option('--state <folder>', 'folder for the state of the workers, so that they can continue their run after a crash')
    .option('--dataset <place>', 'data of your own, which stays on this machine: table:FILE, folder:PATH or texts:PATH')
  return addCellFlags(command).action((flags: WorkerFlags) => work(flags))
}

async function work({ join, count, name, cores, backend, state, dataset, ...words }: WorkerFlags): Promise<void> {
  if (dataset === undefined) refuseTableFlags(words)
  else if (count > 1)
    throw new ConfigError([{ field: '--count', message: `got ${count}; allowed with --dataset: 1, because the data is one owner's` }])
  const signal = interruptSignal()
  const say = (sentence: string) => void process.stderr.write(`${sentence}\n`)
  // These modules are slow to load, and other commands do not need them.
  const { readInvitation } = await import('../worker/invitation.ts')
  const { leave, startWorkers } = await import('../worker/start-workers.ts')
  const { WorkerLog } = await import('../worker/worker-log.ts')
  const { auditOf, bring } = await import('../../library/index.ts')
  const data = dataset === undefined ? undefined : await (await import('../worker/own-data.ts')).readOwnData(dataset, words)
  for (const note of data?.notes ?? []) say(note)
  const invitation = await readInvitation(join, say, signal)
  const nameOf = (worker: number) => (count === 1 ? name : `${name} ${worker + 1}`)
  const broken = new AbortController()
  const over = AbortSignal.any([signal, broken.signal])
  const workers = startWorkers({ invitation, count, nameOf, cores, backend, state, data, onBroken: (error) => broken.abort(error) })
  const askAgain = () =>
    readInvitation(join, () => {}, signal).then(
      ({ iceServers }) => iceServers,
      () => [],
    )
  renewIceServers(askAgain, workers[0].tab.room, invitation.iceServers)
  const log = new WorkerLog(workers)
  const isOut = () => workers.every(({ tab }) => tab.room.getState().phase === 'left')
  let hasBrought = false
  let audited = ''
  let hasEntered = invitation.lostRelays.length === 0
  for (const startedAtMs = performance.now(); !over.aborted && !isOut(); ) {
    log.update()
    const { phase, signaling } = workers[0].tab.room.getState()
    if (data && phase === 'joined' && !hasBrought) {
      hasBrought = true
      bring(workers[0].tab, data).catch((error) => broken.abort(error))
    }
    const { run } = workers[0].tab.coordinator.getState()
    if (run && run.config.table !== audited) {
      audited = run.config.table
      for (const warning of auditOf(workers[0].tab, data ?? null, imagesOf(run.config).layout)) log.say(warning)
    }
    hasEntered ||= phase === 'joined'
    if (!hasEntered && signaling === 'connected' && performance.now() - startedAtMs > ENTER_LIMIT_MS)
      broken.abort(
        new UnreachableError(
          `no tab of this room can be reached from here, and its only relay, ${invitation.lostRelays[0]}, works in browsers only. Add one over UDP to the lab (--ice turn:user:password@host:port), or join with a browser.`,
        ),
      )
    await sleep(LOOK_EVERY_MS, undefined, { signal: over }).catch(() => {})
  }
  log.update()
  await leave(workers)
  // If a thread stopped, this process exits with an error, so that systemd or the like starts it again.
  broken.signal.throwIfAborted()
  log.say('Left the room.')
}
