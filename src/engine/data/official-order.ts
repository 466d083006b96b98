/*
 * Shards and indices follow the order of the training images, so all copies of a data set should
 * have the official one. Hugging Face has the batches of CIFAR-10 in another order.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import type { ImageRecords, PublishedDataset } from './dataset.ts'
import { isPublishedDatasetName, publishedDatasets } from './sets/index.ts'

/**
 * Returns the positions of the training files in their official order. Each file is recognized by
 * the hash of its labels. Unless all files are recognized, the order stays as it is.
 */
export function findOfficialOrder(
  { officialOrder }: PublishedDataset,
  trainFiles: ImageRecords[],
): number[] {
  const identityOrder = [...trainFiles.keys()]
  if (officialOrder?.labelsSha256.length !== trainFiles.length) return identityOrder
  const digests = trainFiles.map(hashLabels)
  const positions = officialOrder.labelsSha256.map((digest) => digests.indexOf(digest))
  return positions.includes(-1) ? identityOrder : positions
}

const hashLabels = (file: ImageRecords): string =>
  bytesToHex(sha256(Uint8Array.from({ length: file.count }, (_, record) => file.getLabel(record))))

/**
 * Returns a warning if this copy of the data set is not in the official order, because the indices
 * of a user's own partition then select other images. Otherwise returns null.
 */
export function describeUnofficialOrder(dataset: string, orderChecksum: number): string | null {
  if (!isPublishedDatasetName(dataset)) return null
  const { title, officialOrder }: PublishedDataset = publishedDatasets[dataset]
  if (!officialOrder || officialOrder.checksum === orderChecksum) return null
  return `This copy of ${title} does not have all training images in the official order, so a partition's indices may select other images than in torchvision. The command "datasets" prepares it again with --force, or from the official files with --from.`
}
