// @module-tag long

import { afterEach, expect, it } from 'vitest'
import { buildIdxFiles } from '../../../engine/data/sets/idx.fixture.ts'
import { idxFormats } from '../../../engine/data/sets/index.ts'
import { useLab } from '../store.ts'
import { prepareDatasetFiles } from './data-sets.ts'

afterEach(async () => {
  const root = await navigator.storage.getDirectory()
  await root.removeEntry('tabswarm-datasets', { recursive: true }).catch(() => {})
})

it('prepares four files that are dropped one after the other, and takes the right one after a wrong one', async () => {
  const [images, labels, testImages, testLabels] = Object.values(buildIdxFiles(idxFormats.mnist))
    .flat()
    .map(({ name, bytes }) => new File([new Uint8Array(bytes)], name))
  const state = () => useLab.getState().datasets.mnist?.state
  const lastLine = () => useLab.getState().log.at(-1)?.text

  await prepareDatasetFiles([labels, testLabels])
  expect(lastLine()).toBe(
    'To prepare the data set, drop train-images-idx3-ubyte and t10k-images-idx3-ubyte as well.',
  )
  await prepareDatasetFiles([images])
  expect(state()).toBeUndefined()
  expect(useLab.getState().notice?.text).toBe(
    'To prepare the data set, drop t10k-images-idx3-ubyte as well.',
  )
  await expect(
    prepareDatasetFiles([new File([await labels.arrayBuffer()], testImages.name)]),
  ).rejects.toThrow(/has labels, expected images/)
  expect(state()).toBe('unavailable')
  await prepareDatasetFiles([testImages])
  expect(state()).toBe('ready')
  expect(lastLine()).toBe('MNIST is ready in this browser; other tabs of this browser have it too.')
})
