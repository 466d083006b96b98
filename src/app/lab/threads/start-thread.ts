import type { StartThread } from '../../../cluster/index.ts'

/** The first and only message to a thread. Everything else goes through the port. */
export interface PageThreadStart {
  port: MessagePort
  datasetsUrl: string
}

/** Starts threads in the browser, which run thread.ts. */
export const threadsIn =
  (datasetsUrl: string): StartThread =>
  (onBroken) => {
    const worker = new Worker(new URL('./thread.ts', import.meta.url), { type: 'module' })
    worker.onerror = ({ message }) => onBroken(new Error(message || 'the script of a thread could not be loaded'))
    const { port1, port2 } = new MessageChannel()
    worker.postMessage({ port: port2, datasetsUrl } satisfies PageThreadStart, [port2])
    return {
      port: port1,
      end() {
        port1.close()
        worker.terminate()
      },
    }
  }
