/*
 * The one way in which a command writes a file for its user. If the name is taken, the file there
 * is replaced only if the lab has written it for the same `origin`, and nobody has changed it
 * since. A file with the same bytes is left alone, and an input of the command is refused. For any
 * other file, `ifTaken` says how it is kept.
 *
 *     await writeOutput('pets.onnx', bytes, { inputs: ['model.safetensors'] })
 *     await writeOutput('results/notebook.ipynb', text, { origin: 'sweep' })
 */

import { constants, existsSync } from 'node:fs'
import { copyFile, mkdir, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { errorCode } from '../../../setup/files.mjs'
import { hashFile, hashText, readChecksum, recordChecksum } from './output-checksums.ts'
import { type FileContent, replaceFile } from './replace-file.ts'
import { toWriteError, WriteError } from './write-error.ts'

export interface OutputOptions {
  /** The files that the command reads. */
  inputs?: readonly string[]
  /**
   * What the file is made from, if a repeated command brings it up to date. Without an origin, no
   * file is replaced, and the folder gets no list of checksums.
   */
  origin?: string
  /** Returns the part of a text that would be lost, if the new file takes over the rest. */
  selectReplacedPart?(text: string): string
  /**
   * - `keep-copy`, the default: the earlier file is kept under a numbered name, so that scripts
   *   find the new one where they expect it.
   * - `number-file`, `number-folder`: the earlier file stays, because something may refer to it,
   *   and the new one gets a number in its name or in that of its folder.
   * - `refuse`: for source code, which is imported by its name.
   */
  ifTaken?: 'keep-copy' | 'number-file' | 'number-folder' | 'refuse'
}

/**
 * Writes a file atomically, creates its folder if necessary, and returns the path that it got.
 * @throws WriteError, or whatever `content` throws
 */
export async function writeOutput(
  file: string,
  content: FileContent,
  options: OutputOptions = {},
): Promise<string> {
  const { inputs = [], origin, selectReplacedPart } = options
  try {
    await refuseInputs(file, inputs)
    // A device or pipe, such as /dev/stdout, has no content to keep. A folder fails here.
    if (existsSync(file) && !(await stat(file)).isFile()) {
      await writeFile(file, content)
      return file
    }
    await mkdir(path.dirname(file), { recursive: true })
    let target = file
    await replaceFile(file, content, async (newFile) => {
      const newHash = await hashFile(newFile, selectReplacedPart)
      target = await makeWay(file, newHash, options)
      if (origin !== undefined) {
        const hash = await hashFile(target, selectReplacedPart)
        await recordChecksum(target, {
          origin: hashText(origin),
          sha256: newHash,
          ...((await isUnchangedOutput(target, hash, origin)) && { replacedSha256: hash }),
        })
      }
      return (await hashFile(target)) === (await hashFile(newFile)) ? null : target
    })
    return target
  } catch (error) {
    throw toWriteError(file, error)
  }
}

/** Compares the files themselves, because links and letter case give one file several names. */
async function refuseInputs(file: string, inputs: readonly string[]): Promise<void> {
  const identify = (name: string) =>
    stat(name, { bigint: true }).then(
      ({ dev, ino }) => `${dev} ${ino}`,
      () => null,
    )
  const identity = await identify(file)
  if (identity !== null && (await Promise.all(inputs.map(identify))).includes(identity))
    throw new WriteError(`${file} is an input of this command. Name another file for the output`)
}

/** Returns the path at which the new file can be put without a loss. */
async function makeWay(file: string, newHash: string | null, options: OutputOptions) {
  const { ifTaken = 'keep-copy' } = options
  let target = file
  for (let number = 1; !(await isAvailable(target, newHash, options)); number++)
    switch (ifTaken) {
      case 'keep-copy':
        await keepCopy(file)
        return file
      case 'number-file':
        target = addNumber(file, number)
        break
      case 'number-folder':
        target = path.join(`${path.dirname(file)}-${number}`, path.basename(file))
        await mkdir(path.dirname(target), { recursive: true })
        break
      case 'refuse':
        throw new WriteError(
          `${file} exists already, with other content. Move it away, or name another folder`,
        )
      default:
        ifTaken satisfies never
    }
  return target
}

async function isAvailable(
  file: string,
  newHash: string | null,
  { origin, selectReplacedPart, ifTaken }: OutputOptions,
): Promise<boolean> {
  const hash = await hashFile(file, selectReplacedPart)
  if (hash === null || hash === hashText('')) return true
  if (origin === undefined) return hash === newHash
  if (await isUnchangedOutput(file, hash, origin)) return true
  const recorded = await readChecksum(file)
  // Two pages must not share a figure even while it is the same, because one may update it later.
  if (recorded && recorded.origin !== hashText(origin) && ifTaken === 'number-file') return false
  return hash === newHash
}

async function isUnchangedOutput(file: string, hash: string | null, origin: string) {
  const recorded = await readChecksum(file)
  if (recorded?.origin !== hashText(origin)) return false
  return hash === recorded.sha256 || hash === recorded.replacedSha256
}

/** Copies a file to the first numbered name that is free, unless there is such a copy already. */
export async function keepCopy(file: string): Promise<void> {
  const hash = await hashFile(file)
  for (let number = 1; ; number++) {
    const copy = addNumber(file, number)
    try {
      if ((await hashFile(copy)) !== hash) await copyFile(file, copy, constants.COPYFILE_EXCL)
      process.stderr.write(`${file} had other content, which is kept as ${copy}\n`)
      return
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error
    }
  }
}

function addNumber(file: string, number: number): string {
  const { dir, name, ext } = path.parse(file)
  return path.join(dir, `${name}-${number}${ext}`)
}
