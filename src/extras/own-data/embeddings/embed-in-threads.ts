/*
 * Runs the pretrained backbone on several CPU cores. Each thread has a copy of it, and embeds one
 * batch at a time.
 */

import { type Cores, type StartThread, ThreadLink } from '../../../cluster/index.ts'
import type { ImageShape } from '../../../engine/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import type { Embed, Embedders } from './embed.ts'

let openedBackbone: Promise<Embed>

/** The functions that run inside each thread. */
export const embedderInThread = {
  async openBackbone(packedBackbone: Uint8Array): Promise<void> {
    openedBackbone = import('./embed.ts').then(({ openBackbone }) => openBackbone(packedBackbone))
    await openedBackbone
  },
  embed: async (images: Uint8Array, shape: ImageShape) => (await openedBackbone)(images, shape),
}

export function embedInThreads(
  packedBackbone: Uint8Array,
  cores: Cores,
  startThread: StartThread,
): Embedders {
  const threads = Array.from(
    { length: cores.count },
    () => new ThreadLink<typeof embedderInThread>(startThread),
  )
  return {
    instances: threads.map((thread) => {
      const opening = thread.call((remote) => remote.openBackbone(packedBackbone))
      // With few images, a thread may never get a batch, and then nothing else handles this
      // failure.
      opening.catch(logIgnored('data', 'opening the backbone'))
      return (images, shape) =>
        opening.then(() => thread.call((remote) => remote.embed(images, shape)))
    }),
    end() {
      for (const thread of threads) void thread.end()
      cores.release()
    },
  }
}
