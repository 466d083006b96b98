import { openDB } from 'idb'
import { afterEach, expect, it } from 'vitest'
import { parseRunConfig } from '../../../engine/index.ts'
import { addInsightMessage, addTextSample, EMPTY_INSIGHT } from '../predictions/recorded-insight.ts'
import { openArchive } from './archive.ts'
import {
  deleteEarlierExamples,
  listEarlierExamples,
  moveEarlierExamples,
} from './earlier-examples.ts'
import { createArchivedRun } from './finished-run.fixture.ts'

const archive = await openArchive()
afterEach(async () => {
  await deleteEarlierExamples()
  for (const id of ['own', 'public']) await archive.remove(id)
})

const own = { images: Uint8Array.of(7, 7, 7), labels: Uint8Array.of(0) }
const strip = { images: Uint8Array.of(9, 9, 9), labels: Uint8Array.of(1) }
const insight = addTextSample(
  addInsightMessage(EMPTY_INSIGHT, { type: 'pictures', rank: 0, own, strip }),
  { step: 1, rank: 0, beginning: '', own: null, averaged: 'my diary' },
)
const files = { metrics: Uint8Array.of(1, 2, 3), insight }
const ownRun = {
  ...createArchivedRun('own', 1),
  config: parseRunConfig({ dataset: 'own', classNames: ['a', 'b'] }),
}

async function expectNoExamples(id: string) {
  const storedFiles = await archive.files(id)
  const none = { images: new Uint8Array(), labels: new Uint8Array() }
  expect(storedFiles?.metrics).toEqual(files.metrics)
  expect(storedFiles?.insight?.pictures.get(0)).toMatchObject({ own: none, strip: none })
  expect(storedFiles?.insight?.texts).toBeUndefined()
}

it('a kept run has no own examples, but those of a public data set', async () => {
  await archive.put(ownRun, files)
  await archive.put(createArchivedRun('public', 2), files)
  await moveEarlierExamples(archive)
  await expectNoExamples('own')
  expect(await archive.files('public')).toEqual(files)
  expect(await listEarlierExamples()).toEqual([])
})

it('own examples of earlier releases are moved, also if the first move is interrupted', async () => {
  await archive.put(ownRun, files)
  const database = await openDB('tabswarm-runs', 1)
  await database.put('metrics', files, 'own')
  database.close()
  const removeExamples = () => Promise.reject(new Error('closed'))
  await expect(moveEarlierExamples({ ...archive, removeExamples })).rejects.toThrow('closed')
  for (let page = 0; page < 2; page++) await moveEarlierExamples(archive)
  await expectNoExamples('own')
  expect(await listEarlierExamples()).toMatchObject([
    { runId: 'own', classNames: ['a', 'b'], imageSets: [own, strip], texts: ['my diary'] },
  ])
})
