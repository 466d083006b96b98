// The links of the README and the manual lead somewhere, and so do the references to the manual in
// the source.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { findLesson } from '../../src/app/lab/lessons/library/index.ts'
import { listTrialConfigs } from '../../src/app/lab/lessons/schema.ts'
import { parseRunConfig } from '../../src/engine/index.ts'
import { readSweepResults } from '../../src/extras/experiments/commands/report/files.ts'
import { buildReport } from '../../src/extras/experiments/commands/report/page.ts'
import { headingsOf, proseOf } from '../manual/pages.mts'
import { rowsOf, storedSweep } from '../tools/headlines/main-models.mts'
import { findMedianSeed } from '../tools/headlines/paper-races.mts'
import { resultFiles } from '../tools/headlines.mts'

const root = path.resolve(import.meta.dirname, '../..')
const read = (file) => readFileSync(path.join(root, file), 'utf8')
const filesIn = (folder, ending) =>
  readdirSync(path.join(root, folder), { recursive: true })
    .filter((name) => ending.test(name))
    .map((name) => path.posix.join(folder, ...name.split(path.sep)))

const manual = filesIn('docs', /\.md$/)
const extras = filesIn('src/extras', /^[\w-]+.README\.md$/)
const pages = [
  ...readdirSync(root).filter((name) => name.endsWith('.md')),
  ...manual,
  ...extras,
  ...['public/datasets', 'records', 'scripts', 'toolsets'].map((folder) => `${folder}/README.md`),
]
const isDead = ({ file, anchor }) =>
  !existsSync(path.join(root, file)) ||
  (anchor && !headingsOf(file).some(({ id }) => id === anchor))

/** The links of a page within the project, each as a path from the root and an anchor. */
const linksOf = (page) =>
  [...proseOf(page).matchAll(/\]\((?!\w+:)([^)#]*)(?:#([^)]*))?\)/g)].map(([, file, anchor]) => ({
    file: file ? path.posix.join(path.posix.dirname(page), file) : page,
    anchor,
  }))

it.each(pages)('all links of %s lead to a file and a heading', (page) => {
  expect(linksOf(page).filter(isDead)).toEqual([])
})

/** Counts the words of a page, without what programs write into it, and without bare symbols. */
const countWrittenWords = (page) =>
  read(page)
    .replace(/^.*(do not edit|writes what follows)[\s\S]*/m, '')
    .replace(/^.*writes this (table|paragraph).*\n+(.+\n)+/gm, '')
    .split(/\s+/)
    .filter((word) => /[A-Za-z0-9]/.test(word)).length

it('the manual can be read in two hours, and the README in three minutes', () => {
  const counted = pages.filter((page) => manual.includes(page) || !page.includes('/'))
  const total = counted.reduce((sum, page) => sum + countWrittenWords(page), 0)
  expect(total).toBeGreaterThan(10_000)
  expect(total).toBeLessThanOrEqual(30_000)
  expect(read('README.md').match(/\S*[A-Za-z0-9]\S*/g).length).toBeLessThanOrEqual(600)
})

it('the index of the manual links to every page', () => {
  const linked = new Set(['docs/README.md', ...linksOf('docs/README.md').map(({ file }) => file)])
  expect(manual.filter((page) => !linked.has(page))).toEqual([])
})

it.each(Object.entries(resultFiles()))(
  '%s has the results of the raw data: npx tsx scripts/tools/headlines.mts',
  (file, text) => {
    expect(read(file)).toBe(text)
  },
)

it('the report beside the raw data is what lab report writes', { tags: 'long' }, async () => {
  const { page } = buildReport(
    await readSweepResults(path.join(root, 'docs/results')),
    'figures',
    false,
  )
  expect(read('docs/results/report.md')).toContain(page)
})

const tuned = [
  'GT-DSUM',
  'PR-SGD-Momentum',
  'GMC',
  'GMC+',
  'QG-GUTm',
  'FedAvg (local SGD)',
  'GT-Muon',
]

it.each([
  ...tuned.map((title) => ['resnet20-bn', title]),
  ...['D-SUM', ...tuned].map((title) => ['vit', title]),
])(
  '%s with %s has by default what the manual’s table has tuned',
  { tags: 'long' },
  (model, title) => {
    const { dataset, algorithm, learningRate, freezeBatchNorm, calibrationImages } = rowsOf(
      model,
    ).find(({ name }) => name === title).config
    expect(parseRunConfig({ dataset, model, algorithm })).toMatchObject({
      learningRate,
      freezeBatchNorm,
      calibrationImages,
    })
  },
)

const skewedPair = ['qg-gutm', 'd-sum'].map((algorithm) => ({ algorithm, alpha: 0.1 }))

it.each([
  ['label-skew-and-its-cure-2', 'lesson-label-skew-16', skewedPair],
  ['label-skew-and-its-cure-2-cifar10', 'lesson-label-skew-cifar10', skewedPair],
  [
    'compression-and-error-feedback-2',
    'lesson-compression',
    [{ algorithm: 'gmc' }, { 'algorithm.masking': false }],
  ],
])('the lesson %s trains the tuned rows of %s, with the median seed', (id, sweep, rivals) => {
  const results = storedSweep(`sweeps/${sweep}`)
  const seed = findMedianSeed(results, rivals)
  const pickTraining = ({ algorithm, alpha, learningRate, workers, batchSize, steps }) => ({
    algorithm,
    alpha,
    learningRate,
    workers,
    batchSize,
    steps,
  })
  const tuned = results.table.map(({ config }) => pickTraining(config))
  const lesson = findLesson(id)
  const configs = lesson.steps.slice(0, 3).flatMap((step) => listTrialConfigs(lesson, step))
  for (const config of configs.map(parseRunConfig)) {
    expect(config.seed).toBe(seed)
    expect(tuned).toContainEqual(pickTraining(config))
  }
})

it('the README of scripts gives the purpose of every benchmark and tool', () => {
  const readme = read('scripts/README.md')
  const scripts = ['bench', 'tools'].flatMap((folder) =>
    readdirSync(path.join(root, 'scripts', folder)).filter((name) => name.includes('.')),
  )
  expect(scripts.filter((name) => !readme.includes(`\`${name}\``))).toEqual([])
})

it('the source names only pages that exist', () => {
  const sources = ['src', 'scripts', 'setup', 'e2e'].flatMap((folder) =>
    filesIn(folder, /\.(tsx?|m[tj]s)$/),
  )
  // Chromium's own documentation has a folder docs/gpu.
  const named = sources.flatMap((file) => read(file).match(/\bdocs\/(?!gpu\/)[\w/-]+\.md/g) ?? [])
  expect(named.length).toBeGreaterThan(0)
  expect(named.filter((page) => !manual.includes(page))).toEqual([])
})

it('the architecture fits on a short page, and every extra begins with ten lines', () => {
  expect(read('docs/internals/architecture.md').split(/\s+/).length).toBeLessThanOrEqual(1_200)
  const folders = readdirSync(path.join(root, 'src/extras')).filter((name) => !name.includes('.'))
  expect(
    folders.map((name) => read(`src/extras/${name}/README.md`).trimEnd().split('\n').length),
  ).toEqual(folders.map(() => 10))
})
