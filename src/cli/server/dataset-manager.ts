/*
 * Prepares the server's data sets in the background, and tracks their status: which are ready, how
 * far the others are, and why one has failed. Pages poll it through /api/datasets.
 */

import {
  backbone,
  getErrorMessage,
  type PublishedDatasetName,
  publishedDatasetNames,
  publishedDatasets,
  speeches,
} from '../../engine/index.ts'
import type { DatasetStatus, DatasetStatuses } from '../../library/index.ts'
import { BACKBONE_NAME, ensureBackbone, hasBackbone } from '../datasets/backbone.ts'
import { findExistingCopy } from '../datasets/existing-copy.ts'
import { findFileDataset } from '../datasets/file-dataset.ts'
import {
  type DatasetProgress,
  DownloadError,
  type EnsureDatasetOptions,
  ensureDataset,
  prepareDataset,
} from '../datasets/prepare-dataset.ts'
import { terminalCommand } from '../system/paths.ts'

const stageTexts: Record<DatasetProgress['stage'], string> = {
  wait: 'waiting',
  download: 'downloading',
  check: 'checking the archive',
  unpack: 'unpacking',
  convert: 'converting',
  store: 'storing',
}

/** The names that a server can prepare. The pretrained backbone is treated like a data set. */
type PreparableName = PublishedDatasetName | typeof speeches.name | typeof BACKBONE_NAME

const descriptionByName = {
  ...publishedDatasets,
  [speeches.name]: speeches,
  [BACKBONE_NAME]: backbone,
}

/** These are downloaded when a page first asks for them. */
const onDemandNames: readonly string[] = ['cifar100', speeches.name, BACKBONE_NAME]

const shapes10Status: DatasetStatus = {
  title: 'Shapes-10',
  state: 'ready',
  fraction: 1,
  message: 'Built in; nothing to download.',
}

export class DatasetManager {
  /** The progress or failure of each data set that is not ready. */
  private readonly pendingStatuses = new Map<PreparableName, Omit<DatasetStatus, 'title'>>()
  private readonly preparations = new Map<
    PreparableName,
    { completion: Promise<void>; abortController: AbortController }
  >()

  /** @param offersBackbone whether pages are offered the backbone */
  constructor(
    private readonly root: string,
    private readonly offersBackbone = false,
  ) {}

  /**
   * Whether a page may make the server download this. Only the server's operator can prepare the
   * others.
   */
  mayRequest(name: string): name is PreparableName {
    if (name === BACKBONE_NAME) return this.offersBackbone
    return name === 'cifar10' || onDemandNames.includes(name)
  }

  async listStatuses(): Promise<DatasetStatuses> {
    const names = [speeches.name, ...publishedDatasetNames, BACKBONE_NAME] as const
    const entries = await Promise.all(
      names.map(async (name) => [name, await this.getStatus(name)] as const),
    )
    return { shapes10: shapes10Status, ...Object.fromEntries(entries) }
  }

  /**
   * Returns a data set's status. It checks the folder each time, because `lab datasets` may have
   * prepared the data set in the meantime.
   */
  async getStatus(name: PreparableName): Promise<DatasetStatus> {
    const { title } = descriptionByName[name]
    const missingStatus = { title, state: 'unavailable', fraction: 0 } as const
    if (name === BACKBONE_NAME && !this.offersBackbone)
      return { ...missingStatus, message: 'The lab was started without it.' }
    // This is read first: a preparation that ends while the folder is checked must not look as if
    // it had never begun.
    const pendingStatus = this.pendingStatuses.get(name)
    const source = await this.findSource(name)
    if (source) {
      // The user may have prepared a local copy during a slow download.
      this.preparations.get(name)?.abortController.abort()
      return { title, state: 'ready', fraction: 1, message: `From ${source}.` }
    }
    const canRequest = this.mayRequest(name)
    if (pendingStatus) return { title, canRequest, ...pendingStatus }
    if (onDemandNames.includes(name))
      return {
        ...missingStatus,
        canRequest,
        state: 'on-demand',
        message: 'Downloaded on first use.',
      }
    return {
      ...missingStatus,
      canRequest,
      message: `Not prepared; run: ${terminalCommand} datasets ${name}`,
    }
  }

