import { expose, type Remote, releaseProxy } from 'comlink'
import { evaluationEvent, finishedEvent, stepEvent } from '../../cluster/results/events.fixture.ts'
import type { ThreadListener } from '../../cluster/threads/serve-thread.ts'
import { simulateInThreads } from '../../cluster/threads/threads.fixture.ts'
import { parseRunConfig } from '../../engine/index.ts'
import { recordRun } from './results.ts'

// A test starts this program as a process of its own, to limit its memory. Its workers report a
// long run, but do not train.
const [root, workers, steps] = process.argv.slice(2)
const config = parseRunConfig({ workers: Number(workers), steps: Number(steps) })
const choice = {
  name: 'simd',
  reason: 'a test',
  adapter: null,
  hardware: false,
  selfTest: null,
} as const

/** Stands for a thread that trains. */
function startThread() {
  const { port1, port2 } = new MessageChannel()
  const ranks = Array.from({ length: config.workers }, (_, rank) => rank)
  let listener: Remote<ThreadListener>
  const functions = {
    prepare(_: unknown, given: typeof listener) {
      listener = given
      return { shards: [], selfTest: null }
    },
    // A run of more than a few seconds is checkpointed, and does not end before the thread has
    // answered.
    runUntil: () => config.steps,
    save: () => null,
    stop() {},
    async run() {
      for (let step = 1; step <= config.steps; step++)
        await listener.onEvents(ranks.map((rank) => stepEvent(rank, step)))
      await listener.onEvents(ranks.map((rank) => evaluationEvent(rank, config.steps)))
      await listener.onEvents(ranks.map((rank) => finishedEvent(rank, config.steps)))
      return { finished: true }
    },
  }
  expose(functions, port2)
  const end = () => {
    // A real thread closes the listener's channel when it ends. Left open, that would keep this
    // process alive.
    listener[releaseProxy]()
    port1.close()
  }
  return { port: port1, end }
}

await recordRun(
  {
    root,
    progress: { handleEvent: () => {}, finish: () => {} },
    signal: new AbortController().signal,
  },
  (recorder) =>
    simulateInThreads({ run: 'long', config, choice, threads: 1, startThread, ...recorder }),
)
