import { evaluationEvent, finishedEvent, stepEvent } from '../../cluster/results/events.fixture.ts'
import { simulateInThreads } from '../../cluster/threads/threads.fixture.ts'
import { parseRunConfig, yieldToMessages } from '../../engine/index.ts'
import { recordRun } from './results.ts'

// A test starts this program as a process of its own, to limit its memory. Its workers report a long run, but do not train.
const [root, workers, steps] = process.argv.slice(2)
const config = parseRunConfig({ workers: Number(workers), steps: Number(steps) })
const choice = { name: 'simd', reason: 'a test', adapter: null, hardware: false, selfTest: null } as const

/** Sends the messages of a thread that trains. */
function startThread() {
  const { port1, port2 } = new MessageChannel()
  const ranks = Array.from({ length: config.workers }, (_, rank) => rank)
  port2.onmessage = async ({ data }) => {
    if (data.type === 'prepare') port2.postMessage({ type: 'ready', facts: { shards: [], selfTest: null } })
    // A run of more than a few seconds is checkpointed, and does not end before the thread has answered.
    if (data.type === 'runUntil') port2.postMessage({ type: 'limited', step: config.steps })
    if (data.type === 'save') port2.postMessage({ type: 'saved', worker: null })
    if (data.type !== 'run') return
    for (let step = 1; step <= config.steps; step++) {
      port2.postMessage({ type: 'metrics', events: ranks.map((rank) => stepEvent(rank, step)) })
      await yieldToMessages()
    }
    port2.postMessage({ type: 'metrics', events: ranks.map((rank) => evaluationEvent(rank, config.steps)) })
    port2.postMessage({ type: 'metrics', events: ranks.map((rank) => finishedEvent(rank, config.steps)) })
    port2.postMessage({ type: 'ended', finished: true, simulatedTime: undefined })
  }
  return { port: port1, end: () => port1.close() }
}

await recordRun({ root, progress: { event: () => {}, done: () => {} }, signal: new AbortController().signal }, (recorder) =>
  simulateInThreads({ run: 'long', config, choice, threads: 1, startThread, ...recorder }),
)
