import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { attacksCommand } from './attacks.ts'

afterEach(() => void vi.restoreAllMocks())

const lab = async (...flags: string[]) => {
  const written: string[] = []
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    written.push(String(text))
    return true
  })
  await attacksCommand().parseAsync(
    ['--workers', '3', '--steps', '1', '--algorithms', 'd-sum', ...flags],
    { from: 'user' },
  )
  return written.join('')
}

it('fills the table run by run, and reuses the results in its file', {
  tags: 'long',
}, async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'attacks-'))
  try {
    const out = path.join(folder, 'table.json')
    await lab('--attackers', '0', '--aggregators', 'none', '--out', out)
    const first = JSON.parse(await readFile(out, 'utf8'))
    expect(first).toMatchObject({
      schema: 'tabswarm/attacks/1',
      cells: [{ algorithm: 'd-sum', robustAggregation: 'none', attack: 'none', attackers: 0 }],
    })
    // If the second command repeated this run, it would replace the number.
    first.cells[0].accuracy = { mean: 0.987, worst: 0.9 }
    // A table of version 1 has old names, and names no version.
    const { robustAggregation, ...cell } = first.cells[0]
    const { dirichletGroups, testSplit, interimTestImages, version, ...config } = first.config
    const cells = [
      { ...cell, defence: 'none' },
      { ...cell, defence: 'trimmed-mean', accuracy: { mean: 0.123, worst: 0.1 } },
      { ...cell, defence: 'none', attack: 'wrong-labels', attackers: 1 },
    ]
    await writeFile(out, JSON.stringify({ schema: first.schema, config, cells }))
    const table = await lab(
      '--attackers',
      '1',
      '--attacks',
      'nan',
      '--aggregators',
      'none,trimmed-mean',
      '--out',
      out,
    )
    expect(table).toMatch(
      /\| D-SUM \| none \| 0 \| 99 % \| 12 % \|\n\| D-SUM \| nan \| 1 \| \d+ % \| \d+ % \|/,
    )
    const continued = JSON.parse(await readFile(out, 'utf8'))
    expect(continued.startVersion, 'its runs keep their meaning').toBe(1)
    expect(continued.cells[2]).toMatchObject({ robustAggregation: 'none', attack: 'label-flip' })

    await lab('--attackers', '0', '--aggregators', 'none', '--workers', '11', '--out', out)
    expect(JSON.parse(await readFile(out, 'utf8')).config.dirichletGroups).toBe('balanced')
    const readCopy = async (name: string) =>
      JSON.parse(await readFile(path.join(folder, name), 'utf8'))
    expect((await readCopy('table-1.json')).cells, 'the edited table').toEqual(cells)
    expect(await readCopy('table-2.json'), 'the table of other settings').toEqual(continued)
  } finally {
    await rm(folder, { recursive: true })
  }
})

it('reports invalid settings before the first run starts', async () => {
  await expect(lab('--attackers', '2')).rejects.toThrow(
    /attackers: got 2; allowed: fewer than half of the 3 workers/,
  )
  await expect(lab('--aggregators', 'krum')).rejects.toThrow(
    /robustAggregation: got "krum"; allowed here: none, .* A worker combines 3 vectors/,
  )
  await expect(lab('--attackers', 'some')).rejects.toThrow(
    /--attackers: got "some"; allowed: whole numbers/,
  )
})
