/* Where a data set may already be on this machine, so that it need not be downloaded. */

import { stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import { LabError, type PublishedDataset, type PythonVersion } from '../../engine/index.ts'
import { projectFolder, userFolder } from '../system/paths.ts'
import { meantInput } from '../system/user-paths.ts'
import {
  findLocalSource,
  findParquet,
  isOther,
  type LocalSource,
  looksOfficial,
} from './local-source.ts'

/** The folders from which the search starts. */
export interface Surroundings {
  project: string
  current: string
  home: string
}

/**
 * Looks for a copy in the usual places: the one that TABSWARM_DATASETS names, `shared/datasets`
 * beside the project's folder, and where Keras, torchvision and Hugging Face put their downloads.
 */
export async function findUsualSource(
  format: PublishedDataset,
  around: Surroundings = { project: projectFolder, current: userFolder, home: homedir() },
): Promise<LocalSource | null> {
  const named = process.env.TABSWARM_DATASETS
  if (named) {
    const place = path.resolve(meantInput(named))
    const source = await findLocalSource(format, place).catch((error: unknown) => {
      throw new LabError(
        'dataset',
        `TABSWARM_DATASETS names ${place}, which does not exist; correct or unset it.`,
        { cause: error },
      )
    })
    // TABSWARM_DATASETS may name the files of another data set.
    if (source && !(await isOther(format, source))) return source
    process.stderr.write(
      `TABSWARM_DATASETS names ${place}, which has no ${format.title}; looking elsewhere.\n`,
    )
  }
  const shared = await findLocalSource(
    format,
    path.resolve(around.project, '../shared/datasets'),
  ).catch(() => null)
  const official =
    shared ?? (format.python && (await findPythonCopy(format, format.python, around)))
  return official ?? findInHubCache(format, around)
}

async function findInHubCache(
  format: PublishedDataset,
  { home }: Surroundings,
): Promise<LocalSource | null> {
  if (!format.huggingFace) return null
  const { HF_HUB_CACHE, HF_HOME, XDG_CACHE_HOME } = process.env
  const hubHome = HF_HOME || path.join(XDG_CACHE_HOME || path.join(home, '.cache'), 'huggingface')
  const cache = HF_HUB_CACHE || path.join(hubHome, 'hub')
  const found = await findParquet(
    format,
    path.join(cache, `datasets--${format.huggingFace.repository.replace('/', '--')}`),
  )
  return found && { ...found, isOptional: true }
}

/**
 * Only official names count here: `data` is a common name, and a `train.bin` in it could be
 * anything.
 */
async function findPythonCopy(
  format: PublishedDataset,
  python: PythonVersion,
  { current, home }: Surroundings,
): Promise<LocalSource | null> {
  const keras = [
    process.env.KERAS_HOME?.replace(/^~(?=$|[\\/])/, () => home),
    path.join(home, '.keras'),
  ]
  const roots = [
    ...keras.flatMap((folder) => (folder ? path.resolve(current, folder, 'datasets') : [])),
    // torchvision has no default, but its tutorials say root='./data'.
    path.join(current, 'data'),
    path.join(current, 'data', format.name),
  ]
  const inRoots = (...names: string[]) =>
    roots.flatMap((root) => names.map((name) => path.join(root, name)))
  const found = { partial: false, isOptional: true }
  // Keras names its download after the folder, and newer versions of Keras 3 add `-target`.
  const { folder, archive } = python
  for (const place of inRoots(folder, `${folder}-target/${folder}`))
    if (await looksOfficial(format, place)) return { kind: 'folder', path: place, ...found }
  // An archive of another size is a download that somebody has given up.
  for (const place of inRoots(archive.fileName, `${folder}.tar.gz`, `${folder}-target_archive`))
    if ((await stat(place).catch(() => null))?.size === archive.bytes)
      return { kind: 'archive', path: place, ...found }
  return null
}
