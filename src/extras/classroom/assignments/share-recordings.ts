import { z } from 'zod'
import { encodeBase64 } from '../../../cluster/index.ts'
import type { Room } from '../../../p2p/index.ts'

/** Largest recording in bytes. As base64, it fits into a message. */
export const MAX_RECORDING_BYTES = 350_000

const recordingSchema = z.base64().max(Math.ceil(MAX_RECORDING_BYTES / 3) * 4)

/**
 * Opens a channel through which a tab sends the recording (the packed metrics) of a simulated run
 * to all other tabs. Returns the function that sends one, of at most `MAX_RECORDING_BYTES`.
 * @param onRecording resolves with false if the file is invalid
 */
export function shareRecordings(
  room: Room,
  onRecording: (file: Uint8Array<ArrayBuffer>) => Promise<boolean>,
): (file: Uint8Array) => void {
  const decodeAndReceive = (text: string) =>
    onRecording(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)))
  // The host calls `decodeAndReceive` to validate each message before passing it on, so that
  // invalid files reach nobody else. So only the other tabs need to call it when a message arrives.
  const { send, listen } = room.channel('tabswarm:recording', recordingSchema, decodeAndReceive)
  listen((text) => void (room.isHost || decodeAndReceive(text)))
  return (file) => send(encodeBase64(file))
}
