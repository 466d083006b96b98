// @module-tag long

import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { projectFolder } from '../../../../cli/system/paths.ts'
import { parseRunConfig } from '../../../../engine/index.ts'
import { createRunningSweep } from '../../page/sweep/sweep.fixture.ts'
import { migrateRunKeys } from '../../sweep/former-keys.ts'
import { listPlanKeys, planSweep } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { readSweepSummary } from '../../sweep/sweep-summary.ts'
import { migrateFolder, planSweepInFolder } from './migrate-folder.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-migration-'))
})
afterEach(() => rm(folder, { recursive: true, force: true }))

const planFirstConfig = (text: string) =>
  planSweep(readSweep('sweep.yaml', text)).rows[0].candidates[0].runs[0].config

it.each(['', 'defaults: 7', 'version: 10'])('renames old names in a file with %j', (version) => {
  const text = `${version}
base: { privacy: { id: noise, noise: 2 }, workers: 11, drawVersion: 5, trainerVersion: 7 }
axes: { shift: [blur] }`
  expect(planFirstConfig(text)).toMatchObject({
    privacy: { id: 'dp', noiseMultiplier: 2 },
    featureSkew: 'blur',
    dirichletGroups: 'tens',
  })
})

it.each([
  ['', { trainImages: 50_000, evaluateBetweenRounds: true }],
  ['defaults: 10', { trainImages: 10_000, testImages: 500, evaluateBetweenRounds: false }],
])('gives a file with %j the defaults of that version', (version, expected) => {
  expect(planFirstConfig(`${version}\nbase: { dataset: cifar10 }`)).toMatchObject(expected)
})

it('knows the keys of the first release', async () => {
  const read = (name: string) =>
    readFile(path.join(projectFolder, 'src/cluster/results/released/41407ff', name), 'utf8')
  const plan = planSweep({ ...readSweep('sweep.yaml', await read('sweep.yaml')), version: 1 })
  const { runs } = readSweepSummary(await read('sweep-summary.json'))
  expect(new Set(migrateRunKeys(runs, plan).map(({ key }) => key))).toEqual(
    new Set(listPlanKeys(plan)),
  )
})

const FILE = 'base: { steps: 3 }\naxes: { cropBy: [1], seed: [1, 2] }'

/** Seed 1 has finished, and seed 2 was interrupted. A former recipe chose their learning rate. */
async function writeFolderOfVersion8() {
  const { cropPadding, dirichletGroups, testSplit, interimTestImages, ...settings } =
    parseRunConfig({ steps: 3, learningRate: 0.123, evaluateBetweenRounds: false })
  for (const seed of [1, 2]) {
    const runFolder = path.join(folder, 'runs', `former-${seed}`)
    await mkdir(runFolder, { recursive: true })
    const config = { ...settings, version: 8, cropBy: 1, seed }
    await writeFile(path.join(runFolder, 'config.json'), JSON.stringify(config))
  }
  const [run] = createRunningSweep.runs
  const runs = [{ ...run, key: 'former-1', purpose: 'result', settings: { cropBy: 1, seed: 1 } }]
  const summary = { ...createRunningSweep, defaults: 8, table: [], runs }
  await writeFile(path.join(folder, 'summary.json'), JSON.stringify(summary))
}

async function start(text = FILE) {
  const { plan } = await planSweepInFolder(folder, readSweep('sweep.yaml', text))
  await migrateFolder(folder, plan)
  return plan.rows[0].candidates[0].runs
}

const listRunFolders = async () => new Set(await readdir(path.join(folder, 'runs')))

it('a started sweep keeps its runs and unnamed values at every start, also with more seeds', async () => {
  await writeFolderOfVersion8()
  const runs = await start()
  expect(runs[1].config).toMatchObject({ learningRate: 0.123, evaluateBetweenRounds: false })
  expect(await listRunFolders()).toEqual(new Set(runs.map(({ key }) => key)))
  const summary = readSweepSummary(await readFile(path.join(folder, 'summary.json'), 'utf8'))
  expect(summary.runs).toMatchObject([{ key: runs[0].key, settings: { cropPadding: 1 } }])
  expect(await start()).toEqual(runs)
  const [first, second, third] = await start(FILE.replace('[1, 2]', '[1, 2, 3]'))
  expect([first, second]).toEqual(runs)
  expect(third.config).toEqual({ ...first.config, seed: 3 })
})

it('finishes a migration that was interrupted between two folders', async () => {
  await writeFolderOfVersion8()
  const runs = await start()
  await rename(path.join(folder, 'runs', runs[0].key), path.join(folder, 'runs', 'former-1'))
  expect(await start()).toEqual(runs)
  expect(await listRunFolders()).toEqual(new Set(runs.map(({ key }) => key)))
})

it.each([
  FILE.replace('steps: 3', 'steps: 4'),
  `version: 12\n${FILE.replace('cropBy', 'cropPadding')}`,
])('keeps no stored value against the changed file %j', async (text) => {
  await writeFolderOfVersion8()
  const [{ config }] = await start(text)
  expect(config.learningRate).toBe(parseRunConfig({}).learningRate)
})
