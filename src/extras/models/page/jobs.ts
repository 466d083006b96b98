import { transfer } from 'comlink'
import { formatBytes } from '../../../app/api/base.ts'
import { MAX_ONNX_BYTES, type ReadModel, readModel } from '../import/read-model.ts'
import { importTexts } from './texts.ts'

async function bytesOf(file: File): Promise<Uint8Array> {
  if (file.size > MAX_ONNX_BYTES)
    throw new Error(
      `${file.name} has ${formatBytes(file.size)}; allowed: ${formatBytes(MAX_ONNX_BYTES)}`,
    )
  return new Uint8Array(await file.arrayBuffer())
}

export const jobs = {
  /** @param files among them those with its external data */
  async readModel(file: File, files: readonly File[]): Promise<ReadModel> {
    const readBeside = async (name: string) => {
      const other = files.find((one) => one.name === name)
      if (!other) throw new Error(importTexts.needs(file.name, name))
      return bytesOf(other)
    }
    const read = await readModel(await bytesOf(file), {
      name: file.name,
      normalization: 'dataset',
      readBeside,
    })
    return transfer(read, [read.values.buffer])
  },
}
