// @module-tag long

import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { PbfWriter } from 'pbf'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { resolveConfig, toStoredConfig } from '../../../engine/index.ts'
import { planWithSettings, resolveWithNotes } from '../../../library/api/settings.ts'
import { buildRepeatCommand, formatRepeatSweep } from '../../../library/index.ts'
import { createExporterCommand } from './exporter.ts'
import { importModelFromFlags, importOnnxFile } from './read-onnx.ts'

const vit = fileURLToPath(new URL('../import/cases/vit.good.onnx', import.meta.url))
let folder: string
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-onnx-'))
  await mkdir(path.join(folder, 'model'))
})
afterAll(() => rm(folder, { recursive: true }))

type Fields = [field: number, value: number | string | Fields][]
function message(fields: Fields): Uint8Array {
  const to = new PbfWriter()
  for (const [field, value] of fields)
    if (typeof value === 'number') to.writeVarintField(field, value)
    else
      to.writeBytesField(
        field,
        typeof value === 'string' ? new TextEncoder().encode(value) : message(value),
      )
  return to.finish()
}

/**
 * A Linear from 1 x 2 x 2 pixels to 10 classes, whose weights are in another file, after its first
 * 8 bytes.
 */
async function withWeightsIn(location: string) {
  const entry = (key: string, value: string): Fields[number] => [
    13,
    [
      [1, key],
      [2, value],
    ],
  ]
  const sizes = [3, 1, 2, 2].map((size): Fields[number] => [1, [[1, size]]])
  const graph: Fields = [
    [
      1,
      [
        [1, 'x'],
        [2, 'flat'],
        [4, 'Flatten'],
      ],
    ],
    [
      1,
      [
        [1, 'flat'],
        [1, 'w'],
        [2, 'y'],
        [4, 'MatMul'],
      ],
    ],
    [
      5,
      [
        [1, 4],
        [1, 10],
        [2, 1],
        [8, 'w'],
        entry('location', location),
        entry('offset', '8'),
        entry('length', '160'),
      ],
    ],
    [
      11,
      [
        [1, 'x'],
        [2, [[1, [[2, sizes]]]]],
      ],
    ],
    [12, [[1, 'y']]],
  ]
  const file = path.join(folder, 'model', 'm.onnx')
  await writeFile(
    file,
    message([
      [7, graph],
      [8, [[2, 20]]],
    ]),
  )
  return importOnnxFile(file)
}

it('reads external data beside the file, and nowhere else', async () => {
  const values = Float32Array.from({ length: 44 }, (_, i) => i)
  await writeFile(path.join(folder, 'model', 'm.data'), values)
  await copyFile(path.join(folder, 'model', 'm.data'), path.join(folder, 'outside.data'))
  const imported = await withWeightsIn('m.data')
  expect(
    imported.buildInitialModel(resolveConfig({ dataset: 'mnist', ...imported.settings }).config)
      .weights,
  ).toEqual(values.subarray(2, 42))
  for (const place of ['../outside.data', path.join(folder, 'outside.data'), '..'])
    await expect(withWeightsIn(place)).rejects.toThrow(/allowed: a file beside it/)
  await expect(withWeightsIn('missing.data')).rejects.toThrow(
    /m.onnx has its weights in "missing.data", which cannot be read/,
  )
  if (process.platform === 'win32') return
  await symlink('../outside.data', path.join(folder, 'model', 'link.data'))
  await expect(withWeightsIn('link.data')).rejects.toThrow(/a link to another folder/)
})

it('the library takes the bytes of the file, and begins with the weights that the command line does', async () => {
  const imported = await importOnnxFile(vit, 'imagenet')
  const { config, saved, notes } = await planWithSettings(
    { model: await readFile(vit), normalization: 'imagenet', workers: 2 },
    resolveWithNotes,
  )
  expect(saved?.map(({ start }) => start)).toEqual(
    new Array(2).fill(imported.buildInitialModel(config).weights),
  )
  expect(notes.join()).toMatch(/mean 0.485, 0.456, 0.406/)
  await expect(planWithSettings({ model: 'm.onnx' }, resolveWithNotes)).rejects.toThrow(
    /the bytes of that file/,
  )
  await expect(
    planWithSettings({ model: new Uint8Array(9) }, resolveWithNotes),
  ).rejects.toMatchObject({
    issues: [{ field: 'model' }],
  })
})

it('the command and the sweep that repeat a run name the file, and not the graph', async () => {
  const { settings, detectedValues } = await importOnnxFile(vit, '0.5/0.25')
  const { config } = resolveConfig(settings, { detectedValues })
  expect(buildRepeatCommand({ config })).toEqual({
    words: ['simulate', '--model', 'vit.good.onnx', '--normalization=0.5/0.25'],
    note: expect.stringContaining('path of its file'),
  })
  expect(formatRepeatSweep({ config })).toMatch(
    /^ {2}model: vit.good.onnx$.*^ {2}normalization: "0.5\/0.25"$/ms,
  )
})

it('--config brings the normalization of its run', async () => {
  const { settings, detectedValues } = await importOnnxFile(vit, 'imagenet')
  const config = path.join(folder, 'config.json')
  await writeFile(
    config,
    JSON.stringify(toStoredConfig(resolveConfig(settings, { detectedValues }).config)),
  )
  expect((await importModelFromFlags({ model: vit, config }))?.settings).toEqual(settings)
})

it('lab exporter writes its file, but not over a changed one', async () => {
  const write = () => createExporterCommand().parseAsync(['--out', folder], { from: 'user' })
  await write()
  await write()
  const file = path.join(folder, 'tabswarm_export.py')
  expect(await readFile(file, 'utf8')).toContain('def export(')
  await writeFile(file, 'mine')
  await expect(write()).rejects.toThrow('tabswarm_export.py exists already, with other content')
})
