/* Workers in one process, to which things happen at chosen steps, as they do to tabs. */

import {
  type Backend,
  chooseBackend,
  type MetricEvent,
  openBackend,
  type RunConfig,
  type WorkerState,
} from '../../engine/index.ts'
import { createMemoryNetwork } from '../../p2p/index.ts'
import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import { summarizeRun } from '../results/summary.ts'
import { createRunWorker } from './run-worker.ts'
import type { RunWorker, RunWorkerOptions } from './types.ts'

export const simd = await openBackend(await chooseBackend('simd'))

const block = (out: number) => [
  { op: 'conv', out, stride: 2 },
  { op: 'batch-norm' },
  { op: 'relu' },
]
/** A small network that whitens and has BatchNorm, as ResNet20 in its recipe. */
export const smallNetwork = {
  model: 'own-layers',
  layers: JSON.stringify([...block(8), ...block(16), ...block(32), { op: 'mean-pool' }]),
  whitening: true,
}

/** `join` comes with what was stored last, or as a new worker. */
export interface Happening {
  step: number
  what: 'store' | 'leave' | 'join'
  worker: number
}

interface Watching {
  backendOf?(worker: number): Backend
  /** Sees each frame, and may return another in its place. */
  onFrame?(from: number, frame: ArrayBuffer): ArrayBuffer | undefined
  /** whether requests for a new roster are ignored */
  isDeaf?: boolean
  options?: Partial<RunWorkerOptions>
}

/** @param happenings in order, at ends of rounds. Worker 0 stays. */
export async function runCluster(
  config: RunConfig,
  happenings: Happening[] = [],
  { backendOf, onFrame, isDeaf, options }: Watching = {},
) {
  const ids = Array.from({ length: config.workers + 1 }, (_, worker) => `${worker}`)
  const network = createMemoryNetwork(ids)
  const [present, stored, pausedAt] = [
    new Map<number, RunWorker>(),
    new Map<number, WorkerState>(),
    new Map<number, number>(),
  ]
  const events: MetricEvent[] = []
  const running: Promise<unknown>[] = []
  let [number, failure]: [number, unknown] = [1, null]
  const newRoster = () => {
    const roster = { number: ++number, members: [...present.keys()].sort().map(String) }
    pausedAt.clear()
    for (const member of present.values()) member.changeRoster(roster, 'something has happened')
  }
  const add = async (
    worker: number,
    more: Pick<RunWorkerOptions, 'roster' | 'from' | 'joinsAs'>,
  ) => {
    const link = network.transport(ids[worker])
    const member = await createRunWorker({
      run: 'cluster',
      config,
      self: ids[worker],
      worker,
      transport: {
        onMessage: (handler) => link.onMessage(handler),
        send: (to, frame) => link.send(to, onFrame?.(worker, frame) ?? frame),
      },
      load: createDatasetLoader(),
      backend: backendOf?.(worker) ?? simd,
      renewRoster: () => isDeaf || newRoster(),
      onEvent: (event) => events.push(event),
      onPaused: (step) => pausedAt.set(worker, step),
      ...options,
      ...more,
    })
    present.set(worker, member)
    return member
  }
  const start = (member: RunWorker, until: number) => {
    member.runUntil(until)
    running.push(member.run().catch((error) => (failure ??= error)))
  }
  for (let worker = 0; worker < config.workers; worker++)
    await add(worker, { roster: { number, members: ids.slice(0, -1) } })
  for (const member of present.values()) start(member, 0)
  for (const { step, what, worker } of happenings) {
    for (const member of present.values()) member.runUntil(step)
    while (!failure && [...present.keys()].some((one) => pausedAt.get(one) !== step))
      await new Promise((go) => setTimeout(go))
    const [member, from] = [present.get(worker), stored.get(worker)]
    if (what === 'store' && member) stored.set(worker, await member.save())
    if (what === 'leave' && present.delete(worker)) member?.stop()
    const added =
      what === 'join' &&
      (await add(worker, {
        roster: { number, members: [ids[worker]] },
        from,
        joinsAs: from ? 'returned' : 'new',
      }))
    if (what !== 'store') newRoster()
    if (added) start(added, step)
  }
  for (const member of present.values()) member.runUntil(null)
  await Promise.all(running)
  const states = await Promise.all(
    [...present.values()].map((member) => member.save().finally(() => member.dispose())),
  )
  if (failure) throw failure
  const summary = summarizeRun(
    { run: 'cluster', simulated: false, config, backends: ids.slice(0, -1).map(() => null) },
    'finished',
    events,
  )
  return { summary, events, states }
}
