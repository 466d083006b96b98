import type { PeerId, SwitchboardHello, SwitchboardLink } from '../../../p2p/index.ts'

/*
 * A SharedWorker for all tabs of a browser. It gives each pair of training threads in the same run
 * the two ends of a MessageChannel, because ports cannot get from tab to tab in any other way. The
 * messages between them do not pass through here.
 */

const portsByRun = new Map<string, Map<PeerId, MessagePort>>()

export function connect(workerPort: MessagePort): void {
  let unregister = () => {}
  workerPort.onmessage = ({ data }: MessageEvent<SwitchboardHello | null>) => {
    unregister()
    // A message of null means that the worker is leaving.
    if (!data) return workerPort.close()
    const { run, self: ownId } = data
    const portsByPeer = portsByRun.get(run) ?? new Map<PeerId, MessagePort>()
    portsByRun.set(run, portsByPeer)
    // Removes the port of a dead training worker that this one replaces.
    portsByPeer.delete(ownId)
    for (const [peer, peerPort] of portsByPeer) {
      const { port1, port2 } = new MessageChannel()
      workerPort.postMessage({ peer } satisfies SwitchboardLink, [port1])
      peerPort.postMessage({ peer: ownId } satisfies SwitchboardLink, [port2])
    }
    /** Null tells the worker that it has all links to the peers that are already there. */
    workerPort.postMessage(null)
    portsByPeer.set(ownId, workerPort)
    unregister = () => {
      if (portsByPeer.get(ownId) === workerPort) portsByPeer.delete(ownId)
      if (portsByPeer.size === 0) portsByRun.delete(run)
    }
  }
}

Object.assign(globalThis, {
  onconnect: ({ ports: [workerPort] }: MessageEvent) => connect(workerPort),
})
