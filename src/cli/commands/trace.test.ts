// @module-tag long

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { labScript, projectFolder } from '../system/paths.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-trace-'))
afterAll(() => rmSync(folder, { recursive: true }))
const lab = (...args: string[]) =>
  spawnSync(process.execPath, [labScript, ...args], { encoding: 'utf8', cwd: folder })

type Slice = { tid: number; name: string; ts: number; dur: number; args: { step: number } }
const firstWorkerIn = (file: string): Slice[] =>
  JSON.parse(readFileSync(path.join(folder, file), 'utf8')).traceEvents.filter(
    ({ tid, dur }: Slice) => tid === 2 && dur,
  )

it('has the phases of a round in their order, and none that overlap', () => {
  lab(
    ...'simulate --workers 2 --threads 2 --steps 8 --batch-size 4 --train-images 80 --test-images 20 --out runs'.split(
      ' ',
    ),
  )
  const run = path.join('runs', readdirSync(path.join(folder, 'runs'))[0])
  expect(lab('trace', run).status).toBe(0)
  const slices = firstWorkerIn(path.join(run, 'trace.json'))
  // A frame that comes early is decoded before its round.
  const phasesOf = (step: number) =>
    slices.flatMap(({ name, args }) => (args.step === step ? name : [])).join(' ')
  expect(phasesOf(7)).toBe('compute')
  expect(phasesOf(8)).toMatch(/^compute encode send wait (decode )?mix evaluate$/)
  for (const [i, { ts }] of slices.slice(1).entries())
    expect(ts).toBeGreaterThanOrEqual(slices[i].ts + slices[i].dur)
}, 120_000)

it('reads the metrics of the first release, and leaves nothing behind if a line is broken', () => {
  const first = path.join(projectFolder, 'src/cluster/results/released/c548bf4/metrics.jsonl')
  lab('trace', first, '--out', 'first.json')
  expect(firstWorkerIn('first.json')).toContainEqual(
    expect.objectContaining({ name: 'compute', dur: 64_355, args: { step: 1 } }),
  )
  writeFileSync(path.join(folder, 'broken.jsonl'), `${readFileSync(first, 'utf8')}{"type":`)
  const { status, stderr } = lab('trace', 'broken.jsonl')
  expect(status).not.toBe(0)
  expect(stderr).toMatch(/"broken.jsonl" \(line \d+: got/)
  expect(readdirSync(folder).filter((name) => name.startsWith('trace'))).toEqual([])
}, 120_000)
