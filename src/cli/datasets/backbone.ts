/* Makes sure that the packed backbone is in the folder of data sets: finds or downloads the published file, and packs it. */

import { createHash } from 'node:crypto'
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { backbone, LabError, messageOf, packBackbone } from '../../engine/index.ts'
import { datasetsFolder, downloadsFolder, shownCommand } from '../system/paths.ts'
import { progressLine } from '../system/progress.ts'
import { download } from './download.ts'
import { type DownloadProgress, describeDownload } from './download-progress.ts'
import type { EnsureDatasetOptions } from './prepare-dataset.ts'

const { packed, published } = backbone

export const BACKBONE = backbone.folder

interface BackboneOptions extends EnsureDatasetOptions {
  /** a copy of the published file; by default it is downloaded */
  from?: string
}

const sizeOf = async (file: string) => (await stat(file).catch(() => null))?.size
const sha256Of = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

export const hasBackbone = async (root = datasetsFolder): Promise<boolean> => (await sizeOf(path.join(root, packed.path))) === packed.bytes

/** Resolves with the packed backbone. If it is missing or damaged, prepares it first. @throws LabError `model` */
export async function ensureBackbone(options: EnsureDatasetOptions = {}): Promise<Uint8Array> {
  const kept = await readFile(path.join(options.root ?? datasetsFolder, packed.path)).catch(() => null)
  return kept && sha256Of(kept) === packed.sha256 ? kept : prepareBackbone(options)
}

/** Packs the published file, and stores the result. @throws LabError `model`; the reason of `signal` when it fires */
export async function prepareBackbone({ root = datasetsFolder, from, ...options }: BackboneOptions): Promise<Uint8Array> {
  const source = from ?? (await downloaded(options))
  const size = await sizeOf(source)
  const original = size === published.bytes ? await readFile(source) : null
  if (!from) await rm(source, { force: true })
  if (!original || sha256Of(original) !== published.sha256)
    throw new LabError('model', `${source} ${size === undefined ? 'is not there' : 'is another file'}; expected a copy of ${published.url}`)
  options.onProgress?.({ stage: 'convert', fraction: 0, detail: '' })
  const file = packBackbone(original)
  const target = path.join(root, packed.path)
  // It is renamed when it is whole, so that nobody reads half of it.
  const temporary = `${target}.${process.pid}`
  await mkdir(path.dirname(target), { recursive: true })
  await writeFile(path.join(path.dirname(target), 'NOTICE.txt'), `${backbone.credit}.\n${backbone.page}\n${backbone.license}\n`)
  await writeFile(temporary, file)
  await rename(temporary, target)
  return file
}

async function downloaded({ onProgress, signal }: EnsureDatasetOptions): Promise<string> {
  const file = path.join(downloadsFolder, published.fileName)
  const report = (progress: DownloadProgress) => onProgress?.(describeDownload(progress, published.bytes))
  // Hugging Face's own tools read this variable. The checksum is pinned, so no mirror has to be trusted.
  const endpoint = process.env.HF_ENDPOINT?.replace(/\/+$/, '')
  const mirrored = endpoint ? { url: endpoint + new URL(published.url).pathname, mirrors: [published.url] } : {}
  await download({ ...published, ...mirrored, file }, { onProgress: report, signal }).catch((cause: unknown) => {
    signal?.throwIfAborted()
    const advice = `With a copy of its model.safetensors: ${shownCommand} datasets backbone --from FILE`
    throw new LabError('model', `The pretrained backbone could not be downloaded: ${messageOf(cause).replace(/\.$/, '')}. ${advice}`, {
      cause,
    })
  })
  return file
}

/** Resolves with the packed backbone, and shows the progress if it has to be downloaded. @throws LabError `model` */
export async function loadBackbone(signal?: AbortSignal): Promise<Uint8Array> {
  if (await hasBackbone()) return ensureBackbone({ signal })
  const line = progressLine(backbone.title)
  const packed = await ensureBackbone({ signal, onProgress: ({ stage, fraction, detail }) => line.update(stage, fraction, detail) })
  line.done(`ready (${backbone.credit})`)
  return packed
}
