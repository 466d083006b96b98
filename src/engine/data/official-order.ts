/*
 * Shards and indices follow the order of the training images, so all copies of a data set should
 * have the official one. Hugging Face has the batches of CIFAR-10 in another order.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { ImageRecords, PublishedDataset } from './dataset.ts'
import { datasetFormats, isPublishedDatasetName } from './sets/index.ts'

/**
 * Returns the positions of the training files (`batches`) in their official order, which is
 * recognized by hashes of their labels. Unless all are recognized, the order stays as it is.
 */
export function findOfficialOrder(
  { officialOrder }: PublishedDataset,
  batches: ImageRecords[],
): number[] {
  const identityOrder = [...batches.keys()]
  if (officialOrder?.labelsSha256.length !== batches.length) return identityOrder
  const digests = batches.map(hashLabels)
  const positions = officialOrder.labelsSha256.map((digest) => digests.indexOf(digest))
  return positions.includes(-1) ? identityOrder : positions
}

const hashLabels = (batch: ImageRecords): string =>
  bytesToHex(
    sha256(Uint8Array.from({ length: batch.count }, (_, record) => batch.getLabel(record))),
  )

/**
 * Returns the warning for a user's indices into a copy that lacks the official order, or else null.
 */
export function describeUnofficialOrder(dataset: string, orderChecksum: number): string | null {
  if (!isPublishedDatasetName(dataset)) return null
  const { title, officialOrder }: PublishedDataset = datasetFormats[dataset]
  if (!officialOrder || officialOrder.checksum === orderChecksum) return null
  return `This copy of ${title} does not have all training images in the official order, so a partition's indices may select other images than in torchvision. The command "datasets" prepares it again with --force, or from the official files with --from.`
}
