import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import sharp from 'sharp'
import { afterAll, describe, expect, it } from 'vitest'
import { resolveConfig, toStoredConfig } from '../../engine/index.ts'
import { exportPartitionJson } from '../../extras/experiments/commands/partition-file.ts'
import { readSweepFile } from '../../extras/experiments/commands/sweep/read.ts'
import { planSweep } from '../../extras/experiments/sweep/plan.ts'
import { prepareRunFromFlags } from '../../extras/own-data/commands/user-data.fixture.ts'
import { buildRepeatCommand } from '../../library/index.ts'
import { refuseChangesToResumedRun, resolveFlags } from './config-flags.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-named-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileWith(name: string, content: string): string {
  writeFileSync(path.join(folder, name), content)
  return path.join(folder, name)
}

const configOf = async (flags: Record<string, string>) =>
  (await resolveFlags({ ...flags, dryRun: true })).config
const runsOf = async (sweep: string) =>
  planSweep(await readSweepFile(fileWith('sweep.yaml', sweep))).rows

describe('--topology FILE', () => {
  const topology = fileWith('path.edgelist', '0 1 {}\n1 2 {}\n')
  const other = fileWith('other.edgelist', '0 2 {}\n1 2 {}\n')

  it('becomes settings that need the file no more', async () => {
    const config = await configOf({ topology })
    expect(config).toMatchObject({ topology: 'own-graph', graph: '0 1;1 2', workers: 3 })
    const stored = fileWith('config.json', JSON.stringify(toStoredConfig(config)))
    expect(await configOf({ config: stored })).toEqual(config)
    expect(await configOf({ config: stored, topology: 'star' })).toMatchObject({
      topology: 'star',
      graph: '',
      workers: 3,
    })
  })

  it('may be repeated beside --resume, but not changed', async () => {
    const config = await configOf({ topology })
    await refuseChangesToResumedRun({ topology }, config)
    await expect(refuseChangesToResumedRun({ topology: other }, config)).rejects.toThrow(
      'got 0 2;1 2, but a run that is resumed keeps its settings',
    )
  })

  it.each([
    [
      { topology: fileWith('apart.txt', '0 1\n2 3') },
      /^--topology: got ".*apart.txt"; no path leads from node 0 to node 2/,
    ],
    [
      { topology: 'missing.csv' },
      /^--topology: got "missing.csv", which cannot be read .* a file with an edge list or a mixing matrix$/,
    ],
    [{ topology: 'rinf' }, /Did you mean ring\?$/],
    [{ topology, graph: '0 1' }, /and --graph too; allowed: one of them$/],
    [{ topology, workers: '4' }, /^--workers: got 4; allowed: 3/],
  ])('is refused: %#', async (flags, message) => {
    await expect(configOf(flags)).rejects.toThrow(message)
  })

  it('names the rows of a sweep', async () => {
    const rows = await runsOf(
      `base: { workers: 3 }\naxes: ${JSON.stringify({ topology: ['ring', topology, other] })}`,
    )
    expect(rows.map(({ settings }) => settings)).toEqual([
      { topology: 'ring' },
      { topology },
      { topology: other },
    ])
    expect(rows.map(({ candidates }) => candidates[0].runs[0].config.graph)).toEqual([
      '',
      '0 1;1 2',
      '0 2;1 2',
    ])
    await expect(runsOf('base:\n  topology: missing.csv')).rejects.toThrow(
      /sweep.yaml:2:3 base.topology: got "missing.csv"/,
    )
  })

  it('appears as a placeholder in the command that repeats a run with a long graph', () => {
    const commandFor = (graph: string) =>
      buildRepeatCommand({ config: resolveConfig({ topology: 'own-graph', graph }).config })
    expect(commandFor('0 1;1 2')).toEqual({
      words: ['simulate', '--topology', 'own-graph', '--graph=0 1;1 2'],
      note: null,
    })
    expect(commandFor('0 1;'.repeat(1_000))).toEqual({
      words: ['simulate', '--topology', 'FILE'],
      note: expect.stringContaining(
        'put a file with an edge list or a mixing matrix in place of FILE',
      ),
    })
  })
})

describe('--partition FILE', () => {
  const partition = fileWith('clients.json', '{"0": [30, 1, 2], "1": [7, 8], "2": [9999]}')

  it('becomes settings that need the file no more, and is exported as it came', async () => {
    const config = await configOf({ partition })
    expect(config).toMatchObject({ partition: 'own-indices', workers: 3, trainImages: 10_000 })
    expect(
      await configOf({ config: fileWith('config.json', JSON.stringify(toStoredConfig(config))) }),
    ).toEqual(config)
    expect(JSON.parse(await exportPartitionJson(folder, {}))).toEqual({
      0: [30, 1, 2],
      1: [7, 8],
      2: [9_999],
    })
    await refuseChangesToResumedRun({ partition }, config)
    await expect(
      refuseChangesToResumedRun({ partition: fileWith('other.json', '[[1]]') }, config),
    ).rejects.toThrow('keeps its settings')
    await expect(configOf({ partition: fileWith('twice.json', '[[1], [2, 2]]') })).rejects.toThrow(
      /^--partition: got ".*twice.json"; shard 1/,
    )
    await expect(exportPartitionJson(partition, {})).rejects.toThrow(
      'allowed with --partition: the folder of a run',
    )
  })

  it('names the rows of a sweep, whose controls keep its workers and images', async () => {
    const rows = await runsOf(
      `axes: ${JSON.stringify({ partition: [partition] })}\ncontrols: [iid, centralized, no-communication]`,
    )
    expect(rows[0].settings).toEqual({ partition })
    expect(rows.map(({ candidates }) => candidates[0].runs[0].config)).toMatchObject([
      { workers: 3 },
      { workers: 3, partition: 'own-indices', trainImages: 10_000 },
      {
        workers: 1,
        indices: resolveConfig({ partition: 'own-indices', indices: '[[1, 2, 7, 8, 30, 9999]]' })
          .config.indices,
      },
      { workers: 3, partition: 'own-indices' },
    ])
  })

  it('takes the exported partition of a folder whose owners have a subfolder each', async () => {
    for (let i = 0; i < 12; i++) {
      const place = path.join(folder, 'pets', i < 6 ? 'ada' : 'ben', i % 2 ? 'cat' : 'dog')
      mkdirSync(place, { recursive: true })
      await sharp({
        create: { width: 4, height: 4, channels: 3, background: { r: i, g: 0, b: 0 } },
      }).toFile(path.join(place, `${i}.png`))
    }
    const dataset = `folder:${path.join(folder, 'pets')}`
    const first = await prepareRunFromFlags({ dataset, partition: 'owners' })
    fileWith('config.json', JSON.stringify(toStoredConfig(first.config)))
    await expect(exportPartitionJson(folder, {})).rejects.toThrow(
      '--dataset: got nothing; allowed: folder:PATH',
    )
    const again = await prepareRunFromFlags({
      dataset,
      partition: fileWith('pets.json', await exportPartitionJson(folder, { dataset })),
    })
    expect(again.shards).toEqual(first.shards)
  })
})
