/*
 * Looks for an existing copy of a data set on this machine, so that it need not be downloaded.
 */

import { stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import { LabError, type PublishedDataset, type PythonVersion } from '../../engine/index.ts'
import { projectFolder, userFolder } from '../system/paths.ts'
import { resolveInputPath } from '../system/user-paths.ts'
import {
  findLocalSource,
  findParquet,
  isOfficialFolder,
  isOtherDataset,
  type LocalSource,
} from './local-source.ts'

/** The folders from which the search starts. */
export interface SearchRoots {
  project: string
  current: string
  home: string
}

/**
 * Looks for a copy in the usual places: the one that TABSWARM_DATASETS names, `shared/datasets`
 * beside the project's folder, and where Keras, torchvision and Hugging Face put their downloads.
 */
export async function findExistingCopy(
  dataset: PublishedDataset,
  searchRoots: SearchRoots = { project: projectFolder, current: userFolder, home: homedir() },
): Promise<LocalSource | null> {
  const configuredPath = process.env.TABSWARM_DATASETS
  if (configuredPath) {
    const location = path.resolve(resolveInputPath(configuredPath))
    const source = await findLocalSource(dataset, location).catch((error: unknown) => {
      throw new LabError(
        'dataset',
        `TABSWARM_DATASETS names ${location}, which does not exist; correct or unset it.`,
        { cause: error },
      )
    })
    // TABSWARM_DATASETS may name the files of another data set.
    if (source && !(await isOtherDataset(dataset, source))) return source
    process.stderr.write(
      `TABSWARM_DATASETS names ${location}, which has no ${dataset.title}; looking elsewhere.\n`,
    )
  }
  const sharedCopy = await findLocalSource(
    dataset,
    path.resolve(searchRoots.project, '../shared/datasets'),
  ).catch(() => null)
  const officialCopy =
    sharedCopy ?? (dataset.python && (await findPythonCopy(dataset, dataset.python, searchRoots)))
  return officialCopy ?? findInHubCache(dataset, searchRoots)
}

async function findInHubCache(
  dataset: PublishedDataset,
  { home }: SearchRoots,
): Promise<LocalSource | null> {
  if (!dataset.huggingFace) return null
  const { HF_HUB_CACHE, HF_HOME, XDG_CACHE_HOME } = process.env
  const hubHome = HF_HOME || path.join(XDG_CACHE_HOME || path.join(home, '.cache'), 'huggingface')
  const cache = HF_HUB_CACHE || path.join(hubHome, 'hub')
  const source = await findParquet(
    dataset,
    path.join(cache, `datasets--${dataset.huggingFace.repository.replace('/', '--')}`),
  )
  return source && { ...source, isOptional: true }
}

/**
 * Looks for the Python version of CIFAR where Keras and torchvision put it. Only official names
 * count here: `data` is a common name, and a `train.bin` in it could be anything.
 */
async function findPythonCopy(
  dataset: PublishedDataset,
  pythonVersion: PythonVersion,
  { current: currentFolder, home }: SearchRoots,
): Promise<LocalSource | null> {
  const kerasFolders = [
    process.env.KERAS_HOME?.replace(/^~(?=$|[\\/])/, () => home),
    path.join(home, '.keras'),
  ]
  const roots = [
    ...kerasFolders.flatMap((folder) =>
      folder ? path.resolve(currentFolder, folder, 'datasets') : [],
    ),
    // torchvision has no default, but its tutorials say root='./data'.
    path.join(currentFolder, 'data'),
    path.join(currentFolder, 'data', dataset.name),
  ]
  const listCandidates = (...names: string[]) =>
    roots.flatMap((root) => names.map((name) => path.join(root, name)))
  const sourceFlags = { isPartial: false, isOptional: true }
  // Keras names its download after the folder, and newer versions of Keras 3 add `-target`.
  const { folder, archive } = pythonVersion
  for (const location of listCandidates(folder, `${folder}-target/${folder}`))
    if (await isOfficialFolder(dataset, location))
      return { kind: 'folder', path: location, ...sourceFlags }
  // An archive of another size is an unfinished download.
  for (const location of listCandidates(
    archive.fileName,
    `${folder}.tar.gz`,
    `${folder}-target_archive`,
  ))
    if ((await stat(location).catch(() => null))?.size === archive.bytes)
      return { kind: 'archive', path: location, ...sourceFlags }
  return null
}
