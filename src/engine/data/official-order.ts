/*
 * Shards and indices follow the order of the training images, so all copies of a data set should
 * have the official one. Hugging Face has the batches of CIFAR-10 in another order.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { PublishedSet, Records } from './dataset.ts'
import { datasetFormats, isFormatName } from './sets/index.ts'

/**
 * Returns the positions of the training batches in their official order, which their labels show.
 * Unless all official batches are recognized, they stay as they are.
 */
export function findOfficialOrder({ officialOrder }: PublishedSet, batches: Records[]): number[] {
  const unchanged = [...batches.keys()]
  if (officialOrder?.labelsSha256.length !== batches.length) return unchanged
  const digests = batches.map(hashLabels)
  const positions = officialOrder.labelsSha256.map((digest) => digests.indexOf(digest))
  return positions.includes(-1) ? unchanged : positions
}

const hashLabels = (batch: Records): string =>
  bytesToHex(sha256(Uint8Array.from({ length: batch.count }, (_, record) => batch.labelOf(record))))

/** The warning for indices into a copy that lacks the official order; null for other copies. */
export function describeUnofficialOrder(dataset: string, orderChecksum: number): string | null {
  if (!isFormatName(dataset)) return null
  const { title, officialOrder }: PublishedSet = datasetFormats[dataset]
  if (!officialOrder || officialOrder.checksum === orderChecksum) return null
  return `This copy of ${title} does not have all training images in the official order, so a partition's indices may select other images than in torchvision. The command "datasets" prepares it again with --force, or from the official files with --from.`
}
