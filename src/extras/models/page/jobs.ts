/*
 * The work that the page runs in a thread: importing an ONNX file.
 */

import { transfer } from 'comlink'
import { formatBytes } from '../../../app/api/base.ts'
import { MAX_ONNX_BYTES, type ParsedOnnxModel, parseOnnxModel } from '../import/read-model.ts'
import { importTexts } from './texts.ts'

async function readLimitedFile(file: File): Promise<Uint8Array> {
  if (file.size > MAX_ONNX_BYTES)
    throw new Error(
      `${file.name} has ${formatBytes(file.size)}; allowed: ${formatBytes(MAX_ONNX_BYTES)}`,
    )
  return new Uint8Array(await file.arrayBuffer())
}

export const jobs = {
  /** @param files all dropped files, among which the external data of `file` is looked up */
  async readModel(file: File, files: readonly File[]): Promise<ParsedOnnxModel> {
    const readExternalFile = async (name: string) => {
      const externalFile = files.find((candidate) => candidate.name === name)
      if (!externalFile) throw new Error(importTexts.missingExternalFile(file.name, name))
      return readLimitedFile(externalFile)
    }
    const parsedModel = await parseOnnxModel(await readLimitedFile(file), {
      name: file.name,
      normalization: 'dataset',
      readExternalFile,
    })
    return transfer(parsedModel, [parsedModel.values.buffer])
  },
}
