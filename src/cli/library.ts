/*
 * The entry point of the library in Node. Data sets are files on this computer, and WebRTC is
 * loaded only when a room is joined.
 */

import { availableParallelism } from 'node:os'
import { createLibrary } from '../library/api/library.ts'
import { ensureBackbone } from './datasets/backbone.ts'
import { openChargeFile } from './worker/charge-file.ts'
import { takeLibraryThread } from './worker/library-thread.ts'

/**
 * The number of joined rooms. While there is one, Node has the browser globals that WebRTC needs.
 */
let openRoomCount = 0
let removePageGlobals = () => {}

export const { simulate, join, loadModel } = createLibrary({
  cores: availableParallelism(),
  chargeStore: openChargeFile(),
  lab: null,
  loadBackbone: () => ensureBackbone(),

  startWorker: takeLibraryThread,
  recordInFolder: async (...args) => (await import('./runs/results.ts')).recordInFolder(...args),

  async openWebRtc(iceServers) {
    const [{ providePageGlobals }, { filterUsableIceServers }] = await Promise.all([
      import('./worker/page-globals.ts'),
      import('./worker/invitation.ts'),
    ])
    if (openRoomCount++ === 0) removePageGlobals = providePageGlobals()
    return {
      iceServers: filterUsableIceServers(iceServers, () => {}).iceServers,
      close: () => --openRoomCount === 0 && removePageGlobals(),
    }
  },
})

export { ConfigError } from '../engine/index.ts'
