/*
 * What a server knows of its data sets: which are ready, how far the others are, and why one has
 * failed. Pages follow it through /api/datasets.
 */

import {
  backbone,
  datasetFormats,
  messageOf,
  type PublishedDatasetName,
  publishedDatasetNames,
  speeches,
} from '../../engine/index.ts'
import type { DatasetStatus, DatasetStatuses } from '../../library/index.ts'
import { BACKBONE, ensureBackbone, hasBackbone } from '../datasets/backbone.ts'
import { findFileDataset } from '../datasets/file-dataset.ts'
import {
  type DatasetProgress,
  DownloadError,
  type EnsureDatasetOptions,
  ensureDataset,
  prepareDataset,
} from '../datasets/prepare-dataset.ts'
import { findUsualSource } from '../datasets/usual-source.ts'
import { shownCommand } from '../system/paths.ts'

const stageTexts: Record<DatasetProgress['stage'], string> = {
  wait: 'waiting',
  download: 'downloading',
  check: 'checking the archive',
  unpack: 'unpacking',
  convert: 'converting',
  store: 'storing',
}

/**
 * What a server can prepare. The backbone lies among the data sets, and pages follow it like one.
 */
type Preparable = PublishedDatasetName | typeof speeches.name | typeof BACKBONE

const described = { ...datasetFormats, [speeches.name]: speeches, [BACKBONE]: backbone }

const shapes10: DatasetStatus = {
  title: 'Shapes-10',
  state: 'ready',
  fraction: 1,
  message: 'Built in; nothing to download.',
}

export class DatasetBoard {
  /** Progress or failure of data sets that are not ready. */
  private readonly notes = new Map<Preparable, Omit<DatasetStatus, 'title'>>()
  private readonly running = new Map<
    Preparable,
    { ended: Promise<void>; cancel: AbortController }
  >()

  /** @param offersBackbone whether pages are offered the backbone */
  constructor(
    private readonly root: string,
    private readonly offersBackbone = false,
  ) {}

  /**
   * Whether a page may make the server download this. Other data sets are up to whoever runs the
   * server.
   */
  mayRequest(name: string): name is Preparable {
    return (
      name === 'cifar10' || name === speeches.name || (name === BACKBONE && this.offersBackbone)
    )
  }

  async statuses(): Promise<DatasetStatuses> {
    const names = [speeches.name, ...publishedDatasetNames, BACKBONE] as const
    const entries = await Promise.all(
      names.map(async (name) => [name, await this.statusOf(name)] as const),
    )
    return { shapes10, ...Object.fromEntries(entries) }
  }

  /**
   * Checks the folder each time, because `lab datasets` may have prepared a data set in the
   * meantime.
   */
  async statusOf(name: Preparable): Promise<DatasetStatus> {
    const { title } = described[name]
    const missing = { title, state: 'unavailable', fraction: 0 } as const
    if (name === BACKBONE && !this.offersBackbone)
      return { ...missing, message: 'The lab was started without it.' }
    // Read first: a preparation that ends while the folder is checked must not look as if it had
    // never begun.
    const note = this.notes.get(name)
    const source = await this.findSource(name)
    if (source) {
      // Somebody may have brought a copy during a slow download.
      this.running.get(name)?.cancel.abort()
      return { title, state: 'ready', fraction: 1, message: `From ${source}.` }
    }
    const canRequest = this.mayRequest(name)
    if (note) return { title, canRequest, ...note }
    if (name === speeches.name || name === BACKBONE)
      return { ...missing, canRequest, state: 'on-demand', message: 'Downloaded on first use.' }
    return {
      ...missing,
      canRequest,
      message: `Not prepared; run: ${shownCommand} datasets ${name}`,
    }
  }

  private async findSource(name: Preparable): Promise<string | undefined> {
    if (name === BACKBONE) return (await hasBackbone(this.root)) ? backbone.page : undefined
    return (await findFileDataset(this.root, name))?.manifest.source
  }

  /**
   * Prepares a data set if it is missing, or waits for the preparation under way. Never rejects: an
   * error becomes the data set's status.
   * @param onProgress reports progress to the terminal as well
   */
  async prepare(
    name: Preparable,
    onProgress?: (progress: DatasetProgress) => void,
  ): Promise<DatasetStatus> {
    if (!this.running.has(name)) {
      const cancel = new AbortController()
      const ended = this.prepareWithNotes(name, cancel.signal, onProgress).finally(() =>
        this.running.delete(name),
      )
      this.running.set(name, { ended, cancel })
    }
    await this.running.get(name)?.ended
    return this.statusOf(name)
  }

  private async prepareWithNotes(
    name: Preparable,
    signal: AbortSignal,
    log?: (progress: DatasetProgress) => void,
  ): Promise<void> {
    const { title } = described[name]
    let hasDownloaded = false
    const onProgress = (progress: DatasetProgress) => {
      log?.(progress)
      hasDownloaded ||= progress.stage === 'download'
      const message = `${title}: ${stageTexts[progress.stage]}${progress.detail && ` (${progress.detail})`}.`
      this.notes.set(name, {
        state: 'preparing',
        fraction: overallFraction(progress, hasDownloaded),
        message,
      })
    }
    this.notes.set(name, { state: 'preparing', fraction: 0, message: `${title}: starting.` })
    try {
      if (!(await this.findSource(name)))
        await prepareMissing(name, { root: this.root, signal, onProgress })
      this.notes.delete(name)
    } catch (error) {
      const namesItself =
        error instanceof DownloadError || name === BACKBONE || name === speeches.name
      const message = namesItself
        ? messageOf(error)
        : `${title} could not be prepared: ${messageOf(error)}`
      this.notes.set(name, { state: 'unavailable', fraction: 0, message })
    }
  }

  /** Cancels all preparations, and resolves when their temporary files are removed. */
  async close(): Promise<void> {
    const preparations = [...this.running.values()]
    for (const { cancel } of preparations) cancel.abort()
    await Promise.all(preparations.map(({ ended }) => ended))
  }
}

async function prepareMissing(
  name: Preparable,
  options: Required<EnsureDatasetOptions>,
): Promise<unknown> {
  if (name === BACKBONE) return ensureBackbone(options)
  if (name === speeches.name) return ensureDataset(name, options)
  const format = datasetFormats[name]
  return prepareDataset(format, {
    ...options,
    source: await findUsualSource(format),
    unlessThere: true,
  })
}

const DOWNLOAD_SHARE = 0.9
/** Where each stage after the download begins and ends, by the time that they typically take. */
const localStages = { check: [0, 0.1], unpack: [0.1, 0.3], convert: [0.3, 0.8], store: [0.8, 1] }

function overallFraction({ stage, fraction }: DatasetProgress, hasDownloaded: boolean): number {
  if (stage === 'download' || stage === 'wait') return DOWNLOAD_SHARE * fraction
  const [start, end] = localStages[stage]
  const local = start + (end - start) * fraction
  return hasDownloaded ? DOWNLOAD_SHARE + (1 - DOWNLOAD_SHARE) * local : local
}
