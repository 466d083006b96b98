// @module-tag long

import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { projectFolder } from '../../../../cli/system/paths.ts'
import { estimateMean } from '../../sweep/table.ts'
import { listClaimScales, planClaim } from '../paper/claim.ts'
import { claims } from '../paper/index.ts'
import { sweepCommand } from '../sweep.ts'
import { readSweepResults, writeReport } from './files.ts'
import { buildReport } from './page.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-report-'))
})
afterEach(() => rm(folder, { recursive: true, force: true }))

const SEEDS = 3

/** The results of a sweep of `lab paper`, in which accuracy falls by a point from row to row. */
async function writeSweep(name: string): Promise<void> {
  const claim = claims.find((claim) => claim.name === name)
  if (!claim) throw new Error(`there is no claim ${name}`)
  const plan = planClaim(claim, listClaimScales(claim)[0], SEEDS)
  const sentBytes = { payload: 2e6, framing: 0, control: 0 }
  const accuracyAt = (row: number, seed: number) => 0.6 - row / 100 + seed / 50
  const runs = plan.rows.flatMap(({ candidates }, row) =>
    candidates[0].runs.map(({ key, settings, config }, seed) => {
      const averaged = accuracyAt(row, seed)
      return {
        key,
        purpose: 'result',
        settings,
        status: 'finished',
        message: null,
        diverged: false,
        machine: null,
        steps: config.steps,
        seconds: 1,
        accuracy: { averaged, mean: averaged, worst: averaged },
        consensusDistance: 0,
        sentBytes,
        parametersSha256: '',
        curve: [],
      }
    }),
  )
  const table = plan.rows.map(({ settings }, row) => {
    const accuracy = estimateMean([0, 1, 2].map((seed) => accuracyAt(row, seed)))
    return {
      settings,
      tuned: null,
      planned: SEEDS,
      finished: SEEDS,
      failed: 0,
      accuracy,
      localAccuracy: accuracy,
      sentBytes: 2e6,
    }
  })
  const summary = {
    schema: 'tabswarm/sweep/1',
    name: plan.name,
    status: 'finished',
    runCount: runs.length,
    expectedEnd: null,
    machines: [],
    table,
    runs,
  }
  for (const { key, config } of plan.rows.flatMap(({ candidates }) => candidates[0].runs)) {
    await mkdir(path.join(folder, plan.name, 'runs', key), { recursive: true })
    await writeFile(
      path.join(folder, plan.name, 'runs', key, 'config.json'),
      JSON.stringify(config),
    )
  }
  await writeFile(path.join(folder, plan.name, 'summary.json'), JSON.stringify(summary))
}

it('states which claims hold, and keeps text that was written by hand', async () => {
  await writeSweep('ump')
  const page = path.join(folder, 'results.md')
  await writeReport(page, await readSweepResults(folder))
  const text = await readFile(page, 'utf8')
  // The rows alternate between GT-DSUM and D-SUM. In every seed, each is a point behind the
  // previous one.
  expect(text).toMatch(
    /ahead of D-SUM at alpha 0\.1 +\| holds +\| \+1\.0 \[\+1\.0, \+1\.0\] +\| 3 /,
  )
  expect(text).toMatch(/UMP: `minutes`.*comparisons hold/)
  expect(text).toContain('All runs: dataset cifar10, trainImages 50000, testImages 2000, ')
  expect(await readFile(path.join(folder, 'figures/ump-minutes.svg'), 'utf8')).toMatch(
    /^<svg .*>GT-DSUM is ahead .*Z" fill="#0072b2"/s,
  )

  await writeFile(page, `# By hand\n${text.slice(text.indexOf('\n'))}\n## Also by hand\n`)
  await writeReport(page, await readSweepResults(path.join(folder, 'ump-minutes')))
  expect(await readFile(page, 'utf8')).toBe(
    `# By hand\n${text.slice(text.indexOf('\n'))}\n## Also by hand\n`,
  )
})

it('keeps a page whose report was edited, and gives every sweep and page its own figure', async () => {
  await writeSweep('ump')
  const [sweep] = await readSweepResults(folder)
  const runs = sweep.summary.runs.slice(0, -SEEDS)
  const namesake = {
    ...sweep,
    file: path.join(folder, 'other.json'),
    summary: { ...sweep.summary, runs },
  }
  const [first, second] = ['first.md', 'second.md'].map((name) => path.join(folder, name))
  const listFigures = async (page: string) => (await readFile(page, 'utf8')).match(/[\w-]+\.svg/g)
  for (let repetition = 0; repetition < 2; repetition++) {
    await writeReport(first, [sweep, namesake])
    await writeReport(second, [sweep])
    expect(await listFigures(first)).toEqual(['ump-minutes.svg', 'ump-minutes-1.svg'])
    expect(await listFigures(second)).toEqual(['ump-minutes-2.svg'])
  }

  const edited = (await readFile(second, 'utf8')).replace('## Claims', 'A remark.\n\n## Claims')
  await writeFile(second, edited)
  await writeReport(second, [sweep])
  expect(await readFile(path.join(folder, 'second-1.md'), 'utf8')).toBe(edited)
  expect(await readFile(second, 'utf8')).not.toContain('A remark.')
})

