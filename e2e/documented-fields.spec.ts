import { readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, test } from '@playwright/test'
import { root, runLab } from './command-line.ts'

const small = '--train-images 240 --test-images 20 --batch-size 4 --backend simd'
const withBatchNorm = JSON.stringify([{ op: 'conv', out: 4, stride: 2 }, { op: 'batch-norm' }])

/** Between them, these runs have a use for every field. */
const runs = [
  `--steps 12 --evaluate-every 4 --evaluate-averaged always --algorithm gt-dsum --value-bits 4 ${small}`,
  `--steps 4 --algorithm gmc --aggregation server --model own-layers --layers ${withBatchNorm} --freeze-batch-norm 0.5 --bandwidth-mbits 20 ${small}`,
  `--steps 4 --algorithm d-psgd --attack nan --attackers 1 ${small}`,
  `--steps 4 --target-accuracy 0.01 ${small}`,
  `--steps 4 --differential-privacy ${small}`,
  `--steps 4 --algorithm dmsgd --secure-aggregation ${small}`,
  `--rounds 2 --algorithm fedavg --clients 10 --clients-per-round 2 ${small}`,
]

/** The fields that need a GPU, a download, or a worker that leaves. Other scenarios have those. */
const needOtherRuns = [
  'adapter',
  'selfTest',
  'speedup',
  'kernels',
  'datasetCopy',
  'source',
  'orderChecksum',
  // This needs more test images than Shapes-10 has; engine/trainer/evaluation.test.ts checks it.
  'averagedAccuracyOnSample',
  // This needs a room; extras/own-data/loader/neighbors.test.ts checks it.
  'averagedTestedBy',
  // This needs a program's onEvaluation.
  'own',
  'view',
  'members',
  'message',
]

/** The keys of all values that say something, at any depth. */
function listFilledKeys(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, part]) =>
    part === null || key === 'config' ? [] : [key, ...listFilledKeys(part)],
  )
}

test('every field that the manual documents for summaries and metrics is filled in a real run', async () => {
  const table = test.info().outputPath('rents.csv')
  const rows = Array.from(
    { length: 200 },
    (_, row) => `${(row * 37) % 101},${((row * 37) % 101) * 3 + (row % 7)}`,
  )
  await writeFile(table, ['area,rent', ...rows].join('\n'))
  const regression = ['--dataset', `table:${table}`, '--label', 'rent', '--steps', '10']

  const filled = new Set(['config'])
  for (const [index, flags] of [...runs.map((run) => run.split(' ')), regression].entries()) {
    const out = test.info().outputPath(`run-${index}`)
    const { code, output, errors } = await runLab('simulate', ...flags, '--json', '--out', out)
    expect(code, errors).toBe(0)
    const [folder] = await readdir(out)
    const metrics = await readFile(path.join(out, folder, 'metrics.jsonl'), 'utf8')
    const events = metrics
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    for (const key of listFilledKeys([JSON.parse(output), events])) filled.add(key)
    for (const { type } of events) filled.add(type)
  }

  const page = await readFile(path.join(root, 'docs/reference/files.md'), 'utf8')
  const tableRows = page
    .split(/^## /m)
    .filter((section) => /^(summary\.json|metrics\.jsonl)/.test(section))
    .flatMap((section) => section.split('### Sketches')[0].match(/^\| `.*/gm) ?? [])
  const names = new Set(
    tableRows.flatMap((row) => row.match(/(?<=`)[a-z][A-Za-z0-9]*(?=`)/g) ?? []),
  )
  const valuesAndSettings = [
    'stopped',
    'failed',
    'unfinished',
    'wgsl',
    'evaluateEvery',
    'evaluateAveraged',
    'targetAccuracy',
  ]
  const empty = [...names].filter((name) => !filled.has(name) && !valuesAndSettings.includes(name))
  expect(names.size).toBeGreaterThan(100)
  expect(empty.sort()).toEqual(needOtherRuns.sort())
})
