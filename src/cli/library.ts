/*
 * The library in Node. Data sets are files of this computer, and WebRTC is loaded only for a room.
 */

import { availableParallelism } from 'node:os'
import { createLibrary } from '../library/api/library.ts'
import { ensureBackbone } from './datasets/backbone.ts'
import { startTrainingThread } from './worker/start-training-thread.ts'

/** Rooms that need the globals of a page. */
let rooms = 0
let takeGlobalsBack = () => {}

export const { simulate, join, loadModel } = createLibrary({
  cores: availableParallelism(),
  lab: null,
  loadBackbone: () => ensureBackbone(),

  startWorker(onEvent, onBroken, datasetsUrl) {
    const { port1, port2 } = new MessageChannel()
    const workers = [
      { port: port2, folder: null, keepsModel: true, hasOwnFiles: datasetsUrl === '' },
    ]
    // As in `lab simulate`, a GPU is used only when it is asked for, because it rounds differently.
    const thread = startTrainingThread({ backend: 'simd', workers }, ({ message }) =>
      onBroken(message),
    )
    port1.onmessage = ({ data }) => onEvent(data)
    return {
      post: (command, transfer = []) => port1.postMessage(command, transfer),
      close() {
        port1.close()
        thread.end()
      },
    }
  },

  async openWebRtc(all) {
    const [{ providePageGlobals }, { usableServers }] = await Promise.all([
      import('./worker/page-globals.ts'),
      import('./worker/invitation.ts'),
    ])
    if (rooms++ === 0) takeGlobalsBack = providePageGlobals()
    return {
      iceServers: usableServers(all, () => {}).iceServers,
      close: () => --rooms === 0 && takeGlobalsBack(),
    }
  },
})

export { ConfigError } from '../engine/index.ts'
