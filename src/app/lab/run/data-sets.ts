import { proxy } from 'comlink'
import { listOpfsDatasets, type OpfsProgress } from '../../../cluster/index.ts'
import {
  backbone,
  datasetFormats,
  isPublishedDatasetName,
  listMissingIdxFiles,
  messageOf,
  recognizeIdxFile,
  selectCifarFiles,
  toOfficialIdxName,
} from '../../../engine/index.ts'
import { type DatasetStatus, resolveDraftConfig } from '../../../library/index.ts'
import { followDatasets } from '../../base/datasets.ts'
import { addToLog, useLab } from '../store.ts'
import { inThread } from '../threads/job-thread.ts'
import { runTexts } from './texts.ts'

/** Data sets in this browser's own storage. They can be used even if the server lacks them. */
const localStatuses = new Map<string, DatasetStatus>()
let serverStatuses: Record<string, DatasetStatus> = {}
let server: ReturnType<typeof followDatasets> | undefined

/**
 * Keeps the state of data sets in the store up to date, both the server's and this browser's.
 * Returns a function that stops it.
 */
export function watchDatasets(base: URL): () => void {
  listOpfsDatasets().then((names) => {
    for (const name of names)
      setLocalStatus(name, {
        title: isPublishedDatasetName(name) ? datasetFormats[name].title : name,
        state: 'ready',
        fraction: 1,
        message: 'prepared in this browser',
      })
  })
  server = followDatasets(base, (statuses) => {
    for (const [name, status] of Object.entries(statuses)) {
      if (status.state === 'ready' && serverStatuses[name]?.state === 'preparing')
        addToLog('info', `${status.title} is ready.`)
      // Nobody may have asked for CIFAR-10. Where it is missed, the start page and the form say
      // why.
      if (status.state === 'unavailable' && serverStatuses[name]?.state === 'preparing')
        addToLog(name === 'cifar10' ? 'info' : 'warning', status.message)
    }
    serverStatuses = statuses
    publishStatuses()
  })
  return server.stop
}

/** Has the server download a data set or the backbone, or try that again. */
export async function requestDataset(name: string): Promise<void> {
  if (server && !(await server.request(name))) addToLog('warning', runTexts.serverIsAway)
}

/**
 * Resolves when the server has the backbone, or cannot get it. A run that began earlier would give
 * up on its workers during a slow download.
 */
export async function waitForBackbone(): Promise<void> {
  const state = () => serverStatuses[backbone.folder]?.state
  if (state() === 'on-demand') await requestDataset(backbone.folder)
  if (state() !== 'preparing') return
  addToLog('warning', runTexts.waitsForBackbone)
  await new Promise<void>((resolve) => {
    const stop = useLab.subscribe(() => {
      if (state() === 'preparing') return
      stop()
      resolve()
    })
  })
}

/** Whether other devices can get a data set too. */
export const isServed = (name: string): boolean => serverStatuses[name]?.state === 'ready'

/** IDX files that wait until all four of their data set are there. */
const pendingIdxFiles = new Map<string, File[]>()
/** The last notice that asked for the others. */
let missingFilesNotice = ''

/**
 * Prepares official files in this browser, with their progress on screen: an archive, a folder of
 * CIFAR, or the four IDX files of a data set, which may come one after the other, or together with
 * those of others. Rejects with a message for the user.
 */
export async function prepareFiles(files: readonly File[]): Promise<void> {
  const bySet = new Map<string, File[]>()
  for (const file of files) {
    const set = recognizeIdxFile(file.name)?.name
    if (set) bySet.set(set, [...(bySet.get(set) ?? []), file])
  }
  if (bySet.size === 0) {
    const batches = selectCifarFiles(files)
    return prepare(batches.length > 0 ? batches : files.slice(0, 1))
  }
  useLab.setState(({ notice }) => ({ notice: notice?.text === missingFilesNotice ? null : notice }))
  const failures: unknown[] = []
  for (const [set, own] of bySet)
    await prepareIdxFiles(set, own).catch((error) => failures.push(error))
  if (failures.length > 0) throw failures[0]
}

/** Prepares a data set as soon as all its files are there. */
async function prepareIdxFiles(set: string, files: readonly File[]): Promise<void> {
  // A file that comes again replaces the earlier one, because that may have been refused.
  const names = files.map(({ name }) => toOfficialIdxName(name))
  const all = [
    ...(pendingIdxFiles.get(set) ?? []).filter(
      ({ name }) => !names.includes(toOfficialIdxName(name)),
    ),
    ...files,
  ]
  pendingIdxFiles.set(set, all)
  const missing = listMissingIdxFiles(all)
  if (missing.length > 0) {
    missingFilesNotice = runTexts.stillMissing(missing)
    return addToLog('warning', missingFilesNotice)
  }
  await prepare(all)
  pendingIdxFiles.delete(set)
}

async function prepare(files: readonly File[]): Promise<void> {
  let known: OpfsProgress['format'] | null = null
  const chosen = resolveDraftConfig(useLab.getState().draft).dataset
  const show = ({ format, stage, fraction }: OpfsProgress) => {
    known = format
    setLocalStatus(format.name, {
      title: format.title,
      state: 'preparing',
      fraction,
      message: stages[stage],
    })
  }
  // A page that the browser keeps for going back would keep the half-written data set from later
  // pages.
  const left = new AbortController()
  window.addEventListener('pagehide', () => left.abort(), { once: true })
  try {
    const manifest = await inThread(
      (jobs) => jobs.prepareDataset(files, chosen, proxy(show)),
      left.signal,
    )
    setLocalStatus(manifest.name, {
      title: manifest.title,
      state: 'ready',
      fraction: 1,
      message: 'prepared in this browser',
    })
    addToLog(
      'info',
      `${manifest.title} is ready in this browser; other tabs of this browser have it too.`,
    )
    // Only EMNIST comes in a ZIP file.
    if (/\.zip$/i.test(files[0].name) && manifest.name !== chosen)
      addToLog('info', runTexts.moreInArchive)
  } catch (error) {
    const message = messageOf(error)
    // TypeScript does not see that the callback assigns it.
    const format = known as OpfsProgress['format'] | null
    if (format)
      setLocalStatus(format.name, {
        title: format.title,
        state: 'unavailable',
        fraction: 0,
        message,
      })
    addToLog('error', message)
    throw error
  }
}

const stages = {
  check: 'checking the files',
  unpack: 'unpacking',
  convert: 'converting',
  store: 'storing',
}

function setLocalStatus(name: string, status: DatasetStatus): void {
  localStatuses.set(name, status)
  publishStatuses()
}

function publishStatuses(): void {
  const shown = { ...serverStatuses }
  for (const [name, status] of localStatuses)
    if (shown[name]?.state !== 'ready') shown[name] = status
  useLab.setState({ datasets: shown })
}
