/*
 * The entry point of Tabswarm as a library for other people's pages. A page can only start Web
 * Workers of its own origin, and bundlers move files around. So the training worker's script is a
 * string in one of the library's modules, and starts from a blob URL.
 */

import { fetchBackbone, openBrowserChargeStore } from '../../cluster/index.ts'
import { addDebugChannels, getErrorMessage, logIgnored } from '../../engine/index.ts'
import { createLibrary } from '../../library/api/library.ts'

let workerUrl: Promise<string> | null = null

function loadWorkerUrl(): Promise<string> {
  workerUrl ??= import('./worker.ts?text').then(({ default: text }) =>
    URL.createObjectURL(new Blob([text], { type: 'text/javascript' })),
  )
  workerUrl.catch(() => (workerUrl = null))
  return workerUrl
}

/** Without `String`, bundlers would take the folder for a file to copy. */
const labUrl = new URL('..', String(import.meta.url))

export const { simulate, join, loadModel } = createLibrary({
  cores: navigator.hardwareConcurrency || 1,
  chargeStore: openBrowserChargeStore(),
  lab: labUrl,
  loadBackbone: () => fetchBackbone(new URL('datasets/', labUrl).href),

  startWorker(onEvent, onBroken, datasetsUrl) {
    const workerPromise = loadWorkerUrl().then((url) => {
      const worker = new Worker(url, { name: addDebugChannels(datasetsUrl) })
      worker.onmessage = ({ data }) => onEvent(data)
      worker.onerror = ({ message }) =>
        onBroken(
          message ||
            'The training worker could not start. A Content-Security-Policy must allow worker-src blob:',
        )
      return worker
    })
    workerPromise.catch((error: unknown) =>
      onBroken(`The training worker could not be loaded: ${getErrorMessage(error)}`),
    )
    const withWorker = (action: (worker: Worker) => void) =>
      void workerPromise.then(action, logIgnored('run', 'starting the training worker'))
    return {
      post: (command, transfer = []) =>
        withWorker((worker) => worker.postMessage(command, transfer)),
      close: () => withWorker((worker) => worker.terminate()),
    }
  },
})

export { ConfigError } from '../../engine/index.ts'