  /** Returns where a prepared data set came from, or undefined if it is not prepared. */
  private async findSource(name: PreparableName): Promise<string | undefined> {
    if (name === BACKBONE_NAME) return (await hasBackbone(this.root)) ? backbone.page : undefined
    return (await findFileDataset(this.root, name))?.manifest.source
  }

  /**
   * Prepares a data set if it is missing, or waits for the preparation under way. Never rejects: an
   * error becomes the data set's status.
   * @param onProgress reports progress to the terminal as well
   */
  async prepare(
    name: PreparableName,
    onProgress?: (progress: DatasetProgress) => void,
  ): Promise<DatasetStatus> {
    if (!this.preparations.has(name)) {
      const abortController = new AbortController()
      const completion = this.prepareAndTrack(name, abortController.signal, onProgress).finally(
        () => this.preparations.delete(name),
      )
      this.preparations.set(name, { completion, abortController })
    }
    await this.preparations.get(name)?.completion
    return this.getStatus(name)
  }

  private async prepareAndTrack(
    name: PreparableName,
    signal: AbortSignal,
    log?: (progress: DatasetProgress) => void,
  ): Promise<void> {
    const { title } = descriptionByName[name]
    let hasDownloaded = false
    const onProgress = (progress: DatasetProgress) => {
      log?.(progress)
      hasDownloaded ||= progress.stage === 'download'
      const message = `${title}: ${stageTexts[progress.stage]}${progress.detail && ` (${progress.detail})`}.`
      this.pendingStatuses.set(name, {
        state: 'preparing',
        fraction: computeOverallFraction(progress, hasDownloaded),
        message,
      })
    }
    this.pendingStatuses.set(name, {
      state: 'preparing',
      fraction: 0,
      message: `${title}: starting.`,
    })
    try {
      if (!(await this.findSource(name)))
        await prepareMissing(name, { root: this.root, signal, onProgress })
      this.pendingStatuses.delete(name)
    } catch (error) {
      const isDatasetNamedInError =
        error instanceof DownloadError || name === BACKBONE_NAME || name === speeches.name
      const message = isDatasetNamedInError
        ? getErrorMessage(error)
        : `${title} could not be prepared: ${getErrorMessage(error)}`
      this.pendingStatuses.set(name, { state: 'unavailable', fraction: 0, message })
    }
  }

  /** Cancels all preparations, and resolves when their temporary files are removed. */
  async close(): Promise<void> {
    const preparations = [...this.preparations.values()]
    for (const { abortController } of preparations) abortController.abort()
    await Promise.all(preparations.map(({ completion }) => completion))
  }
}

async function prepareMissing(
  name: PreparableName,
  options: Required<EnsureDatasetOptions>,
): Promise<unknown> {
  if (name === BACKBONE_NAME) return ensureBackbone(options)
  if (name === speeches.name) return ensureDataset(name, options)
  const dataset = publishedDatasets[name]
  return prepareDataset(dataset, {
    ...options,
    source: await findExistingCopy(dataset),
    keepsExisting: true,
  })
}

/** The fraction of the overall progress that a download takes, if there is one. */
const DOWNLOAD_SHARE = 0.9
/** Where each stage after the download begins and ends, by the time that they typically take. */
const progressRangeByStage = {
  check: [0, 0.1],
  unpack: [0.1, 0.3],
  convert: [0.3, 0.8],
  store: [0.8, 1],
}

function computeOverallFraction(
  { stage, fraction }: DatasetProgress,
  hasDownloaded: boolean,
): number {
  if (stage === 'download' || stage === 'wait') return DOWNLOAD_SHARE * fraction
  const [start, end] = progressRangeByStage[stage]
  const localFraction = start + (end - start) * fraction
  return hasDownloaded ? DOWNLOAD_SHARE + (1 - DOWNLOAD_SHARE) * localFraction : localFraction
}
