/*
 * The backbone in this page: gets it when it is first needed, and lets a thread turn pictures into
 * rows. Rows stay in this tab, like the pictures.
 */

import { proxy } from 'comlink'
import { create } from 'zustand'
import { getErrorMessage } from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { startThread } from '../threads.ts'

export type BackboneState =
  | { phase: 'unasked' | 'ready' }
  /** `bytes` is 0 until a download begins */
  | { phase: 'loading'; got: number; bytes: number }
  | { phase: 'missing'; reason: string }

interface Photos {
  network: BackboneState
  /** number of pictures to learn from that have no row yet */
  waiting: number
}

export const usePhotos = create<Photos>()(() => ({ network: { phase: 'unasked' }, waiting: 0 }))

export const datasetsUrl = (): string => new URL('datasets/', location.href).href

/** The rows of pictures, for as long as these exist. */
export const rows = new WeakMap<Uint8Array, Uint8Array>()

/** Versions of pictures with more pixels, which are kept only until the network has seen them. */
export const sharper = new WeakMap<Uint8Array, Uint8Array>()

let opening: Promise<ReturnType<typeof startThread>> | null = null

/** Resolves when the network is ready. After a failure, the next call tries again. */
export function openPhotos(): Promise<ReturnType<typeof startThread>> {
  opening ??= open()
  return opening
}

async function open() {
  const thread = startThread()
  const show = (got: number, bytes: number) =>
    usePhotos.setState({ network: { phase: 'loading', got, bytes } })
  show(0, 0)
  await thread
    .run((jobs) => jobs.openBackbone(datasetsUrl(), proxy(show)))
    .catch((error) => giveUp(thread, error))
  usePhotos.setState({ network: { phase: 'ready' } })
  return thread
}

function giveUp(thread: ReturnType<typeof startThread>, error: unknown): never {
  thread.end()
  opening = null
  usePhotos.setState({ network: { phase: 'missing', reason: getErrorMessage(error) } })
  throw error
}

/** Resolves with the row of a square picture in color. Rejects with a message for the user. */
export async function rowOf(picture: Uint8Array): Promise<Uint8Array> {
  const known = rows.get(picture)
  if (known) return known
  const thread = await openPhotos()
  const seen = sharper.get(picture) ?? picture
  const row = await thread
    .run((jobs) => jobs.embed(seen, getStoredImageShape(seen)))
    .catch((error) => giveUp(thread, error))
  rows.set(picture, row)
  sharper.delete(picture)
  return row
}

/**
 * The rows of these pictures, one after the other, as part of `Examples`. If one is missing, the
 * training worker has to look at them itself.
 */
export function withRowsOf(pictures: readonly Uint8Array[]): { rows?: Uint8Array } {
  const found = pictures.flatMap((picture) => rows.get(picture) ?? [])
  if (found.length === 0 || found.length < pictures.length) return {}
  const all = new Uint8Array(found.length * found[0].length)
  for (const [i, row] of found.entries()) all.set(row, i * row.length)
  return { rows: all }
}
