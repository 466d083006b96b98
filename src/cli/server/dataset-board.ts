import { backbone, datasetFormats, type FormatName, formatNames, messageOf, speeches } from '../../engine/index.ts'
import type { DatasetStatus, DatasetStatuses } from '../../library/index.ts'
import { BACKBONE, hasBackbone, prepareBackbone } from '../datasets/backbone.ts'
import { findFileDataset } from '../datasets/file-dataset.ts'
import { type DatasetProgress, DownloadError, prepareDataset } from '../datasets/prepare-dataset.ts'
import { findUsualSource } from '../datasets/usual-source.ts'
import { shownCommand } from '../system/paths.ts'

const stageTexts: Record<DatasetProgress['stage'], string> = {
  download: 'downloading',
  check: 'checking the archive',
  unpack: 'unpacking',
  convert: 'converting',
  store: 'storing',
}

/** What a server can prepare. The backbone lies among the data sets, and pages follow it like one. */
type Preparable = FormatName | typeof BACKBONE

const shapes10: DatasetStatus = { title: 'Shapes-10', state: 'ready', fraction: 1, message: 'Built in; nothing to download.' }

/** Knows which data sets are prepared, and prepares missing ones in the background. */
export class DatasetBoard {
  /** Progress or failure of data sets that are not ready yet. */
  private readonly notes = new Map<Preparable, DatasetStatus>()
  private readonly aborting = new AbortController()
  private readonly running = new Set<Promise<unknown>>()

  /** @param photos whether pages are offered the backbone */
  constructor(
    private readonly root: string,
    private readonly photos = false,
  ) {}

  /** Checks the folder each time, because `lab datasets` may have prepared a data set in the meantime. */
  async statuses(): Promise<DatasetStatuses> {
    const entries = await Promise.all(([...formatNames, BACKBONE] as const).map(async (name) => [name, await this.statusOf(name)] as const))
    return { shapes10, speeches: await this.statusOfSpeeches(), ...Object.fromEntries(entries) }
  }

  /** Set-up gets the speeches, which takes a network. */
  private async statusOfSpeeches(): Promise<DatasetStatus> {
    const { title } = speeches
    const ready = await findFileDataset(this.root, speeches.name)
    if (ready) return { title, state: 'ready', fraction: 1, message: `From ${ready.manifest.source}.` }
    return {
      title,
      state: 'unavailable',
      fraction: 0,
      message: 'Missing, because there was no network when the lab was set up. Start it again.',
    }
  }

  async statusOf(name: Preparable): Promise<DatasetStatus> {
    const { title } = name === BACKBONE ? backbone : datasetFormats[name]
    if (name === BACKBONE && !this.photos) return { title, state: 'unavailable', fraction: 0, message: 'The lab was started without it.' }
    const note = this.notes.get(name)
    if (note?.state === 'preparing') return note
    const source =
      name === BACKBONE ? (await hasBackbone(this.root)) && backbone.page : (await findFileDataset(this.root, name))?.manifest.source
    if (source) return { title, state: 'ready', fraction: 1, message: `From ${source}.` }
    return note ?? { title, state: 'unavailable', fraction: 0, message: `Not prepared; run: ${shownCommand} datasets ${name}` }
  }

  /**
   * Prepares a data set if it is missing. Never rejects: an error becomes the data set's status.
   * @param onProgress reports progress to the terminal as well
   */
  async prepare(name: Preparable, onProgress?: (progress: DatasetProgress) => void): Promise<DatasetStatus> {
    const present = await this.statusOf(name)
    if (present.state !== 'unavailable') return present
    const work = name === BACKBONE ? this.preparePhotos(onProgress) : this.prepareMissing(name, onProgress)
    this.running.add(work)
    await work
    this.running.delete(work)
    return this.statusOf(name)
  }

  private async preparePhotos(tell?: (progress: DatasetProgress) => void): Promise<void> {
    const { title } = backbone
    const note = (status: Omit<DatasetStatus, 'title'>) => this.notes.set(BACKBONE, { title, ...status })
    const onProgress = (progress: DatasetProgress) => {
      tell?.(progress)
      note(underWay(title, progress, true))
    }
    note({ state: 'preparing', fraction: 0, message: `${title}: ${stageTexts.download}.` })
    await prepareBackbone({ root: this.root, signal: this.aborting.signal, onProgress }).then(
      () => this.notes.delete(BACKBONE),
      (error) => note({ state: 'unavailable', fraction: 0, message: messageOf(error) }),
    )
  }

  private async prepareMissing(name: FormatName, onProgress?: (progress: DatasetProgress) => void): Promise<void> {
    const format = datasetFormats[name]
    const { title } = format
    const note = (status: Pick<DatasetStatus, 'state' | 'fraction' | 'message'>) => this.notes.set(name, { title, ...status })
    note({ state: 'preparing', fraction: 0, message: `Looking for ${title}.` })
    let downloading = false
    try {
      await prepareDataset(format, {
        root: this.root,
        source: await findUsualSource(format),
        signal: this.aborting.signal,
        onProgress: (progress) => {
          onProgress?.(progress)
          downloading ||= progress.stage === 'download'
          note(underWay(title, progress, downloading))
        },
      })
      this.notes.delete(name)
    } catch (error) {
      const reason = messageOf(error).replace(/\.$/, '')
      const message =
        error instanceof DownloadError
          ? `${reason} (until then, the lab goes on with Shapes-10).`
          : `${title} could not be prepared: ${reason}; the lab goes on with Shapes-10.`
      note({ state: 'unavailable', fraction: 0, message })
    }
  }

  /** Cancels all preparations, and resolves when their temporary files are removed. */
  async close(): Promise<void> {
    this.aborting.abort()
    await Promise.all(this.running)
  }
}

function underWay(title: string, progress: DatasetProgress, downloading: boolean): Omit<DatasetStatus, 'title'> {
  const detail = progress.detail ? ` (${progress.detail})` : ''
  return { state: 'preparing', fraction: overall(progress, downloading), message: `${title}: ${stageTexts[progress.stage]}${detail}.` }
}

/** Progress over all stages, weighted by the time that they typically take. A download takes longer than everything else. */
function overall({ stage, fraction }: DatasetProgress, downloading: boolean): number {
  const shares: [DatasetProgress['stage'], number][] = downloading
    ? [
        ['download', 0.9],
        ['check', 0],
        ['unpack', 0.05],
        ['convert', 0.03],
        ['store', 0.02],
      ]
    : [
        ['download', 0],
        ['check', 0.1],
        ['unpack', 0.2],
        ['convert', 0.5],
        ['store', 0.2],
      ]
  let before = 0
  for (const [name, share] of shares) {
    if (name === stage) return before + share * fraction
    before += share
  }
  return before
}
