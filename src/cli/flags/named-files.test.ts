import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { resolve, storedConfig } from '../../engine/index.ts'
import { repetitionOf } from '../../form/index.ts'
import { planOfSweep } from '../../sweep/index.ts'
import { readSweepFile } from '../sweep/index.ts'
import { refuseChanges, resolveFlags } from './config-flags.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-named-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileWith(name: string, content: string): string {
  writeFileSync(path.join(folder, name), content)
  return path.join(folder, name)
}

const configOf = async (flags: Record<string, string>) => (await resolveFlags({ ...flags, dryRun: true })).config
const runsOf = async (sweep: string) => planOfSweep(await readSweepFile(fileWith('sweep.yaml', sweep))).rows

describe('--topology FILE', () => {
  const topology = fileWith('path.edgelist', '0 1 {}\n1 2 {}\n')
  const other = fileWith('other.edgelist', '0 2 {}\n1 2 {}\n')

  it('becomes settings that need the file no more', async () => {
    const config = await configOf({ topology })
    expect(config).toMatchObject({ topology: 'own-graph', graph: '0 1;1 2', workers: 3 })
    const stored = fileWith('config.json', JSON.stringify(storedConfig(config)))
    expect(await configOf({ config: stored })).toEqual(config)
    expect(await configOf({ config: stored, topology: 'star' })).toMatchObject({ topology: 'star', graph: '', workers: 3 })
  })

  it('may be repeated beside --resume, but not changed', async () => {
    const config = await configOf({ topology })
    await refuseChanges({ topology }, config)
    await expect(refuseChanges({ topology: other }, config)).rejects.toThrow('got 0 2;1 2, but a run that is resumed keeps its settings')
  })

  it.each([
    [{ topology: fileWith('apart.txt', '0 1\n2 3') }, /^--topology: got ".*apart.txt"; no path leads from node 0 to node 2/],
    [{ topology: 'missing.csv' }, /^--topology: got "missing.csv", which cannot be read .* a file with an edge list or a mixing matrix$/],
    [{ topology: 'rinf' }, /Did you mean ring\?$/],
    [{ topology, graph: '0 1' }, /and --graph too; allowed: one of them$/],
    [{ topology, workers: '4' }, /^--workers: got 4; allowed: 3/],
  ])('is refused: %#', async (flags, message) => {
    await expect(configOf(flags)).rejects.toThrow(message)
  })

  it('names the rows of a sweep', async () => {
    const rows = await runsOf(`base: { workers: 3 }\naxes: ${JSON.stringify({ topology: ['ring', topology, other] })}`)
    expect(rows.map(({ settings }) => settings)).toEqual([{ topology: 'ring' }, { topology }, { topology: other }])
    expect(rows.map(({ choices }) => choices[0].runs[0].config.graph)).toEqual(['', '0 1;1 2', '0 2;1 2'])
    await expect(runsOf('base:\n  topology: missing.csv')).rejects.toThrow(/sweep.yaml:2:3 base.topology: got "missing.csv"/)
  })

  it('is what the command of a run asks for, if its graph is long', () => {
    const commandFor = (graph: string) => repetitionOf({ config: resolve({ topology: 'own-graph', graph }).config })
    expect(commandFor('0 1;1 2')).toEqual({ words: ['simulate', '--topology', 'own-graph', '--graph=0 1;1 2'], note: null })
    expect(commandFor('0 1;'.repeat(1_000))).toEqual({
      words: ['simulate', '--topology', 'FILE'],
      note: expect.stringContaining('put a file with an edge list or a mixing matrix in place of FILE'),
    })
  })
})
