/*
 * Writes what a program in Python needs to repeat a run of the lab: its shards, test images and
 * first weights.
 */

import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import {
  buildModel,
  getRunPartition,
  initialParameters,
  loadEvaluationSet,
  loadShard,
  type RunConfig,
} from '../../src/engine/index.ts'

export const openDataset = (name: string) => ensureDataset(name, { onProgress() {} })

export const writeValues = (
  folder: string,
  name: string,
  values: Uint8Array | Uint32Array | Float32Array,
) =>
  writeFile(
    path.join(folder, name),
    new Uint8Array(values.buffer, values.byteOffset, values.byteLength),
  )

/** @returns the number of images in each shard */
export async function writeTask(folder: string, config: RunConfig): Promise<number[]> {
  await mkdir(folder, { recursive: true })
  const dataset = await openDataset(config.dataset)
  const partition = await getRunPartition(dataset, config)
  const model = buildModel(config.model, dataset.manifest)
  await writeValues(folder, 'initial.f32', initialParameters(model, config.seed))
  async function writeImages(
    name: string | number,
    { images, labels }: { images: Uint8Array; labels: Uint8Array },
  ) {
    await writeValues(folder, `images-${name}.u8`, images)
    await writeValues(folder, `labels-${name}.u8`, labels)
    return labels.length
  }
  await writeImages('test', await loadEvaluationSet(dataset, config))
  const sizes: number[] = []
  for (const rank of partition.counts.keys())
    sizes.push(await writeImages(rank, await loadShard(dataset, partition, rank)))
  const { imageShape, classes, mean, std } = dataset.manifest
  const parameters = model.parameters.map(({ name, shape, offset, size }) => ({
    name,
    shape,
    offset,
    size,
  }))
  await writeFile(
    path.join(folder, 'task.json'),
    JSON.stringify({ config, imageShape, classes, mean, std, parameters, sizes }),
  )
  return sizes
}
