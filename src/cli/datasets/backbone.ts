/*
 * Makes sure that the pretrained backbone (DINOv2) is in the folder of data sets. This finds or
 * downloads the published file, and packs it into the smaller format that workers load.
 */

import { createHash } from 'node:crypto'
import { mkdir, readFile, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { backbone, getErrorMessage, LabError, packBackbone } from '../../engine/index.ts'
import { datasetsFolder, downloadsFolder, terminalCommand } from '../system/paths.ts'
import { createProgressLine } from '../system/progress.ts'
import { replaceFile } from '../system/replace-file.ts'
import { applyHuggingFaceMirror, downloadFromBestSource } from './download-files.ts'
import type { EnsureDatasetOptions } from './prepare-dataset.ts'

const { packed: packedFile, published: publishedFile } = backbone

export const BACKBONE_NAME = backbone.folder

interface BackboneOptions extends EnsureDatasetOptions {
  /** The path of a copy of the published file. Without it, the file is downloaded. */
  from?: string
}

const findFileSize = async (file: string) => (await stat(file).catch(() => null))?.size
const computeSha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

export const hasBackbone = async (root = datasetsFolder): Promise<boolean> =>
  (await findFileSize(path.join(root, packedFile.path))) === packedFile.bytes

/**
 * Resolves with the packed backbone. If it is missing or damaged, prepares it first.
 * @throws LabError `model`
 */
export async function ensureBackbone(options: EnsureDatasetOptions = {}): Promise<Uint8Array> {
  const findStoredBackbone = async () => {
    const storedBytes = await readFile(
      path.join(options.root ?? datasetsFolder, packedFile.path),
    ).catch(() => null)
    return storedBytes && computeSha256(storedBytes) === packedFile.sha256 ? storedBytes : null
  }
  return (await findStoredBackbone()) ?? downloadBackbone(options, findStoredBackbone)
}

/**
 * Prepares the backbone, even if it is there.
 * @throws LabError `model`; the reason of `signal` when it fires
 */
export const prepareBackbone = ({ from, ...options }: BackboneOptions): Promise<Uint8Array> =>
  from ? packAndStore(from, options) : downloadBackbone(options, async () => null)

async function packAndStore(
  source: string,
  { root = datasetsFolder, ...options }: EnsureDatasetOptions,
): Promise<Uint8Array> {
  const size = await findFileSize(source)
  const originalBytes = size === publishedFile.bytes ? await readFile(source) : null
  if (!originalBytes || computeSha256(originalBytes) !== publishedFile.sha256)
    throw new LabError(
      'model',
      `${source} ${size === undefined ? 'is not there' : 'is another file'}; expected a copy of ${publishedFile.url}`,
    )
  options.onProgress?.({ stage: 'convert', fraction: 0, detail: '' })
  const packedBytes = packBackbone(originalBytes)
  const targetPath = path.join(root, packedFile.path)
  await mkdir(path.dirname(targetPath), { recursive: true })
  await replaceFile(
    path.join(path.dirname(targetPath), 'NOTICE.txt'),
    `${backbone.credit}.\n${backbone.page}\n${backbone.license}\n`,
  )
  await replaceFile(targetPath, packedBytes)
  return packedBytes
}

function downloadBackbone(
  options: EnsureDatasetOptions,
  findStoredBackbone: () => Promise<Uint8Array | null>,
): Promise<Uint8Array> {
  const file = path.join(downloadsFolder, publishedFile.fileName)
  const packDownloadedFile = () =>
    packAndStore(file, options).finally(() => rm(file, { force: true }))
  const sources = [
    {
      folder: downloadsFolder,
      files: [applyHuggingFaceMirror(publishedFile)],
      use: packDownloadedFile,
    },
  ]
  return downloadFromBestSource({ ...options, sources, findResult: findStoredBackbone }).catch(
    (cause: unknown) => {
      options.signal?.throwIfAborted()
      const advice = `With a copy of its model.safetensors: ${terminalCommand} datasets backbone --from FILE`
      throw new LabError(
        'model',
        `The pretrained backbone could not be downloaded: ${getErrorMessage(cause).replace(/\.$/, '')}. ${advice}`,
        {
          cause,
        },
      )
    },
  )
}

/**
 * Resolves with the packed backbone, and shows the progress if it has to be downloaded.
 * @throws LabError `model`
 */
export async function loadBackbone(signal?: AbortSignal): Promise<Uint8Array> {
  if (await hasBackbone()) return ensureBackbone({ signal })
  const progressLine = createProgressLine(backbone.title)
  const packedBytes = await ensureBackbone({
    signal,
    onProgress: ({ stage, fraction, detail }) => progressLine.update(stage, fraction, detail),
  })
  progressLine.finish(`ready (${backbone.credit})`)
  return packedBytes
}