it('marks the local models of runs that end in the middle of a round', async () => {
  await writeSweep('ump')
  const [sweep] = await readSweepResults(folder)
  expect(buildReport([sweep], 'figures').page).not.toContain('middle of a round')
  sweep.summary.runs[0].steps++
  const { page } = buildReport([sweep], 'figures')
  expect(page.match(/^\| .* † +\|/gm)).toHaveLength(1)
  expect(page).toContain('These runs end in the middle of a round.')
})

it('has a table of speedups for a claim about the steps to a loss', async () => {
  const sweeps = await readSweepResults(
    path.join(projectFolder, 'docs/results/pr-sgd-minutes.json'),
  )
  expect(buildReport(sweeps, 'figures').page).toMatch(
    /8 workers that exchange every 4 steps \| [a-z ]+\| \d\.\d \[\d\.\d, \d+\.\d\] +\| 0\.25 +\| 5 /,
  )
})

it('has benchmarks in a table of their own, beside what others have published', async () => {
  await writeSweep('mnist-logistic')
  const page = path.join(folder, 'results.md')
  await writeReport(page, await readSweepResults(folder))
  const text = await readFile(page, 'utf8')
  expect(text).toMatch(
    /^\| FLUTE and FedML, MNIST \| 2 classes each \| 62\.0 % \[57\.0, 67\.0\] \| 80 % +\| 1 s +\| 3 +\|$/m,
  )
  expect(text).toContain('All runs: dataset mnist, trainImages 60000, ')
  expect(text).not.toContain('## Claims')
})

it('draws the rows of a sweep that tests no claim, also as a figure of its own', async () => {
  await writeSweep('ump')
  const file = path.join(folder, 'ump-minutes/summary.json')
  const summary = JSON.parse(await readFile(file, 'utf8'))
  const evaluation = {
    epoch: 1,
    accuracy: 0.5,
    loss: 1,
    consensusDistance: null,
    sentBytes: 1,
    seconds: 1,
  }
  for (const run of summary.runs) run.curve = [10, 20].map((step) => ({ ...evaluation, step }))
  await writeFile(file, JSON.stringify({ ...summary, name: 'mine' }))
  const page = path.join(folder, 'results.md')
  await writeReport(page, await readSweepResults(folder))
  const caption =
    'Test accuracy of the averaged model on CIFAR-10 with 8 workers. Lines are means over 3 seeds, and bands show one standard deviation.'
  expect(await readFile(page, 'utf8')).toContain(`(figures/mine.svg)\n\n${caption}`)

  const said = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const draw = (name: string) =>
    sweepCommand().parseAsync(['figure', folder, '--out', path.join(folder, name)], {
      from: 'user',
    })
  await draw('figure.pdf')
  expect(said).toHaveBeenCalledExactlyOnceWith(`${caption}\n`)
  said.mockRestore()
  expect(await readFile(path.join(folder, 'figure.pdf'), 'latin1')).toMatch(/^%PDF-1\.4\n/)
  await expect(draw('figure.png')).rejects.toThrow(
    /^--out: got ".*figure.png"; allowed: files ending in .pdf or .svg/,
  )
})

it('refuses a folder without sweeps', async () => {
  await expect(readSweepResults(folder)).rejects.toThrow(
    /^got ".*"; expected the folder of a sweep/,
  )
})

it('compares rows with different tuned settings, and leaves the rows out on request', {
  tags: 'long',
}, async () => {
  const sweeps = await readSweepResults(
    path.join(projectFolder, 'docs/results/server-steps-night.json'),
  )
  expect(buildReport(sweeps, 'figures').page).toMatch(
    /\| FedAvgM .*\| -6\.6 \[.*, of 0\.05 and 0\.1, /,
  )
  const { page } = buildReport(sweeps, 'figures', false)
  expect(page).toContain('| FedAvgM is ahead of FedAvg | not decided |')
  expect(page).not.toMatch(/\| FedAvgM +\|/)
})
