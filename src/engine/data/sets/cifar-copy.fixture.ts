import type { Dataset } from '../dataset.ts'
import { type PreparedFileName, prepareImages } from '../prepare.ts'
import { openPreparedDataset } from '../prepared-dataset.ts'
import { buildOfficialFiles } from './cifar.fixture.ts'
import { cifarFormats } from './cifar-formats.ts'

/** A CIFAR-10 of 50 training images in memory, whose five batches are in this order. */
export async function prepareSmallCopy(order: number[]): Promise<Dataset> {
  const batches = buildOfficialFiles(cifarFormats.cifar10, 10)
  const { manifest, files } = await prepareImages(
    cifarFormats.cifar10,
    { train: order.map((batch) => batches[batch]), test: batches.slice(5) },
    { partial: true, source: `batches ${order.join('')}` },
  )
  return openPreparedDataset(manifest, async ({ name }, start, count) =>
    (files[name as PreparedFileName] ?? new Uint8Array()).slice(start, start + count),
  )
}
