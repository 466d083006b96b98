/*
 * Makes sure that the packed backbone is in the folder of data sets: finds or downloads the
 * published file, and packs it.
 */

import { createHash } from 'node:crypto'
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { backbone, LabError, messageOf, packBackbone } from '../../engine/index.ts'
import { datasetsFolder, downloadsFolder, shownCommand } from '../system/paths.ts'
import { progressLine } from '../system/progress.ts'
import { downloadAndUse, throughHubEndpoint } from './download-files.ts'
import type { EnsureDatasetOptions } from './prepare-dataset.ts'

const { packed, published } = backbone

export const BACKBONE = backbone.folder

interface BackboneOptions extends EnsureDatasetOptions {
  /** a copy of the published file; by default it is downloaded */
  from?: string
}

const sizeOf = async (file: string) => (await stat(file).catch(() => null))?.size
const sha256Of = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

export const hasBackbone = async (root = datasetsFolder): Promise<boolean> =>
  (await sizeOf(path.join(root, packed.path))) === packed.bytes

/**
 * Resolves with the packed backbone. If it is missing or damaged, prepares it first.
 * @throws LabError `model`
 */
export async function ensureBackbone(options: EnsureDatasetOptions = {}): Promise<Uint8Array> {
  const findResult = async () => {
    const kept = await readFile(path.join(options.root ?? datasetsFolder, packed.path)).catch(
      () => null,
    )
    return kept && sha256Of(kept) === packed.sha256 ? kept : null
  }
  return (await findResult()) ?? downloadBackbone(options, findResult)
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
  const size = await sizeOf(source)
  const original = size === published.bytes ? await readFile(source) : null
  if (!original || sha256Of(original) !== published.sha256)
    throw new LabError(
      'model',
      `${source} ${size === undefined ? 'is not there' : 'is another file'}; expected a copy of ${published.url}`,
    )
  options.onProgress?.({ stage: 'convert', fraction: 0, detail: '' })
  const file = packBackbone(original)
  const target = path.join(root, packed.path)
  // It is renamed when it is whole, so that nobody reads half of it.
  const temporary = `${target}.${process.pid}`
  await mkdir(path.dirname(target), { recursive: true })
  await writeFile(
    path.join(path.dirname(target), 'NOTICE.txt'),
    `${backbone.credit}.\n${backbone.page}\n${backbone.license}\n`,
  )
  await writeFile(temporary, file)
  await renameWithRetries(temporary, target)
  return file
}

function downloadBackbone(
  options: EnsureDatasetOptions,
  findResult: () => Promise<Uint8Array | null>,
): Promise<Uint8Array> {
  const file = path.join(downloadsFolder, published.fileName)
  const use = () => packAndStore(file, options).finally(() => rm(file, { force: true }))
  const sources = [{ folder: downloadsFolder, files: [throughHubEndpoint(published)], use }]
  return downloadAndUse({ ...options, sources, findResult }).catch((cause: unknown) => {
    options.signal?.throwIfAborted()
    const advice = `With a copy of its model.safetensors: ${shownCommand} datasets backbone --from FILE`
    throw new LabError(
      'model',
      `The pretrained backbone could not be downloaded: ${messageOf(cause).replace(/\.$/, '')}. ${advice}`,
      {
        cause,
      },
    )
  })
}

/**
 * Resolves with the packed backbone, and shows the progress if it has to be downloaded.
 * @throws LabError `model`
 */
export async function loadBackbone(signal?: AbortSignal): Promise<Uint8Array> {
  if (await hasBackbone()) return ensureBackbone({ signal })
  const line = progressLine(backbone.title)
  const packed = await ensureBackbone({
    signal,
    onProgress: ({ stage, fraction, detail }) => line.update(stage, fraction, detail),
  })
  line.done(`ready (${backbone.credit})`)
  return packed
}
