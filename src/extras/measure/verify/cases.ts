/*
 * Reads the reference cases of `lab verify` from disk. A trajectory is one JSON file with the
 * iterates of an algorithm. A model case is a folder with weights, images, and PyTorch's logits and
 * gradients.
 */

import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { readTextFile } from '../../../cli/system/read-files.ts'
import { parseJsonText, quoteValue, TextError } from '../../../engine/index.ts'
import type { ModelCaseFiles } from './model-case.ts'

/** A reference file on disk, recognized by its format. */
export type CaseFile =
  { kind: 'trajectory'; file: string; json: unknown } | { kind: 'model'; folder: string }

/** Thrown for a file that cannot be read as a reference case. */
class CaseError extends Error {
  readonly kind = 'reference'
}

/**
 * Reads a trajectory, a model case's manifest, or a model case's folder.
 * @throws CaseError naming the file
 */
export async function readCase(fileOrFolder: string): Promise<CaseFile> {
  const isFolder = await stat(fileOrFolder).then(
    (entry) => entry.isDirectory(),
    () => {
      throw new CaseError(`${fileOrFolder}: no such file or folder`)
    },
  )
  const file = isFolder ? path.join(fileOrFolder, 'manifest.json') : fileOrFolder
  const json = await readJson(file)
  const format = (json as { format?: unknown } | null)?.format
  if (format === 'reference-case/1') return { kind: 'trajectory', file, json }
  if (format === 'model-case/1') return { kind: 'model', folder: path.dirname(file) }
  throw new CaseError(
    `${file}: format is ${quoteValue(format)}; expected reference-case/1 or model-case/1`,
  )
}

/**
 * Reads all files of a model case.
 * @throws CaseError naming a file that is missing or incomplete
 */
export async function readModelCase(folder: string): Promise<ModelCaseFiles> {
  const [manifest, logits] = await Promise.all(
    ['manifest.json', 'logits.json'].map((name) => readJson(path.join(folder, name))),
  )
  const [weights, grads, images] = await Promise.all(
    ['weights.bin', 'grads.bin', 'images.bin'].map((name) => readFloats(path.join(folder, name))),
  )
  return { manifest, logits, weights, grads, images }
}

async function readJson(file: string): Promise<unknown> {
  try {
    return parseJsonText(await readTextFile(file))
  } catch (error) {
    throw error instanceof TextError ? new CaseError(`${file} ${error.message}`) : error
  }
}

async function readFloats(file: string): Promise<Float32Array> {
  const bytes = await readBytes(file)
  if (bytes.length % 4 !== 0)
    throw new CaseError(`${file}: ${bytes.length} bytes; float32 values take a multiple of 4`)
  return new Float32Array(bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.length))
}

async function readBytes(file: string): Promise<Buffer> {
  return readFile(file).catch((error: unknown) => {
    throw new CaseError(
      `${file}: cannot be read (${error instanceof Error ? error.message : error})`,
    )
  })
}
