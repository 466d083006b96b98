/*
 * The library in the pages of others. A page can only start workers of its own origin, and bundlers
 * move files around. So the training worker is a text in one of the library's modules, and starts
 * from a blob.
 */

import { fetchBackbone } from '../../cluster/index.ts'
import { addDebugChannels, logIgnored, messageOf } from '../../engine/index.ts'
import { createLibrary } from '../../library/api/library.ts'

let workerUrl: Promise<string> | null = null

function loadWorker(): Promise<string> {
  workerUrl ??= import('./worker.ts?text').then(({ default: text }) =>
    URL.createObjectURL(new Blob([text], { type: 'text/javascript' })),
  )
  workerUrl.catch(() => (workerUrl = null))
  return workerUrl
}

/** Without `String`, bundlers would take the folder for a file to copy. */
const lab = new URL('..', String(import.meta.url))

export const { simulate, join, loadModel } = createLibrary({
  cores: navigator.hardwareConcurrency || 1,
  lab,
  loadBackbone: () => fetchBackbone(new URL('datasets/', lab).href),

  startWorker(onEvent, onBroken, datasetsUrl) {
    const starting = loadWorker().then((url) => {
      const worker = new Worker(url, { name: addDebugChannels(datasetsUrl) })
      worker.onmessage = ({ data }) => onEvent(data)
      worker.onerror = ({ message }) =>
        onBroken(
          message ||
            'The training worker could not start. A Content-Security-Policy must allow worker-src blob:',
        )
      return worker
    })
    starting.catch((error: unknown) =>
      onBroken(`The training worker could not be loaded: ${messageOf(error)}`),
    )
    const use = (what: (worker: Worker) => void) =>
      void starting.then(what, logIgnored('run', 'starting the training worker'))
    return {
      post: (command, transfer = []) => use((worker) => worker.postMessage(command, transfer)),
      close: () => use((worker) => worker.terminate()),
    }
  },
})

export { ConfigError } from '../../engine/index.ts'
