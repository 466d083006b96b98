/*
 * The backbone on several CPU cores. Each thread has a copy of it, and embeds one batch at a time.
 */

import { type Cores, type StartThread, ThreadLink } from '../../../cluster/index.ts'
import type { ImageShape } from '../../../engine/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import type { Embed } from './embed.ts'
import type { Embedders } from './embeddings.ts'

let opened: Promise<Embed>

/** The far side. */
export const embedderInThread = {
  async openBackbone(packed: Uint8Array): Promise<void> {
    opened = import('./embed.ts').then(({ openBackbone }) => openBackbone(packed))
    await opened
  },
  embed: async (images: Uint8Array, shape: ImageShape) => (await opened)(images, shape),
}

export function embedInThreads(
  packed: Uint8Array,
  cores: Cores,
  startThread: StartThread,
): Embedders {
  const threads = Array.from(
    { length: cores.count },
    () => new ThreadLink<typeof embedderInThread>(startThread),
  )
  return {
    all: threads.map((thread) => {
      const opening = thread.call((remote) => remote.openBackbone(packed))
      // With few images, a thread may never be asked.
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
