import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { Examples } from '../../../engine/index.ts'

/** Hashes examples in their order, to detect whether data has changed. */
export function computeExamplesFingerprint({
  images,
  labels,
  targets = new Float32Array(),
}: Examples): string {
  const hash = sha256
    .create()
    .update(images)
    .update(labels)
    .update(new Uint8Array(targets.slice().buffer))
  return bytesToHex(hash.digest()).slice(0, 16)
}
