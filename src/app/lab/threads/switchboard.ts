import type { PeerId, SwitchboardHello, SwitchboardLink } from '../../../p2p/index.ts'

/*
 * A shared worker for all tabs of a browser. It gives each pair of training workers in the same run
 * the two ends of a message channel, because ports cannot get from tab to tab in any other way. The
 * messages between them do not pass through here.
 */

const runs = new Map<string, Map<PeerId, MessagePort>>()

export function connect(worker: MessagePort): void {
  let leave = () => {}
  worker.onmessage = ({ data }: MessageEvent<SwitchboardHello | null>) => {
    leave()
    if (!data) return worker.close()
    const { run, self } = data
    const workers = runs.get(run) ?? new Map<PeerId, MessagePort>()
    runs.set(run, workers)
    // Removes the port of a dead training worker that this one replaces.
    workers.delete(self)
    for (const [peer, other] of workers) {
      const { port1, port2 } = new MessageChannel()
      worker.postMessage({ peer } satisfies SwitchboardLink, [port1])
      other.postMessage({ peer: self } satisfies SwitchboardLink, [port2])
    }
    worker.postMessage(null)
    workers.set(self, worker)
    leave = () => {
      if (workers.get(self) === worker) workers.delete(self)
      if (workers.size === 0) runs.delete(run)
    }
  }
}

Object.assign(globalThis, { onconnect: ({ ports: [worker] }: MessageEvent) => connect(worker) })
