/*
 * Tracks which data sets are available, from the server or in this browser's own file system
 * (OPFS), and prepares a data set from official files that the user drops on the page.
 */

import { proxy } from 'comlink'
import { listOpfsDatasets, type OpfsProgress, removeOpfsDatasets } from '../../../cluster/index.ts'
import {
  getErrorMessage,
  isPublishedDatasetName,
  listMissingIdxFiles,
  publishedDatasets,
  recognizeIdxFile,
  selectCifarFiles,
  toOfficialIdxName,
} from '../../../engine/index.ts'
import { type DatasetStatus, resolveDraftConfig } from '../../../library/index.ts'
import { watchDatasetStatuses } from '../../base/datasets.ts'
import { withdrawNotice } from '../page-actions.ts'
import { setDatasets } from '../status-actions.ts'
import { addToLog, useLab } from '../store.ts'
import { runInThread } from '../threads/job-thread.ts'
import { runTexts } from './texts.ts'

/** Data sets in this browser's own storage. They can be used even if the server lacks them. */
const localStatuses = new Map<string, DatasetStatus>()
let serverStatuses: Record<string, DatasetStatus> = {}
let serverWatcher: ReturnType<typeof watchDatasetStatuses> | undefined

/**
 * Keeps the state of data sets in the store up to date, both the server's and this browser's.
 * Returns a function that stops it.
 */
export function watchDatasets(baseUrl: URL): () => void {
  listOpfsDatasets().then((datasetNames) => {
    for (const name of datasetNames)
      setLocalStatus(name, {
        title: isPublishedDatasetName(name) ? publishedDatasets[name].title : name,
        state: 'ready',
        fraction: 1,
        message: 'prepared in this browser',
      })
  })
  serverWatcher = watchDatasetStatuses(baseUrl, (statuses) => {
    for (const [name, status] of Object.entries(statuses)) {
      if (status.state === 'ready' && serverStatuses[name]?.state === 'preparing')
        addToLog('info', `${status.title} is ready.`)
      // The server fetches CIFAR-10 without being asked, so a failure to get it does not deserve a
      // warning. The start page and the form explain it where it is needed.
      if (status.state === 'unavailable' && serverStatuses[name]?.state === 'preparing')
        addToLog(name === 'cifar10' ? 'info' : 'warning', status.message)
    }
    serverStatuses = statuses
    publishStatuses()
  })
  return serverWatcher.stop
}

/** Deletes the data sets in this browser's own storage. */
export async function removeLocalDatasets(): Promise<void> {
  await removeOpfsDatasets()
  localStatuses.clear()
  publishStatuses()
}

/** Asks the server to download a data set or the pretrained backbone, or to try that again. */
export async function requestDataset(name: string): Promise<void> {
  if (serverWatcher && !(await serverWatcher.request(name)))
    addToLog('warning', runTexts.serverIsAway)
}

/**
 * Resolves when a data set or the pretrained backbone has arrived, or has failed to. A run must wait
 * for this, because its workers would otherwise give up during the download.
 */
export async function waitForDownload(name: string): Promise<void> {
  const getStatus = (): DatasetStatus | undefined => useLab.getState().datasets[name]
  if (getStatus()?.state === 'on-demand') await requestDataset(name)
  const status = getStatus()
  if (status?.state !== 'preparing') return
  const notice = runTexts.waitsForDownload(status.title)
  addToLog('warning', notice)
  await new Promise<void>((resolve) => {
    const unsubscribe = useLab.subscribe(() => {
      if (getStatus()?.state === 'preparing') return
      unsubscribe()
      resolve()
    })
  })
  withdrawNotice(notice)
}

/** Whether the server has the data set, so that other devices can get it too. */
export const isDatasetServed = (name: string): boolean => serverStatuses[name]?.state === 'ready'

/**
 * The files in IDX format (that of MNIST) that wait until all four files of their data set are
 * there.
 */
const pendingIdxFiles = new Map<string, File[]>()
/** The text of the last notice that asked for the missing IDX files. */
let missingFilesNotice = ''

/**
 * Prepares a data set in this browser from its official files, and shows the progress. The files
 * are an archive, a folder of CIFAR batches, or IDX files. The four IDX files of a data set may
 * arrive in several calls, and mixed with those of other data sets. Rejects with a message for the
 * user.
 */
export async function prepareDatasetFiles(files: readonly File[]): Promise<void> {
  const idxFilesByDataset = new Map<string, File[]>()
  for (const file of files) {
    const datasetName = recognizeIdxFile(file.name)?.name
    if (datasetName)
      idxFilesByDataset.set(datasetName, [...(idxFilesByDataset.get(datasetName) ?? []), file])
  }
  if (idxFilesByDataset.size === 0) {
    const cifarFiles = selectCifarFiles(files)
    return prepareInThread(cifarFiles.length > 0 ? cifarFiles : files.slice(0, 1))
  }
  withdrawNotice(missingFilesNotice)
  const failures: unknown[] = []
  for (const [datasetName, idxFiles] of idxFilesByDataset)
    await prepareIdxFiles(datasetName, idxFiles).catch((error) => failures.push(error))
  if (failures.length > 0) throw failures[0]
}

/** Prepares a data set as soon as all its files are there. */
async function prepareIdxFiles(datasetName: string, files: readonly File[]): Promise<void> {
  // A file that is dropped again replaces its earlier copy, which may have been invalid.
  const officialNames = files.map(({ name }) => toOfficialIdxName(name))
  const collectedFiles = [
    ...(pendingIdxFiles.get(datasetName) ?? []).filter(
      ({ name }) => !officialNames.includes(toOfficialIdxName(name)),
    ),
    ...files,
  ]
  pendingIdxFiles.set(datasetName, collectedFiles)
  const missingFiles = listMissingIdxFiles(collectedFiles)
  if (missingFiles.length > 0) {
    missingFilesNotice = runTexts.stillMissing(missingFiles)
    return addToLog('warning', missingFilesNotice)
  }
  await prepareInThread(collectedFiles)
  pendingIdxFiles.delete(datasetName)
}

async function prepareInThread(files: readonly File[]): Promise<void> {
  let detectedFormat: OpfsProgress['dataset'] | null = null
  const chosenDataset = resolveDraftConfig(useLab.getState().draft).dataset
  const showProgress = ({ dataset, stage, fraction }: OpfsProgress) => {
    detectedFormat = dataset
    setLocalStatus(dataset.name, {
      title: dataset.title,
      state: 'preparing',
      fraction,
      message: stageLabels[stage],
    })
  }
  // Abort when the page is hidden. Frozen in the back/forward cache, it would keep the half-written
  // data set locked for later pages.
  const abortOnPageHide = new AbortController()
  window.addEventListener('pagehide', () => abortOnPageHide.abort(), { once: true })
  try {
    const manifest = await runInThread(
      (jobs) => jobs.prepareDataset(files, chosenDataset, proxy(showProgress)),
      abortOnPageHide.signal,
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
    // Only EMNIST comes in a ZIP file, which holds several data sets. Tell the user how to get the
    // others.
    if (/\.zip$/i.test(files[0].name) && manifest.name !== chosenDataset)
      addToLog('info', runTexts.moreInArchive)
  } catch (error) {
    const message = getErrorMessage(error)
    // TypeScript does not see that the callback assigns it.
    const format = detectedFormat as OpfsProgress['dataset'] | null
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

const stageLabels = {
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
  const statuses = { ...serverStatuses }
  for (const [name, status] of localStatuses)
    if (statuses[name]?.state !== 'ready') statuses[name] = status
  setDatasets(statuses)
}
