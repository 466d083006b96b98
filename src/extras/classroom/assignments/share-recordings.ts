import { z } from 'zod'
import { encodeBase64 } from '../../../cluster/index.ts'
import type { Room } from '../../../p2p/index.ts'

/** Largest recording in bytes. As base64, it fits into a message. */
export const MAX_RECORDING_BYTES = 350_000

const recording = z.base64().max(Math.ceil(MAX_RECORDING_BYTES / 3) * 4)

/**
 * Brings the recording of a simulated run, which only one tab has seen, to all others. Returns the
 * function that sends one, of at most `MAX_RECORDING_BYTES`.
 * @param take returns false for a file that no tab would send
 */
export function shareRecordings(
  room: Room,
  take: (file: Uint8Array<ArrayBuffer>) => Promise<boolean>,
): (file: Uint8Array) => void {
  const read = (text: string) =>
    take(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)))
  // The host reads a recording first, so that nonsense reaches nobody else.
  const { send, listen } = room.channel('tabswarm:recording', recording, read)
  listen((text) => void (room.isHost || read(text)))
  return (file) => send(encodeBase64(file))
}
