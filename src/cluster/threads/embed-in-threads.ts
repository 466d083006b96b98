/* The backbone on several CPU cores. Each thread has a copy of it, and embeds one batch at a time. */

import { type Embed, type ImageShape, openBackbone, type ThreadPort } from '../../engine/index.ts'
import { embedHere, type LoadBackbone, type OpenEmbedders } from '../backbone/index.ts'
import type { ThreadCommand, ThreadEvent } from './protocol.ts'
import type { StartThread } from './thread-link.ts'

/** Each thread needs about 250 MB while it opens the network. */
export const MAX_EMBEDDING_THREADS = 8

interface Picture {
  picture: Uint8Array
  shape: ImageShape
}

/** Opens the backbone in so many threads. A single one is this thread. */
export function embedInThreads(load: LoadBackbone, count: number, startThread: StartThread): OpenEmbedders {
  if (count <= 1) return embedHere(load)
  return async () => {
    const packed = await load()
    const threads = Array.from({ length: Math.min(count, MAX_EMBEDDING_THREADS) }, () => embedInThread(packed, startThread))
    return { embedders: threads.map(({ embed }) => embed), end: () => threads.forEach(({ end }) => void end()) }
  }
}

function embedInThread(packed: Uint8Array, startThread: StartThread) {
  let failure: Error | null = null
  let waiting: { resolve(row: Uint8Array): void; reject(error: Error): void } | null = null
  const fail = (error: Error) => {
    failure ??= error
    waiting?.reject(failure)
  }
  const { port, end } = startThread(fail)
  port.onmessage = ({ data }: MessageEvent<Uint8Array | Extract<ThreadEvent, { type: 'failed' }>>) =>
    'type' in data ? fail(new Error(data.message)) : waiting?.resolve(data)
  port.postMessage({ type: 'look', packed } satisfies ThreadCommand)
  const embed: Embed = (picture, shape) =>
    new Promise((resolve, reject) => {
      if (failure) return reject(failure)
      waiting = { resolve, reject }
      // Without a copy, all pictures that share its buffer would be sent.
      port.postMessage({ picture: new Uint8Array(picture), shape } satisfies Picture)
    })
  return { embed, end }
}

/** The far side: from now on, answers each picture that comes through the port with its row. Rejects if that fails. */
export function answerPictures(port: ThreadPort, packed: Uint8Array): Promise<never> {
  const opening = openBackbone(packed)
  return new Promise((_, reject) => {
    opening.catch(reject)
    port.onmessage = ({ data: { picture, shape } }: MessageEvent<Picture>) =>
      opening.then(async (embed) => port.postMessage(await embed(picture, shape))).catch(reject)
  })
}
